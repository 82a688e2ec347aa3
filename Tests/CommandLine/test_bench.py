"""Checks the output and charts of `newswire bench`. The measured values are only checked for plausibility."""

import json
import os
import re
import signal
import subprocess
import threading
import xml.etree.ElementTree as ElementTree

import pytest

from Harness.cluster import until

SHARES = ("p50", "p90", "p99", "p99.9", "p99.99", "max")


def report(newswire, *arguments, seconds=60):
    status, output, complaint = newswire("bench", *arguments, "--output", "json", seconds=seconds)
    assert status == 0, complaint
    return json.loads(output)


def check_latency(latency, count):
    assert latency["count"] >= count
    values = [latency["min"], *(latency[share] for share in SHARES)]
    assert values == sorted(values) and values[0] > 0


def test_a_report_has_settings_machine_costs_and_what_happened_when(newswire, cluster):
    found = report(newswire, "produce", "--records", 20_000, "--partitions", 3, "--batch-bytes", "64KiB",
                   "--data", cluster.data)
    assert found["command"] == "newswire bench produce"
    assert found["settings"]["partitions"] == 3 and found["settings"]["batch_bytes"] == 65_536
    assert found["settings"]["acks"] == "all" and found["settings"]["replication_factor"] == 1
    assert found["machine"]["cores"] >= 1 and found["machine"]["memory_megabytes"] > 0
    result = found["results"][0]
    assert result["records"] == 20_000 and result["bytes"] == 20_000_000
    assert sorted(result["server_cpu_seconds"]) == ["broker-1", "coordinator-1", "group-coordinator-1"]
    assert result["broker_cpu_seconds"] == result["server_cpu_seconds"]["broker-1"]
    assert result["client_cpu_seconds"] > 0
    assert result["latency_corrected_by"] is None
    width = result["over_time"][1]["second"] if len(result["over_time"]) > 1 else 0.05
    *whole, last = (part["records_per_second"] * width for part in result["over_time"])
    # The last interval is shorter than the others.
    assert last / 4 - 1 <= 20_000 - sum(whole) <= last + 1


def test_the_servers_of_another_cluster_are_not_measured(newswire, cluster, tmp_path):
    for path, text in (("tls/node-ca.pem", "another authority"), ("run/broker-1.pid", os.getpid())):
        (tmp_path / path).parent.mkdir()
        (tmp_path / path).write_text(f"{text}\n")
    status, output, complaint = newswire("bench", "produce", "--records", 100, "--data", tmp_path, "--output", "json")
    assert status == 0 and f"The servers in {tmp_path} are not measured" in complaint
    assert "coordinator-1" in json.loads(output)["results"][0]["server_cpu_seconds"], "those next to --ca are"


def test_latencies_at_a_steady_rate_count_from_when_records_were_due(newswire):
    found = report(newswire, "produce", "--records", 2000, "--rate", 2000, "--linger", "0ms", "--producers", 3)
    result = found["results"][0]
    assert result["latency_corrected_by"] == "due time"
    check_latency(result["latency_ms"], 2000)
    assert result["latency_ms"]["count"] == 2000
    assert result["records_per_second"] <= 2100


def test_a_steady_rate_is_not_reported_as_more(newswire):
    for kind in ("latency", "calls", "end-to-end"):
        assert report(newswire, kind, "--records", 4, "--rate", 10)["results"][0]["records_per_second"] <= 10


def test_full_batches_at_a_steady_rate_do_not_linger(newswire):
    words = ("--records", 2000, "--rate", 400, "--batch-bytes", "16KiB", "--partitions", 200, "--linger", "20s")
    # Lingering until the end would take half of the run's five seconds.
    assert report(newswire, "produce", *words)["results"][0]["latency_ms"]["p50"] < 1250


