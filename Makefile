# Newswire. `make` alone says what can be made.
.DEFAULT_GOAL := help
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c

# Where things are installed; DESTDIR comes before all of them.
PREFIX ?= /usr
SYSCONFDIR ?= /etc
DESTDIR ?=

# LLVM allocates all the time. With jemalloc, which the services need anyway, a link takes a tenth less.
SWIFT_BUILD := LD_PRELOAD=libjemalloc.so.2 swift build
# Flags that a package may not give itself if other packages are to depend on it.
STRICT := -Xswiftc -warnings-as-errors --explicit-target-dependency-import-check error
# Tables that would each take over 1 MB of every process's memory: that of the symbols, which nothing looks up, and that
# of the relocations, which glibc can read packed since 2.36.
SMALL := -Xlinker --no-export-dynamic \
	$(if $(shell grep -ls GLIBC_ABI_DT_RELR /lib/*/libc.so.6),-Xlinker -zpack-relative-relocs)
# Link-time optimization inlines across modules, which saves a sixth of a small request's time. It takes minutes, and
# `make LTO=` does without. Line tables are enough for backtraces and profiles.
LTO ?= full
# It is guided by counts of the hot paths, which saves another tenth. Functions that have changed since `make profile` do
# without, silently, and no name depends on the folder of the build.
HOT_PATHS := .build/hot-paths.profdata
PGO = -fprofile-use=$(HOT_PATHS)
GUIDED = $(addprefix -Xswiftc -Xclang-linker -Xswiftc ,$(PGO) -Wno-backend-plugin -mllvm -static-func-full-module-prefix=false)
# Or the linker has to keep and optimize every public function, whether the program calls it or not.
SEALED := -Xswiftc -Xfrontend -Xswiftc -internalize-at-link
FAST = $(if $(LTO),--experimental-lto-mode=$(LTO) -Xswiftc -gline-tables-only $(SEALED) $(GUIDED)) \
	-Xswiftc -enforce-exclusivity=unchecked
RELEASE = -c release --static-swift-stdlib -Xswiftc -use-ld=lld $(FAST) $(SMALL) $(STRICT)
# The toolchain's own: another one in the PATH may not know its format.
PROFDATA = $(shell swiftc -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)".*|\1|p')/../../bin/llvm-profdata
BIN := .build/release
PROGRAMS := newswire newswire-coordinator newswire-broker newswire-group-coordinator

INSTALLED_FOLDERS := $(PREFIX)/bin $(PREFIX)/lib/systemd/system $(PREFIX)/lib/sysusers.d $(PREFIX)/lib/tmpfiles.d \
	$(PREFIX)/share/doc/newswire/examples $(PREFIX)/share/newswire/protos/newswire/v1 $(SYSCONFDIR)/newswire/tls

# Swift sources that people write; what the generator writes is formatted by the generator.
SOURCES = $(shell find Package.swift Sources Tests -name '*.swift' -not -path '*/Generated/*' | sort)
SCRIPTS = $(shell grep -rlE '^\#!/usr/bin/env bash' .ci Tests deploy docs | sort)

.PHONY: help
help: ## this list
	@echo "make TARGET, where TARGET is one of:"
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  %-16s %s\n", $$1, $$2}' $(firstword $(MAKEFILE_LIST))

.PHONY: deps
deps: ## install what the machine lacks (as root; else say how)
	@deploy/deps

.PHONY: build
build: deps $(if $(LTO),$(HOT_PATHS)) ## the release build of all programs
	$(SWIFT_BUILD) $(RELEASE)

# Programs, tests and fuzzers.
.PHONY: build-debug
build-debug: deps
	NEWSWIRE_FUZZ=1 $(SWIFT_BUILD) --build-tests $(STRICT)

# SwiftPM does not see that the programs depend on it, but links those that are missing.
$(HOT_PATHS): deploy/hot-paths.txt | deps
	@mkdir -p $(@D)
	@grep -v '^#' $< | tr ' ' '\n' >$@.text
	@"$(PROFDATA)" merge $@.text --output $@.new
	@rm -f $@.text $(addprefix .build/release/,$(PROGRAMS))
	@mv $@.new $@

.PHONY: profile
profile: override LTO = full
profile: PGO = -fprofile-generate -mllvm -vp-counters-per-site=8
profile: deps ## count the hot paths anew, for the optimizer of release builds
	$(SWIFT_BUILD) $(RELEASE) --scratch-path .build/counting
	@NEWSWIRE_BIN=.build/counting/release "$$(Tests/python-environment)" Tests/Bench/hot-paths "$(PROFDATA)" deploy/hot-paths.txt

.PHONY: run
run: build ## start a cluster, send a real file through it, compare (INPUT=FILE, NEWSWIRE_DATA=DIR)
	@Tests/Acceptance/run

.PHONY: dev
dev: build ## start a cluster and keep it up (NEWSWIRE_DATA=DIR)
	@exec $(BIN)/newswire dev --data "$${NEWSWIRE_DATA:-.build/dev}"

.PHONY: test
test: test-swift test-simulation test-fuzz test-programs test-package test-java ## all tests

.PHONY: test-swift
test-swift: build-debug
	@Tests/swift-tests

.PHONY: test-simulation
test-simulation: build build-debug
	@same='simulate --seed 1 --runs 2 --output json'; \
	for bin in $(BIN) .build/debug; do $$bin/newswire $$same | grep -o '"hash": *"[0-9a-f]*"'; done | uniq | \
	  awk 'END { if (NR != 1) { print "debug and release builds give different histories"; exit 1 } print "in debug and release:", $$0 }'
	$(BIN)/newswire-broken-rules
	$(BIN)/newswire simulate --runs 500 --jobs "$$(nproc)"
	@# Among all faults, a read seldom meets a flipped bit before a restart or the scrubber has.
	$(BIN)/newswire simulate --runs 40 --faults flip --jobs "$$(nproc)"

.PHONY: simulate
simulate: build ## run clusters in simulation, with faults (RUNS=N, SEED=N, MINUTES=M)
	$(BIN)/newswire simulate $(if $(RUNS),--runs $(RUNS)) $(if $(SEED),--seed $(SEED)) $(if $(MINUTES),--minutes $(MINUTES)) --jobs "$$(nproc)"

# Python has its tests beside the things that they test; pytest finds them by folder.
PYTEST = "$$(Tests/python-environment)" -m pytest -p no:cacheprovider --quiet -rs

# These start clusters of their own and wait much of the time, so several files run at once.
SIDE_BY_SIDE := --dist loadfile --no-loadscope-reorder \
	$(addprefix Tests/,Crashes Torture Allocations Deploy CommandLine EndToEnd PowerFailure Interop)

.PHONY: test-programs
test-programs: test-untimed test-timed

.PHONY: test-untimed
test-untimed: build
	$(PYTEST) --numprocesses 4 -m 'not timed' $(SIDE_BY_SIDE)

.PHONY: test-timed
test-timed: build
	$(PYTEST) --numprocesses 2 -m timed $(SIDE_BY_SIDE)

POWER_FAILURES := Tests/Crashes/test_power_failure.py Tests/Crashes/test_file_systems.py

.PHONY: test-power-failure
test-power-failure: build
	$(PYTEST) Tests/PowerFailure $(POWER_FAILURES)

.PHONY: test-end-to-end
test-end-to-end: build
	$(PYTEST) Tests/EndToEnd

.PHONY: test-command-line
test-command-line: build
	$(PYTEST) Tests/CommandLine

.PHONY: test-package
test-package: build
	$(PYTEST) Tests/Package

# Only this needs a JDK, so `make run` does not install one.
.PHONY: test-java
test-java: build
	@deploy/deps Tests/Java/packages.txt
	$(PYTEST) Tests/Java

.PHONY: test-interop
test-interop: build
	$(PYTEST) Tests/Interop

.PHONY: test-crashes
test-crashes: build
	$(PYTEST) Tests/Crashes $(addprefix --ignore=,$(POWER_FAILURES))

.PHONY: test-torture
test-torture: build
	$(PYTEST) -s Tests/Torture

.PHONY: test-allocations
test-allocations: build
	$(PYTEST) Tests/Allocations

.PHONY: test-deploy
test-deploy: build
	$(PYTEST) Tests/Deploy

.PHONY: test-fuzz
test-fuzz: build-debug
	@Tests/Fuzz/replay

.PHONY: bench
bench: build ## measure what the project promises, beside a raw TLS pipe (BENCH="--gigabytes 5 --memory-gigabytes 10")
	@Tests/Bench/run $(BENCH)

.PHONY: bench-failover
bench-failover: build ## measure what losing a broker costs, and what replication costs (BENCH="--rounds 5 --only kill")
	@"$$(Tests/python-environment)" Tests/Bench/failover $(BENCH)

.PHONY: bench-forwarding
bench-forwarding: build ## measure calls through a broker that does not lead (BENCH="--only stream fetch")
	@"$$(Tests/python-environment)" Tests/Bench/forwarding $(BENCH)

.PHONY: bench-plain
bench-plain: build ## measure what plain records cost the brokers, beside batches (BENCH="--megabytes 500")
	@"$$(Tests/python-environment)" Tests/Bench/plain $(BENCH)

.PHONY: bench-reading
bench-reading: build ## measure replays by a plain gRPC client, in every form (BENCH="--partitions 100")
	@"$$(Tests/python-environment)" Tests/Bench/reading $(BENCH)

.PHONY: bench-restart
bench-restart: build ## measure how soon a broker serves again, with 50 GB of log (BENCH="--gigabytes 30")
	@"$$(Tests/python-environment)" Tests/Bench/restart $(BENCH)

.PHONY: bench-idle
bench-idle: build ## measure what a partition costs that nobody uses (BENCH="--partitions 5000")
	@"$$(Tests/python-environment)" Tests/Bench/idle $(BENCH)

.PHONY: bench-compaction
bench-compaction: build ## measure a topic with 100 million keys being compacted (BENCH="--keys 1000000 --memory 4MiB")
	@"$$(Tests/python-environment)" Tests/Bench/compaction $(BENCH)

.PHONY: torture
torture: build ## lose brokers, networks and disks at random under load, and check every promise (MINUTES=10)
	NEWSWIRE_TORTURE_SECONDS=$$(( $(or $(MINUTES),10) * 60 )) $(PYTEST) -s Tests/Torture

.PHONY: races
races: deps ## look for data races with ThreadSanitizer (TESTS="Tests/CommandLine -k produce")
	@Tests/Races/run $(TESTS)

.PHONY: optimized-tests
optimized-tests: deps ## run the Swift tests in a release build, to find what the optimizer gets wrong
	$(SWIFT_BUILD) -c release --scratch-path .build/optimized --build-tests -Xswiftc -enable-testing
	@Tests/swift-tests -c release --scratch-path .build/optimized

.PHONY: fuzz
fuzz: deps ## fuzz every decoder at the border (MINUTES=N in all, or TARGET=NAME alone)
	@Tests/Fuzz/run $(or $(MINUTES),17) $(TARGET)

.PHONY: fuzz-coverage
fuzz-coverage: deps ## count the lines of each decoder that the fuzzers' corpus reaches (TARGET=NAME lists the others)
	@Tests/Fuzz/coverage "$(dir $(PROFDATA))" $(TARGET)

.PHONY: docs
docs: deps ## write the documentation of all modules as a web site
	@docs/build

.PHONY: generate
generate: deps ## write the messages' C and Swift anew from Protos/
	bash Protos/generate.sh

.PHONY: check-generated
check-generated: deps ## prove that what generate writes is what is committed
	bash Protos/check.sh

.PHONY: format
format: ## format all Swift sources in place
	@swift format -i --configuration .swift-format $(SOURCES)

.PHONY: lint
lint: ## check the form of sources and scripts
	@swift format lint --strict --configuration .swift-format $(SOURCES)
	@for script in $(SCRIPTS); do bash -n $$script; done

RELOCATE = sed 's|=/usr/bin/|=$(PREFIX)/bin/|; s| /etc/newswire| $(SYSCONFDIR)/newswire|'
INSTALL_INPUT := install -m 0644 /dev/stdin

.PHONY: install
install: ## install programs, units, configuration and documents (DESTDIR, PREFIX, SYSCONFDIR)
	@test -x $(BIN)/newswire || { echo "nothing is built yet: run 'make build' first" >&2; exit 1; }
	install -d $(addprefix $(DESTDIR),$(INSTALLED_FOLDERS))
	install -m 0755 $(addprefix $(BIN)/,$(PROGRAMS)) $(DESTDIR)$(PREFIX)/bin
	for unit in deploy/systemd/*.service; do \
	  $(RELOCATE) $$unit | $(INSTALL_INPUT) $(DESTDIR)$(PREFIX)/lib/systemd/system/$$(basename $$unit); \
	done
	install -m 0644 deploy/systemd/sysusers.conf $(DESTDIR)$(PREFIX)/lib/sysusers.d/newswire.conf
	$(RELOCATE) deploy/systemd/tmpfiles.conf | $(INSTALL_INPUT) $(DESTDIR)$(PREFIX)/lib/tmpfiles.d/newswire.conf
	install -m 0644 deploy/config/*.yaml $(DESTDIR)$(PREFIX)/share/doc/newswire/examples
	for file in deploy/config/*.yaml; do \
	  target=$(DESTDIR)$(SYSCONFDIR)/newswire/$$(basename $$file); \
	  test -e $$target || $(RELOCATE) $$file | $(INSTALL_INPUT) $$target; \
	done
	install -m 0644 README.md ARCHITECTURE.md CHANGELOG.md LICENSE docs/operations.md $(DESTDIR)$(PREFIX)/share/doc/newswire
	install -m 0644 Protos/newswire/v1/*.proto $(DESTDIR)$(PREFIX)/share/newswire/protos/newswire/v1

.PHONY: uninstall
uninstall: ## remove what install has put there; configuration and data stay
	rm -f $(addprefix $(DESTDIR)$(PREFIX)/bin/,$(PROGRAMS))
	rm -f $(DESTDIR)$(PREFIX)/lib/systemd/system/newswire-*.service
	rm -f $(DESTDIR)$(PREFIX)/lib/sysusers.d/newswire.conf $(DESTDIR)$(PREFIX)/lib/tmpfiles.d/newswire.conf
	rm -rf $(DESTDIR)$(PREFIX)/share/doc/newswire $(DESTDIR)$(PREFIX)/share/newswire

.PHONY: check-units
check-units: ## install into an empty folder and have systemd verify what is there
	@Tests/Deploy/check-units

.PHONY: clean
clean: ## remove everything that was built
	rm -rf .build
