"""Retention, compaction and scrubbing get their turns on a broker with one loop, and leave writers theirs."""

import os
import shutil
import time
import uuid
from pathlib import Path

import grpc
import pytest

from Harness import kafka
from Harness.bombs import MIB
from Harness.cluster import Cluster, hanging, peak_bytes, resident_bytes, until
from Harness.stubs import broker, types

SETTINGS = {
    "NEWSWIRE_LOOPS": "1",
    "NEWSWIRE_RETENTION_CHECK_INTERVAL": "1s",
    "NEWSWIRE_COMPACTION_CHECK_INTERVAL": "100ms",
    "NEWSWIRE_COMPACTION_BYTES_PER_SECOND": "4MiB",
}


@pytest.fixture
def cluster(tmp_path, request):
    with Cluster(tmp_path, environment={**SETTINGS, **getattr(request, "param", {})}) as running:
        yield running


def write(cluster, topic, records, partition=0):
    request = broker.ProduceRequest(topic=topic, partition=partition, records=records)
    return cluster.broker().Produce(request, timeout=30).partitions[0]


def write_to_each(cluster, topic, count):
    requests = (broker.ProduceRequest(topic=topic, partition=n, records=[types.Record(value=b"v")]) for n in range(count))
    assert not any(answer.HasField("error") for answer in cluster.broker().ProduceStream(requests, timeout=60))


def log(cluster, topic, partition=0):
    request = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic=topic, partitions=[partition])])
    return cluster.broker().DescribeLogs(request, timeout=10, wait_for_ready=True).logs[0]


def test_writes_go_on_while_thousands_of_partitions_expire(cluster):
    count = 2000
    cluster.create_topic("expiring", count)
    cluster.create_topic("live")
    write_to_each(cluster, "expiring", count)
    assert cluster.run("topics", "alter", "expiring", "-c", "retention.ms=1").returncode == 0
    first_page = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic="expiring")], page_size=1000)
    seen = set()

    def has_expired():
        write(cluster, "live", [types.Record(value=b"v")])
        seen.add(sum(log.size_bytes == 0 for log in cluster.broker().DescribeLogs(first_page, timeout=30).logs))
        return 1000 in seen

    until("all have expired", has_expired, 120)
    assert seen - {0, 1000}, "no write was acknowledged between the first partition and the last"


@pytest.mark.parametrize("cluster", [{"NEWSWIRE_BROKERS_LEASE": "2s"}], indirect=True)
@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_nothing_is_removed_by_settings_that_may_have_changed_unheard(cluster, policy):
    space = shutil.disk_usage(cluster.data)
    if space.free < space.total / 8:
        pytest.skip("a broker whose disk is nearly full does not wait")
    configs = {"cleanup.policy": policy, "retention.ms": "1", "segment.ms": "1000", "max.compaction.lag.ms": "1000"}
    cluster.create_topic("kept", **configs)
    write(cluster, "kept", [types.Record(key=b"k", value=b"v")])

    def is_kept():
        request = broker.FetchRequest(partitions=[broker.FetchPartition(topic="kept", offset=1)])
        return 1 in (record.offset for record in cluster.broker().Fetch(request, timeout=10).partitions[0].records)

    with hanging(cluster.pid("coordinator-1")):
        time.sleep(2.5)
        write(cluster, "kept", [types.Record(key=b"k", value=b"v")] * 2)
        time.sleep(3)
        assert is_kept()
    until("the record is removed", lambda: not is_kept())


def test_a_short_retention_takes_effect_within_seconds_by_default(tmp_path):
    with Cluster(tmp_path) as usual:
        usual.create_topic("brief", **{"retention.ms": "1"})
        usual.create_topic("small", **{"retention.bytes": "1", "segment.bytes": "1024"})
        for topic in ("brief", "small") * 3:
            write(usual, topic, [types.Record(value=bytes(1000))])
        until("both have deleted", lambda: log(usual, "brief").log_start_offset and log(usual, "small").log_start_offset, 20)


def test_a_compaction_ends_although_retention_deletes_a_segment_every_second(cluster):
    rules = {"cleanup.policy": "compact,delete", "segment.bytes": "1048576", "retention.bytes": str(12 * MIB)}
    cluster.create_topic("both", **rules, **{"min.cleanable.dirty.ratio": "1", "min.compaction.lag.ms": "3600000"})

    def write_half_a_segment():
        write(cluster, "both", [types.Record(key=os.urandom(8), value=bytes(1000)) for _ in range(500)])

    def write_on():
        # Any faster, and the log would outgrow what the throttled compaction can read in time.
        time.sleep(0.5)
        write_half_a_segment()
        return log(cluster, "both")

    def partly_clean():
        now = write_on()
        return now if now.compaction.cleaned_end_offset > now.log_start_offset else None

    for _ in range(26):
        write_half_a_segment()
    until("the log is full", lambda: write_on().log_start_offset > 0)
    assert cluster.run("topics", "alter", "both", "-c", "min.compaction.lag.ms=0", "-c", "min.cleanable.dirty.ratio=0").returncode == 0
    start = until("a whole pass", partly_clean).log_start_offset
    until("retention has its turn", lambda: write_on().log_start_offset > start)


@pytest.mark.parametrize("cluster", [{"NEWSWIRE_SCRUB_INTERVAL": "1s", "NEWSWIRE_SCRUB_BYTES_PER_SECOND": "32MiB"}], indirect=True)
def test_a_log_that_grows_faster_than_it_is_scrubbed_does_not_hold_up_the_others(cluster):
    cluster.create_topic("busy", 2)
    write(cluster, "busy", [types.Record(value=b"v")], partition=1)
    passes = set()

    def has_passed_again():
        write(cluster, "busy", [types.Record(value=bytes(900_000))])
        if log(cluster, "busy").scrub.read_bytes > 0 or passes:
            passes.add(log(cluster, "busy", 1).scrub.ended_ms)
        return len(passes) > 1

    until("the quiet partition is scrubbed", has_passed_again, 60)


