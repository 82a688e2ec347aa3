"""The measurements: one function for each part of the table."""

import os
import shutil
import statistics
import subprocess
import time

from servers import THREE, Cluster, end, is_healthy, limit_of_three, memory_megabytes, processor_seconds, say, until

NODES = ("coordinator-1", "broker-1", "group-coordinator-1")
BROKER_CPU = "broker_cpu_seconds_per_gb"
CLIENT_CPU = "client_cpu_seconds_per_gb"
SPEED = "megabytes_per_second"


def size(gigabytes):
    return f"{int(gigabytes * 1000)}MB"


def start(settings, figures):
    """Measures each service alone with empty folders, from the start of its process until it is ready."""
    with Cluster(settings.binaries, settings.data) as cluster:
        end(cluster.process)
        processes = []
        try:
            for number, node in enumerate(NODES):
                role = node.rpartition("-")[0]
                shutil.rmtree(settings.data / node / "data", ignore_errors=True)
                port = cluster.port_base + 100 + number
                with open(settings.data / f"{node}.log", "wb") as log:
                    began = time.monotonic()
                    processes.append(subprocess.Popen(
                        [str(settings.binaries / f"newswire-{role}"), "--config",
                         str(settings.data / node / f"{role}.yaml")],
                        stdin=subprocess.DEVNULL, stdout=log, stderr=log))
                until(f"{role} serving", lambda: is_healthy(port), pause=0.001)
                figures.add(f"start to serving, {role}", (time.monotonic() - began) * 1e3, "ms", ("<", 150))
            time.sleep(2)
            before = [processor_seconds(process.pid) for process in processes]
            time.sleep(2)
            for node, process in zip(NODES, processes):
                role = node.rpartition("-")[0]
                bound = ("<", 30) if role == "broker" else ("<", 40)
                figures.add(f"memory at rest, {role}, apart from page cache", memory_megabytes(process.pid), "MB", bound)
                figures.add(f"memory at rest, {role}, with it", memory_megabytes(process.pid, "VmRSS"), "MB")
            used = sum(processor_seconds(process.pid) for process in processes) - sum(before)
            figures.add("processor time at rest, all three", used / 2 * 100, "% of a core", ("<", 2))
        finally:
            for process in reversed(processes):
                end(process)


# ---- beside the limit


class Rounds:
    """Alternates between measuring the limit and the product, because the machine's speed varies over time, and
    returns medians."""

    def __init__(self, limits, results):
        self.limits = limits
        self.results = results

    def median(self, key):
        return statistics.median(result[key] for result in self.results)

    def limit(self, key):
        return statistics.median(limit[key] for limit in self.limits)

    def ratio(self, key):
        return statistics.median(
            result[key] / limit[key] for result, limit in zip(self.results, self.limits, strict=True))

    def add(self, figures, name, key, unit, bound=None, ratio_bound=None, limit_is_own=False):
        figures.add(name, self.median(key), unit, bound, self.limit(key), ratio_bound, self.ratio(key), limit_is_own)


def in_turns(cluster, settings, limit, product):
    """Runs two measurements in turns; `limit` and `product` are their arguments."""
    limits, results = [], []
    for _ in range(settings.rounds):
        limits.append(cluster.bench(*limit))
        results.append(cluster.bench(*product))
    return Rounds(limits, results)


def beside_pipe(cluster, settings, limit, product):
    """Moves the same amount through the raw pipe and through the product, in turns."""
    return in_turns(cluster, settings, ("limit", "--bytes", size(settings.gigabytes), *limit),
                    (*product, "--records", int(settings.gigabytes * 1e6)))


def produce_1m(cluster, settings, figures):
    warm = ("--warm-memory", size(settings.gigabytes * 2))
    rounds = beside_pipe(cluster, settings, ("--batch-bytes", "1MiB", "--only", "synced"),
                         ("produce", "--batch-bytes", "1MiB", *warm))
    name = "produce, batches of 1 MiB"
    rounds.add(figures, f"{name}: broker CPU", BROKER_CPU, "s/GB", ratio_bound=("<=", 1.15))
    rounds.add(figures, f"{name}: throughput", SPEED, "MB/s")
    rounds.add(figures, f"{name}: client CPU", CLIENT_CPU, "s/GB", ("<=", 1.0))