def test_callers_that_wait_are_corrected_for_what_they_left_out(newswire):
    words = ("--one-at-a-time", "--producers", 8, "--clients", 2, "--linger", "0ms")
    result = report(newswire, "produce", "--records", 2000, *words)["results"][0]
    assert result["latency_corrected_by"].startswith("expected interval of ")
    assert result["latency_as_seen_ms"]["count"] == 2000
    check_latency(result["latency_ms"], 2000)


@pytest.mark.parametrize("load", ["produce", "produce --rate 5000", "produce --one-at-a-time", "end-to-end --rate 5000"])
def test_records_with_keys_go_to_all_partitions_where_others_fill_one_batch(newswire, load):
    topic = f"keyed-{len(load)}"
    words = ("--topic", topic, "--partitions", 3, "--records", 60, "--warm-up", 0, "--record-bytes", 8)
    found = report(newswire, *load.split(), "--keyed", *words)
    assert found["settings"]["keyed"] and found["results"][0]["records"] == 60
    lines = newswire("consume", topic, "--from", "beginning", "--until-end", "--format", "json")[1].splitlines()
    assert len(lines) == 60 and {json.loads(line)["partition"] for line in lines} == {0, 1, 2}


def test_each_producer_has_keys_of_its_own(newswire):
    report(newswire, *"produce --keyed --topic many-keys --partitions 3 --producers 60 --records 60 --warm-up 0".split())
    lines = newswire("consume", "many-keys", "--from", "beginning", "--until-end", "--format", "json")[1].splitlines()
    assert {json.loads(line)["partition"] for line in lines} == {0, 1, 2}


def test_measuring_reads_adds_nothing_to_a_topic_that_is_in_use(newswire):
    report(newswire, "produce", "--topic", "in-use", "--records", 10, "--warm-up", 0)
    assert report(newswire, "consume", "--topic", "in-use", "--records", 5000)["results"][0]["records"] == 10


def test_small_calls_can_keep_a_rate(newswire):
    result = report(newswire, "calls", "--records", 1000, "--rate", 2000, "--under-way", 50)["results"][0]
    assert result["latency_corrected_by"] == "due time"
    check_latency(result["latency_ms"], 1000)
    result = report(newswire, "calls", "--records", 1000, "--call", "empty")["results"][0]
    check_latency(result["latency_as_seen_ms"], 1000)


def test_a_measurement_ends_when_its_time_is_over(newswire):
    for words in (("produce", "--rate", 1000), ("produce", "--one-at-a-time"), ("calls",), ("calls", "--rate", 1000)):
        result = report(newswire, *words, "--records", 10_000_000, "--warm-up", 10, "--seconds", 1)["results"][0]
        assert 0 < result["records"] < 10_000_000 and 0.9 < result["seconds"] < 10


def test_so_does_one_whose_rate_is_out_of_reach(newswire):
    words = ("calls", "--call", "empty", "--rate", 10**9, "--warm-up", 0, "--seconds", 1)
    assert 0.9 < report(newswire, *words)["results"][0]["seconds"] < 10


def test_a_time_limit_alone_is_not_cut_short_by_the_usual_number_of_records(newswire):
    result = report(newswire, "latency", "--rate", 4000, "--seconds", 4, "--record-bytes", 8, "--linger", "5ms")["results"][0]
    assert result["records"] > 10_000


def test_reading_and_the_whole_way_are_measured(newswire):
    result = report(newswire, "consume", "--records", 5000)["results"][0]
    assert result["records"] >= 5000 and "latency_ms" not in result
    result = report(newswire, "end-to-end", "--records", 500, "--rate", 1000)["results"][0]
    assert result["latency_ms"]["count"] == result["records"] == 500


def test_a_time_limit_bounds_the_warm_up_too(newswire):
    for words in (("produce", "--one-at-a-time"), ("calls",), ("latency",), ("end-to-end",), ("consume",)):
        assert report(newswire, *words, "--records", 10**10, "--seconds", 1)["results"][0]["seconds"] < 10