@pytest.mark.parametrize("cluster", [{"NEWSWIRE_SCRUB_INTERVAL": "10s", "NEWSWIRE_SCRUB_BYTES_PER_SECOND": "2MiB"}], indirect=True)
def test_the_scrub_continues_after_a_crash(cluster):
    cluster.create_topic("long", **{"segment.bytes": "1000000"})
    for _ in range(30):
        write(cluster, "long", [types.Record(value=bytes(900_000))])
    until("most has been read", lambda: log(cluster, "long").scrub.read_bytes > 19_000_000, 90)
    cluster.restart("broker-1")
    read = []

    def has_ended():
        try:
            scrub = log(cluster, "long").scrub
        except (grpc.RpcError, IndexError):  # It is still starting.
            return False
        read.append(scrub.read_bytes)
        return scrub.ended_ms > 0

    until("the pass has ended", has_ended, 90)
    assert 0 < max(read) < 18_000_000


@pytest.mark.parametrize("kind", ["*.index", "*.timeindex", "manifest"])
def test_verify_mends_indexes_and_manifests(cluster, kind):
    topic = uuid.UUID(bytes=cluster.create_topic("rotting", **{"segment.bytes": "100000"}).topic_id)
    for _ in range(25):
        write(cluster, "rotting", [types.Record(value=os.urandom(10_000))])
    file = min(Path(cluster.data).rglob(f"{topic}-0/{kind}"))
    whole = file.read_bytes()
    with open(file, "r+b") as opened:
        os.pwrite(opened.fileno(), bytes([whole[9] ^ 1]), 9)
    rotten = file.read_bytes()
    assert cluster.run("partitions", "verify", "rotting").returncode == 0
    assert log(cluster, "rotting").scrub.mended_count == 1
    until("it is written anew", lambda: file.read_bytes() != rotten)
    assert cluster.run("partitions", "verify", "rotting").returncode == 0
    assert log(cluster, "rotting").scrub.mended_count == 1


def test_a_request_that_fills_thousands_of_tiny_segments_takes_bounded_memory(cluster):
    cluster.create_topic("tiny", **{"segment.bytes": "1024", "retention.ms": "-1"})
    request = broker.ProduceRequest(topic="tiny", partition=0, batches=kafka.encode([kafka.Record(bytes(900))]) * 4000)
    with pytest.raises(grpc.RpcError, match="the disk is behind"):
        cluster.broker().Produce(request, timeout=60)
    assert peak_bytes(cluster.pid("broker-1")) < 300 * MIB
    until("the disk has caught up", lambda: (now := log(cluster, "tiny")).synced_offset == now.log_end_offset, 60)
    end = log(cluster, "tiny").log_end_offset
    assert write(cluster, "tiny", [types.Record(value=b"v")]).base_offset == end


def test_the_files_of_idle_partitions_are_closed_again_after_they_have_been_read(cluster):
    topic = uuid.UUID(bytes=cluster.create_topic("resting", 50, **{"segment.bytes": "1024"}).topic_id)
    for partition in list(range(50)) * 3:
        write(cluster, "resting", [types.Record(value=bytes(900))], partition)
    descriptors = Path(f"/proc/{cluster.pid('broker-1')}/fd")

    def is_segment(link):
        try:
            return str(topic) in os.readlink(link)
        except FileNotFoundError:  # It has just been closed.
            return False

    def open_segments():
        return sum(map(is_segment, descriptors.iterdir()))

    until("the partitions rest", lambda: open_segments() == 0)
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="resting")], until_end=True)
    assert sum(len(answer.records) for answer in cluster.broker().Consume(request, timeout=30)) == 150
    assert open_segments() > 0
    until("they rest again", lambda: open_segments() == 0)


def test_a_partition_that_has_been_used_takes_less_than_4_kb_once_it_is_idle(cluster):
    count = 4000

    def memory():
        return resident_bytes(cluster.pid("broker-1"))

    def use(topic, partitions):
        cluster.create_topic(topic, partitions)
        for words in (("calls", "--records", "40000"), ("consume", "--records", "40000")):
            assert cluster.run("bench", *words, "--topic", topic, "--warm-up", "0").returncode == 0

    use("few", 10)
    before = memory()
    use("many", count)
    until("the memory is given back", lambda: memory() - before < count * 4096)


def test_writes_go_on_while_the_records_of_thousands_of_partitions_are_deleted(cluster):
    count = 2000
    cluster.create_topic("emptied", count)
    cluster.create_topic("live")
    every = [broker.DeleteRecordsPartition(topic="emptied", partition=n, everything=True) for n in range(count)]

    def is_overtaken(end):
        write_to_each(cluster, "emptied", count)
        call = cluster.broker().DeleteRecords.future(broker.DeleteRecordsRequest(partitions=every), timeout=120)
        until("the first deletion", lambda: log(cluster, "emptied").log_start_offset == end)
        write(cluster, "live", [types.Record(value=b"v")])
        last = log(cluster, "emptied", count - 1).log_start_offset
        assert [answer.log_start_offset for answer in call.result().partitions] == [end] * count
        return last < end

    # On a fast disk, all of them may be done before the write is sent.
    assert any(is_overtaken(end) for end in range(1, 6)), "the write has waited for all of them"