def produce_128k(cluster, settings, figures):
    warm = ("--warm-memory", size(settings.gigabytes * 2))
    rounds = beside_pipe(cluster, settings, ("--batch-bytes", "128KiB", "--only", "synced"),
                         ("produce", "--batch-bytes", "128KiB", "--partitions", 6, *warm))
    name = "produce, batches of 128 KiB, 6 partitions"
    rounds.add(figures, f"{name}: broker CPU", BROKER_CPU, "s/GB", ratio_bound=("<=", 0.8))
    rounds.add(figures, f"{name}: client CPU", CLIENT_CPU, "s/GB", ("<=", 1.0))
    # The throughput is compared with what the pipe achieves with batches of 1 MiB.
    large = cluster.bench("limit", "--bytes", size(settings.gigabytes), "--batch-bytes", "1MiB", "--only", "synced")
    figures.add(f"{name}: throughput, limit with 1 MiB", rounds.median(SPEED), "MB/s", None, large[SPEED], (">=", 0.6))


def consume(cluster, settings, figures):
    """Each round reads what it has just written, as the limit does: a machine may evict idle pages within seconds."""
    rounds = beside_pipe(cluster, settings, ("--batch-bytes", "1MiB", "--only", "consumed"), ("consume",))
    rounds.add(figures, "consume: broker CPU", BROKER_CPU, "s/GB", ("<=", 0.8))
    rounds.add(figures, "consume: throughput", SPEED, "MB/s", ratio_bound=(">=", 0.6))
    rounds.add(figures, "consume: client CPU", CLIENT_CPU, "s/GB", ("<=", 0.8))


def loops(cluster, settings, figures):
    """Measures one partition on the connection's own loop and on another one. The threads' processor time shows
    which it was."""
    if os.cpu_count() < 2:
        return

    def greatest(cost, names):
        return max(names, key=lambda name: cost.get(name, 0))

    names = ("loop-0", "loop-1")
    records = int(settings.gigabytes * 1e6)
    warm = ("--warm-memory", size(settings.gigabytes * 2))
    for what, extra in (("produce", warm), ("consume", ("--topic", "bench-loops"))):
        found = {}
        lane = None
        for run in range(10):
            result, cost = cluster.bench_by_thread(what, "--records", records, "--partitions", 1, *extra)
            if what == "produce" or lane is None:
                # The disk thread that did the writing belongs to the partition's loop. For an existing topic, the first
                # run has shown that.
                lane = greatest(cost, [f"{name}-disk" for name in names]).removesuffix("-disk")
                if what == "consume":
                    continue
            # Keeps the cheapest of several runs: in the others, the host had reclaimed memory that was warm before.
            is_together = greatest(cost, names) == lane
            if is_together not in found or result[BROKER_CPU] < found[is_together][BROKER_CPU]:
                found[is_together] = result
            if len(found) == 2 and run >= 3:
                break
        for is_together, words in ((True, "on the connection's loop"), (False, "on another loop")):
            if is_together in found:
                bound = ("<=", 1.4 if what == "produce" else 1.0)
                figures.add(f"{what}, partition {words}: broker CPU, best run", found[is_together][BROKER_CPU], "s/GB", bound)
            else:
                say(f"no run of {what} had its partition {words}")


# ---- small records


def round_trips(cluster, batch, total, *more):
    """The limit for callers that wait: all their records cross the pipe together, and are answered after one sync."""
    return cluster.bench("limit", "--only", "answered", "--batch-bytes", batch, "--bytes", total, *more)


def calls(cluster, settings, figures):
    many = ("calls", "--records", 300_000, "--under-way", 256, "--seconds", 10)
    cpu = "broker_cpu_microseconds_per_record"
    result = cluster.bench(*many, "--call", "produce", "--acks", "all")
    name = "structured produce of 100 B, acks=all, 256 under way"
    limit = round_trips(cluster, 256 * 100, "64MB")
    figures.add(name, result["records_per_second"], "calls/s", (">=", 60_000), 256 * limit["records_per_second"])
    figures.add(f"{name}: broker CPU", result[cpu], "us/call", ("<=", 9))
    result = cluster.bench(*many, "--call", "produce", "--acks", "1")
    figures.add("structured produce of 100 B, acks=1", result["records_per_second"], "calls/s")
    figures.add("structured produce of 100 B, acks=1: broker CPU", result[cpu], "us/call", ("<=", 12))
    result = cluster.bench(*many, "--call", "empty")
    figures.add("empty call", result["records_per_second"], "calls/s")
    figures.add("empty call: broker CPU", result[cpu], "us/call", ("<=", 5))