def test_records_of_other_writers_are_not_measured_and_a_topic_is_reported_as_it_is(newswire, begin):
    assert newswire("topics", "create", "shared-bench", "--partitions", 2)[0] == 0
    other = begin("bench", "produce", "--topic", "shared-bench", "--rate", 5000, "--seconds", 3)
    found = report(newswire, "end-to-end", "--topic", "shared-bench", "--records", 1000, "--rate", 1000)
    assert other.wait(20) == 0
    result = found["results"][0]
    assert result["latency_ms"]["count"] == 1000 and result["latency_ms"]["min"] > 0 and result["seconds"] > 0.9
    assert found["settings"]["partitions"] == 2 and found["settings"]["replication_factor"] >= 1


def test_what_would_spoil_a_measurement_is_refused_before_it(newswire, tmp_path):
    long = ("bench", "latency", "--records", 10**6)
    status, _, complaint = newswire(*long, "--broker-pid", 2**31 - 1)
    assert status == 2 and "there is no process" in complaint
    status, _, complaint = newswire(*long, "--compare", tmp_path / "missing.json")
    assert status == 1 and "missing.json" in complaint
    assert newswire("bench", "end-to-end", "--producers", 64)[0] == 2
    for words, reason in ((("consume", "--rate", 10), "--rate"), (("limit", "--rate", 10), "--only answered"),
                          (("consume", "--warm-memory", "1000GB"), "lower --warm-memory")):
        status, _, complaint = newswire("bench", *words)
        assert status == 2 and reason in complaint
    status, _, complaint = newswire("bench", "limit", "--bytes", "1MiB", "--data", tmp_path / "missing")
    assert status == 1 and "missing" in complaint


@pytest.mark.parametrize("kind", ["produce", "latency", "end-to-end"])
def test_a_measurement_that_fails_says_why(newswire, cluster, kind):
    cluster.create_topic(f"compacted-{kind}", **{"cleanup.policy": "compact"})
    status, _, complaint = newswire("bench", kind, "--topic", f"compacted-{kind}")
    assert status != 0 and "no key" in complaint, complaint


def test_the_largest_records_and_batches_are_measured_as_they_are_reported(newswire, cluster):
    assert report(newswire, "produce", "-n", 5, "--record-bytes", "1MiB")["results"][0]["records"] == 5
    words = ("produce", "-n", 9000, "-p", 1, "--warm-up", 0, "--linger", "10s", "--batch-bytes", "3MiB")
    found = report(newswire, *words)
    assert found["settings"]["batch_bytes"] == 3 << 20 and found["results"][0]["latency_ms"]["count"] <= 4
    cluster.create_topic("small-batches", **{"max.message.bytes": "50000"})
    assert report(newswire, *words, "--topic", "small-batches")["settings"]["batch_bytes"] == 50_000


def test_what_is_to_be_read_is_written_to_all_replicas(newswire):
    status, _, complaint = newswire("bench", "consume", "--acks", 1)
    assert status == 2 and "--acks" in complaint


def test_a_rate_and_waiting_contradict_each_other(newswire):
    status, _, complaint = newswire("bench", "produce", "--rate", 100, "--one-at-a-time")
    assert status == 2 and "cannot keep a rate" in complaint
    status, _, complaint = newswire("bench", "latency", "--rate", 0)
    assert status == 2 and "--rate" in complaint


def test_the_limit_is_measured_for_both_sizes_with_and_without_syncs(newswire, tmp_path):
    found = report(newswire, "limit", "--bytes", "4MiB", "--data", tmp_path)
    results = [(result["kind"], result["batch_bytes"]) for result in found["results"]]
    sizes = (131_072, 1_048_576)
    assert results == [(kind, size) for kind in ("synced", "unsynced", "consumed") for size in sizes]
    assert found["settings"]["cipher"] == "TLS_AES_128_GCM_SHA256"
    for result in found["results"]:
        assert result["client_cpu_seconds_per_gb"] > 0 and result["broker_cpu_seconds_per_gb"] > 0
        assert result["records"] * result["batch_bytes"] == result["bytes"] == 4 << 20
    assert list(tmp_path.iterdir()) == []
    found = report(newswire, "limit", "--bytes", "4MiB", "--data", tmp_path, "--only", "synced", "--batch-bytes", "1MiB")
    assert [result["measured"] for result in found["results"]] == ["limit, produced, synced, 1 MiB"]