def one_at_a_time(cluster, settings, figures):
    """Producers that wait for each record: sharing a client per core, sharing one, with a client each, and
    as tasks on other threads."""
    words = ("produce", "--one-at-a-time", "--producers", 64, "--linger", "0ms", "--records", 300_000,
             "--warm-up", 5000, "--seconds", 8)
    limit = round_trips(cluster, 64 * 1000, "200MB")
    for name, more in (("", ()), (" of one client", ("--clients", 1)),
                       (" with a client each", ("--clients", 64)),
                       (" of one client, in Swift's own threads", ("--clients", 1, "--callers-elsewhere"))):
        result = cluster.bench(*words, *more)
        name = f"1,000 B one at a time, 64 producers{name}"
        figures.add(name, result["records_per_second"], "records/s", (">=", 40_000), 64 * limit["records_per_second"])
        figures.add(f"{name}: p99", result["latency_ms"]["p99"], "ms", ("<", 10), limit["latency_ms"]["p99"])
        figures.add(f"{name}: broker CPU", result["broker_cpu_microseconds_per_record"], "us/record")
        figures.add(f"{name}: client CPU", result["client_cpu_microseconds_per_record"], "us/record")
    words = ("produce", "--rate", 40_000, "--producers", 64, "--clients", 1, "--linger", "0ms", "--records", 240_000,
             "--seconds", 6)
    result = cluster.bench(*words)
    name = "1,000 B at 40,000/s, linger 0, 64 producers of one client"
    figures.add(name, result["records_per_second"], "records/s", (">=", 39_500))
    figures.add(f"{name}: p99", result["latency_ms"]["p99"], "ms", ("<", 10))


def end_to_end(cluster, settings, figures):
    limits, results = [], []
    for _ in range(settings.rounds):
        limits.append(round_trips(cluster, "1KiB", "4MiB", "--rate", 1000)["latency_ms"])
        results.append(cluster.bench("end-to-end", "--rate", 1000, "--records", 5000, "--warm-up", 2000)["latency_ms"])
    for share, bound in (("p50", 0.8), ("p99", 3)):
        Rounds(limits, results).add(figures, f"end to end, 1,000 records/s: {share}", share, "ms", ("<", bound))


def consumers(cluster, settings, figures):
    """Compares what a hundred consumers of the same tail cost with what ten do. Each is a process of its own."""
    cluster.create_topic("bench-tail", 1)
    command = [str(settings.binaries / "newswire"), "consume", "bench-tail", "--from", "end"]
    readers, costs = [], []
    try:
        for count in (10, 100):
            while len(readers) < count:
                readers.append(subprocess.Popen(command, env=cluster.environment, stdout=subprocess.DEVNULL))
            result = cluster.bench("produce", "--topic", "bench-tail", "--rate", 1000, "--linger", "0ms", "--records", 5000,
                                   "--warm-up", 4000)
            costs.append(result["broker_cpu_microseconds_per_record"])
    finally:
        for reader in readers:
            end(reader)
    figures.add("100 consumers of one tail, 1,000 records/s, limit: 10: broker CPU", costs[1], "us/record",
                limit=costs[0], limit_is_own=True)


# ---- many partitions


def partitions(cluster, settings, figures):
    # Otherwise, the first run would get the memory that the part before has freed, and the others cold memory.
    warm = ("--warm-memory", size(settings.gigabytes * 2))
    usual = ("produce", "--batch-bytes", "16KiB", "--records", int(settings.gigabytes * 8e5), "--warm-up", 160_000,
             "--seconds", 10, *warm)
    # The bound is for the broker, so the producer must not help it: each batch goes to another partition.
    words = (*usual, "--sticky-bytes", 0)
    few = cluster.bench(*words, "--partitions", 6)
    some = cluster.bench(*words, "--partitions", 100)
    figures.add("batches of 16 KiB over 100 partitions, limit: over 6", some[SPEED], "MB/s", limit=few[SPEED],
                limit_is_own=True)
    keyed = cluster.bench(*words, "--partitions", 1000, "--keyed")
    figures.add("the same with keys, over 1,000 partitions", keyed[SPEED], "MB/s", limit=few[SPEED], limit_is_own=True)
    cluster.create_topic("bench-10000", 10_000)
    rounds = in_turns(cluster, settings, (*words, "--partitions", 6), (*words, "--topic", "bench-10000"))
    name = "batches of 16 KiB over 10,000 partitions, limit: over 6"
    rounds.add(figures, f"{name}: throughput", SPEED, "MB/s", ratio_bound=(">=", 0.5), limit_is_own=True)
    rounds.add(figures, f"{name}: broker CPU", BROKER_CPU, "s/GB", limit_is_own=True)
    # Otherwise, chance would decide how much of the first round is still cached.
    cluster.forget_pages()
    read = cluster.bench("consume", "--topic", "bench-10000", "--records", rounds.results[0]["records"], "--warm-up", 0)
    figures.add("consume from 10,000 partitions, cold: throughput", read[SPEED], "MB/s")
    figures.add("consume from 10,000 partitions, cold: client CPU", read[CLIENT_CPU], "s/GB")
    rounds = in_turns(cluster, settings, (*usual, "--partitions", 6), (*usual, "--topic", "bench-10000"))
    rounds.add(figures, f"{name}: with longer turns", SPEED, "MB/s", limit_is_own=True)


def acknowledgements(cluster, settings, figures):
    cluster.create_topic("bench-1000", 1000)
    result = cluster.bench("calls", "--records", 100_000, "--under-way", 1000, "--topic", "bench-1000", "--warm-up", 2000,
                           "--seconds", 10)
    name = "one-record batches over 1,000 partitions, synced"
    figures.add(name, result["records_per_second"], "acks/s", (">=", 20_000))
    figures.add(f"{name}: broker CPU", result["broker_cpu_microseconds_per_record"], "us/ack")
    for count in 100, 1000:
        result = cluster.bench("latency", "--keyed", "--rate", 10_000, "--records", 100_000, "--partitions", count)
        figures.add(f"1,000 B with keys at 10,000/s over {count:,} partitions: p99", result["latency_ms"]["p99"], "ms")


# ---- cold reads


def cold(cluster, settings, figures):
    """Compares the latency of writes at half speed with and without concurrent reads of uncached data."""
    gigabytes = settings.cold_gigabytes
    records = int(gigabytes * 1e6)
    filled = cluster.bench("produce", "--records", records, "--topic", "cold", "--warm-up", 0)
    rate = int(filled["records_per_second"] / 2)
    seconds = max(4, int(gigabytes * 1.5))
    write = ("produce", "--rate", rate, "--records", rate * seconds, "--warm-up", rate, "--seconds", seconds)
    read = ("consume", "--records", records, "--topic", "cold", "--warm-up", 0)
    alone, beside, readings = [], [], []
    # A single stall of the disk decides a p99, with or without readers.
    for _ in range(settings.rounds):
        cluster.forget_pages()
        # The host of a virtual machine needs a while to reclaim the freed memory.
        time.sleep(5)
        alone.append(cluster.bench(*write))
        writing = cluster.begin(*write)
        readings.append(cluster.bench(*read))
        # Every measured write must have a reader next to it, however fast the disk is. The broker evicts what it has read.
        while writing.is_running():
            cluster.bench(*read)
        beside.append(writing.results()[0])
    name = f"{gigabytes:g} GB read cold while writing at half speed"
    latencies = Rounds([result["latency_ms"] for result in alone], [result["latency_ms"] for result in beside])
    latencies.add(figures, f"{name}: p99 of writes, limit: without", "p99", "ms", ratio_bound=("<=", 4), limit_is_own=True)
    Rounds(alone, beside).add(figures, f"{name}: written, limit: without", SPEED, "MB/s", limit_is_own=True)
    figures.add(f"{name}: read", statistics.median(reading[SPEED] for reading in readings), "MB/s")
    cluster.forget_pages()
    reading = cluster.bench("consume", "--records", min(records, 2_000_000), "--topic", "cold", "--warm-up", 0)
    figures.add("read cold, without writers", reading[SPEED], "MB/s")
    figures.add("read cold, without writers: broker CPU", reading[BROKER_CPU], "s/GB")


# ---- three brokers


def three(settings, figures):
    """Measures the cost of replication with three brokers on this machine."""
    gigabytes = settings.gigabytes
    with Cluster(settings.binaries, settings.data, brokers=3) as cluster:
        limit = limit_of_three(cluster.begin(*THREE).results())
        result = cluster.bench("produce", "--replication-factor", 3, "--records", int(gigabytes * 1e6), "--warm-memory",
                               size(gigabytes * 4))
        figures.add("produce, three replicas: CPU of all brokers", result[BROKER_CPU], "s/GB", ("<=", 5.0), limit)
        figures.add("produce, three replicas: throughput", result[SPEED], "MB/s")


def memory(cluster, watch, figures):
    """The broker's memory during and after the preceding parts."""
    figures.add("broker's memory under full load, apart from page cache", watch.end(), "MB", ("<", 200))
    time.sleep(1)
    figures.add("broker's memory behind it, apart from page cache", memory_megabytes(cluster.pid("broker-1")), "MB",
                ("<", 150))