def test_the_limit_needs_no_cluster_and_no_certificate(cluster, tmp_path):
    command = [cluster.binaries / "newswire", "bench", "limit", "--bytes", "1MiB", "--only", "synced"]
    ended = subprocess.run(command, cwd=tmp_path, env={}, capture_output=True, text=True, timeout=30, check=False)
    assert ended.returncode == 0 and "limit, produced, synced, 1 MiB" in ended.stdout, ended.stderr


def test_the_limit_of_a_latency_is_a_synced_round_trip(newswire, tmp_path):
    words = ("limit", "--only", "answered", "--bytes", "1MiB", "--batch-bytes", "4KiB", "--data", tmp_path)
    result = report(newswire, *words)["results"][0]
    assert result["records"] == result["latency_as_seen_ms"]["count"] == 256 <= result["latency_ms"]["count"]
    # No disk keeps this pace, so each round trip stands for many batches.
    result = report(newswire, *words, "--rate", 1_000_000)["results"][0]
    assert result["records"] == 256 < result["latency_ms"]["count"]
    assert report(newswire, *words, "--rate", 500)["results"][0]["seconds"] >= 0.5


def test_two_reports_are_compared(newswire, tmp_path):
    before = report(newswire, "calls", "--records", 500, "--call", "empty")
    assert not {"batch_bytes", "sticky_bytes"} & before["settings"].keys()
    before["results"][0]["records_per_second"] *= 1_000_000
    before["settings"]["under_way"] = 1
    before["machine"]["cores"] = 9999
    file = tmp_path / "before.json"
    file.write_text(json.dumps(before))
    status, output, _ = newswire("bench", "calls", "--records", 500, "--call", "empty", "--compare", file)
    assert status == 0
    assert "Worse: empty call, records/s: 0.00 times" in output
    assert "The settings differ: under_way was 1 and is 256." in output
    assert re.search(r"The machines differ: cores was 9999 and is \d+\.\n", output)
    compared = report(newswire, "calls", "--records", 500, "--call", "empty", "--compare", file)["compared"]
    assert {"measured": "empty call", "figure": "records/s"}.items() <= compared[0].items()
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    threading.Thread(target=pipe.write_text, args=(json.dumps(before),), daemon=True).start()
    assert report(newswire, "calls", "--records", 500, "--call", "empty", "--compare", pipe, seconds=20)["compared"]
    file.write_text("[1, 2")
    status, _, complaint = newswire("bench", "calls", "--records", 500, "--call", "empty", "--compare", file)
    assert status == 1 and "is not a report of newswire bench" in complaint


def test_a_picture_is_drawn(newswire, tmp_path):
    file = tmp_path / "latency.svg"
    status, _, complaint = newswire("bench", "latency", "--records", 500, "--rate", 1000, "--picture", file)
    assert status == 0, complaint
    root = ElementTree.parse(file).getroot()
    words = [element.text for element in root.iter("{http://www.w3.org/2000/svg}text")]
    assert {"seconds", "latency, milliseconds", "throughput, MB/s", "p50", "p99.9"} <= set(words)
    assert sum(1 for _ in root.iter("{http://www.w3.org/2000/svg}polyline")) >= 6


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGHUP])
def test_an_interrupted_measurement_leaves_no_topic_behind(newswire, begin, number):
    def topics():
        return {word for word in newswire("topics", "list")[1].split() if word.startswith("bench-")}

    before = topics()
    running = begin("bench", "produce", "--rate", 100, "--records", 100_000,
                    preexec_fn=lambda: signal.signal(number, signal.SIG_DFL))
    until("the measurement has its topic", lambda: topics() - before)
    running.send_signal(number)
    assert running.wait(20) == 130
    assert topics() == before
