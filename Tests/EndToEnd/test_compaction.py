"""Compacted topics as a client sees them: a reader ends up with the latest value of each key."""

import ctypes
import json
import random
import time

import grpc
import pytest
from google.protobuf.duration_pb2 import Duration

from Harness import kafka
from Harness.admin import again, every_log
from Harness.bombs import snappy_far
from Harness.cluster import Cluster, until
from Harness.records import COMPACT, produce_batches, read_answers, read_records
from Harness.stubs import broker, broker_grpc, groups, types

SETTINGS = {
    "NEWSWIRE_COMPACTION_CHECK_INTERVAL": "100ms",
    "NEWSWIRE_GROUPS_SESSION_TIMEOUT": "5s",
    "NEWSWIRE_GROUPS_HEARTBEAT": "1s",
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Three brokers that constantly check for logs to clean."""
    with Cluster(tmp_path_factory.mktemp("compaction"), "--brokers", "3", environment=SETTINGS) as running:
        yield running


class Writer:
    """Writes records with keys, and knows what every reader must see in the end."""

    def __init__(self, cluster, topic, seed=1):
        self.cluster, self.topic = cluster, topic
        self.random = random.Random(seed)
        self.latest = {}
        self.count = 0

    def write(self, batches, keys=40, deletes=0.1):
        for _ in range(batches):
            records = []
            for _ in range(self.random.randint(1, 20)):
                key = b"key %d" % self.random.randrange(keys)
                if self.random.random() < deletes:
                    records.append(types.Record(key=key))
                    self.latest[key] = None
                else:
                    value = b"%d " % self.count + b"v" * self.random.randrange(200)
                    records.append(types.Record(key=key, value=value))
                    self.latest[key] = value
                self.count += 1
            request = broker.ProduceRequest(topic=self.topic, partition=0, records=records)
            done = again(self.cluster.broker().Produce, request).partitions[0]
            assert not done.HasField("error"), done.error


def value(record):
    return record.value if record.HasField("value") else None


def latest(records):
    """The latest value of each key."""
    found = {}
    for record in records:
        found[record.key] = value(record)
    return {key: text for key, text in found.items() if text is not None}


def cleaned(cluster, topic, beyond):
    """Waits until every replica has been cleaned past an offset."""

    def are_clean():
        held = every_log(cluster, topic)
        clean = [log for log in held if log.compaction.cleaned_end_offset >= beyond]
        return len(held) == 3 and len(clean) == 3 and held

    return until(f"replicas of {topic} cleaned to {beyond}", are_clean, seconds=60)


def test_a_reader_ends_up_with_the_last_value_of_each_key(cluster, name):
    cluster.create_topic(name, replication_factor=3, **COMPACT)
    writer = Writer(cluster, name)
    writer.write(120)
    cleaned(cluster, name, writer.count // 2)

    def all_is_clean():
        held = every_log(cluster, name)
        return all(log.compaction.dirty_ratio == 0 for log in held) and held

    # Otherwise a record might be removed between two reads.
    held = until("the end of the cleaning", all_is_clean, seconds=60)
    records = read_records(cluster, name)
    assert latest(records) == {key: text for key, text in writer.latest.items() if text is not None}
    assert len(records) < writer.count * 3 // 4
    assert [record.offset for record in records] == sorted({record.offset for record in records})
    for log in held:
        assert log.log_end_offset == writer.count
        assert log.compaction.run.passes >= 1 and not log.compaction.run.HasField("error")
    # Reading from an offset whose record was removed returns the next one, both as a record and as a batch.
    gone = next(offset for offset in range(writer.count) if offset not in {record.offset for record in records})
    expected = next(record for record in records if record.offset > gone)
    assert read_records(cluster, name, offset=gone)[0] == expected
    where = broker.FetchPartition(topic=name, partition=0, offset=gone)
    request = broker.FetchRequest(partitions=[where], max_wait=Duration(seconds=10))
    fetched = cluster.broker().Fetch(request, timeout=20).partitions[0]
    assert fetched.records[0] == expected


def test_the_command_line_shows_how_far_a_log_is_cleaned_and_compares_what_can_be(cluster, name):
    cluster.create_topic(name, replication_factor=3, **COMPACT)
    writer = Writer(cluster, name, seed=2)
    writer.write(60)
    cleaned(cluster, name, writer.count // 3)
    described = cluster.run("partitions", "describe", name)
    assert described.returncode == 0, described.stderr
    assert b"COMPACTION" in described.stdout and b"cleaned to" in described.stdout

    def each_has_removed_something():
        # The reported cleaning may have just started, so there must always be another one.
        writer.write(20)
        told = json.loads(cluster.run("partitions", "describe", name, "--output", "json").stdout)
        replicas = told["partitions"][0]["compaction"]
        return all(replica["run"] and replica["run"]["removed_count"] > 0 for replica in replicas) and replicas

    replicas = until("cleanings that have removed something", each_has_removed_something, seconds=60)
    assert [replica["broker"] for replica in replicas] == [1, 2, 3]
    assert all(replica["cleaned_end_offset"] > 0 for replica in replicas)
    verified = cluster.run("partitions", "verify", name, "--output", "json")
    assert verified.returncode == 0, verified.stderr + verified.stdout
    partition = json.loads(verified.stdout)["partitions"][0]
    assert partition["equal"] and partition["start_offset"] > 0 and partition["compacted_start_offset"] == 0
    assert b"no longer compacted" not in described.stdout
    assert cluster.run("topics", "alter", name, "--config", "cleanup.policy=delete").returncode == 0
    until("the change", lambda: b"no longer compacted" in cluster.run("partitions", "describe", name).stdout)


def test_a_record_without_a_key_is_refused(cluster, name, refused):
    cluster.create_topic(name, replication_factor=3, **COMPACT)
    request = broker.ProduceRequest(topic=name, partition=0, records=[types.Record(value=b"no key")])
    code, reason, _ = refused(lambda: cluster.broker().Produce(request, timeout=20))
    assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "INVALID_REQUEST")


def test_marks_of_deleted_keys_go_after_their_time(cluster, name):
    settings = {**COMPACT, "delete.retention.ms": "1000", "segment.ms": "500"}
    cluster.create_topic(name, replication_factor=3, **settings)
    writer = Writer(cluster, name, seed=3)
    writer.write(40, keys=10, deletes=0.6)
    assert None in writer.latest.values()

    def without_marks():
        records = read_records(cluster, name)
        return all(value(record) is not None for record in records) and records

    records = until("the marks are gone", without_marks, seconds=60)
    assert latest(records) == {key: text for key, text in writer.latest.items() if text is not None}


@pytest.fixture
def slow(tmp_path):
    """Three brokers whose compactions last long enough to be interrupted."""
    with Cluster(tmp_path, "--brokers", "3", environment={**SETTINGS, "NEWSWIRE_COMPACTION_BYTES_PER_SECOND": "128KiB"}) as running:
        yield running


def is_cleaning(cluster, topic, number, beyond):
    """True if a broker's compaction is under way, and has read more than so many bytes."""
    runs = [log.compaction.run for log in every_log(cluster, topic, on=[number])]
    return any(run.read_bytes > beyond and not run.ended_ms for run in runs)


def test_brokers_killed_while_they_clean_lose_nothing(slow, name):
    cluster = slow
    cluster.create_topic(name, replication_factor=3, **COMPACT)
    writer = Writer(cluster, name, seed=4)
    for round_number in range(6):
        victim = 1 + round_number % 3

        def is_interruptible():
            writer.write(10)
            return is_cleaning(cluster, name, victim, beyond=16_000 * round_number)

        until(f"a compaction on broker {victim}", is_interruptible, seconds=60)
        cluster.restart(f"broker-{victim}", seconds=60)
    until("the whole cluster at work", cluster.is_serving, seconds=60)
    writer.write(40)
    cleaned(cluster, name, writer.count // 2)
    expected = {key: text for key, text in writer.latest.items() if text is not None}
    assert latest(read_records(cluster, name)) == expected

    def are_equal():
        verified = cluster.run("partitions", "verify", name, "--output", "json")
        return verified.returncode == 0

    until("all replicas are equal where they can be", are_equal, seconds=60)


def test_groups_go_on_when_their_offsets_are_compacted(cluster, name):
    partitions, rounds = 200, 150
    cluster.create_topic(name, partitions=partitions, replication_factor=1)
    group = f"{name}-group"
    # More than one segment of the topic that stores the commits.
    for number in range(rounds):
        offsets = [
            groups.OffsetToCommit(topic=name, partition=partition, offset=0, metadata=f"{number} " + "m" * 4000)
            for partition in range(partitions)
        ]
        answer = again(cluster.groups().CommitOffsets, groups.CommitOffsetsRequest(group=group, offsets=offsets))
        assert not any(result.HasField("error") for result in answer.offsets), answer.offsets[0]

    def are_clean():
        held = [log for log in every_log(cluster, "__consumer_offsets") if log.size_bytes > 1 << 20]
        return held and all(log.compaction.cleaned_end_offset > 0 and log.size_bytes < 40 << 20 for log in held)

    until("the offsets' log is cleaned and small", are_clean, seconds=90)
    cluster.restart("group-coordinator-1", seconds=60)
    answer = again(cluster.groups().FetchOffsets, groups.FetchOffsetsRequest(group=group))
    assert len(answer.offsets) == partitions
    assert all(found.metadata.startswith(f"{rounds - 1} ") for found in answer.offsets)


def test_a_reader_learns_that_it_has_caught_up_although_the_last_records_are_gone(cluster):
    rules = {**COMPACT, "max.compaction.lag.ms": "200", "delete.retention.ms": "100"}
    cluster.create_topic("empty-end", replication_factor=3, **rules)
    for record in (types.Record(key=b"kept", value=b"v"), types.Record(key=b"gone")):
        again(cluster.broker().Produce, broker.ProduceRequest(topic="empty-end", partition=0, records=[record]))
    until("the tombstone has expired", lambda: len(read_records(cluster, "empty-end")) == 1, seconds=60)
    where = broker.ConsumePartition(topic="empty-end", partition=0, offset=0)
    for number in (1, 2, 3):
        answers = cluster.broker(number).Consume(broker.ConsumeRequest(partitions=[where], max_bytes=1), timeout=20)
        assert next(answer for answer in answers if answer.caught_up).next_offset == 2
        answers.cancel()


def test_a_reader_reaches_its_end_although_compaction_has_made_one_gap_around_it(cluster):
    cluster.create_topic("end-in-gap", on=[1, 2, 3], **{"cleanup.policy": "compact", "max.compaction.lag.ms": "2000"})

    def write(key, value):
        records = [types.Record(key=key, value=value)]
        again(cluster.broker().Produce, broker.ProduceRequest(topic="end-in-gap", partition=0, records=records))

    # More than flow control lets the broker send ahead.
    for number in range(60):
        write(b"%d" % number, bytes(500_000))
    write(b"last", b"before the end")
    where = broker.ConsumePartition(topic="end-in-gap", partition=0, offset=0)
    answers = cluster.broker().Consume(broker.ConsumeRequest(partitions=[where], until_end=True), timeout=90)
    first = next(answers)
    for text in (b"behind the end", b"kept"):
        write(b"last", text)
    cleaned(cluster, "end-in-gap", 63)
    answers = [first, *answers]
    assert answers[-1].end
    assert [record.offset for answer in answers for record in answer.records][:60] == list(range(60))


def test_a_batch_that_its_codec_would_grow_beyond_a_message_can_still_be_read(cluster, name):
    cluster.create_topic(name, **COMPACT, **{"retention.ms": "-1"})
    value = random.randbytes(40_000) * 75
    records = [kafka.Record(b"old", b"a"), kafka.Record(value, b"b"), kafka.Record(value, b"c")]
    produce_batches(cluster, name, kafka.encode(records, codec=2, compress=lambda plain: snappy_far(plain, 40_000)))
    for _ in range(2):
        produce_batches(cluster, name, kafka.encode([kafka.Record(random.randbytes(17_000), b"a")]))
    until("the old value is gone", lambda: read_records(cluster, name)[0].key == b"b")
    assert [record.value for record in read_records(cluster, name)[:2]] == [value, value]
    # A client accepts 4 MiB.
    assert read_answers(cluster, name, types.RECORDS_FORM_BATCHES)


def zstd_hard(plain):
    """Compresses at level 17."""
    packed = ctypes.create_string_buffer(len(plain))
    size = ctypes.c_size_t(len(plain))
    return packed[: ctypes.CDLL("libzstd.so.1").ZSTD_compress(packed, size, bytes(plain), size, 17)]


def test_a_batch_that_even_zstd_grows_beyond_a_message_is_read_through_any_broker(cluster, name):
    cluster.create_topic(name, **COMPACT, **{"retention.ms": "-1", "max.message.bytes": "4000000"})
    # Only a high level finds most of these pieces again.
    pieces = [random.randbytes(100) for _ in range(20_000)]
    values = [b"".join(random.choices(pieces, k=10_000)) for _ in range(10)]
    records = [kafka.Record(b"old", b"a"), *(kafka.Record(value, b"%d" % key) for key, value in enumerate(values))]
    produce_batches(cluster, name, kafka.encode(records, codec=4, compress=zstd_hard))
    for _ in range(2):
        produce_batches(cluster, name, kafka.encode([kafka.Record(random.randbytes(17_000), b"a")]))
    until("a larger batch", lambda: all(log.size_bytes > 4_300_000 for log in every_log(cluster, name)))
    done = cluster.run("consume", name, "--until-end", seconds=30)
    assert done.returncode == 0 and done.stdout.startswith(b"\n".join(values)), done.stderr
    place = broker.ConsumePartition(topic=name, partition=0, beginning=True)
    request = broker.ConsumeRequest(partitions=[place], until_end=True, form=types.RECORDS_FORM_BATCHES)
    for number in (1, 2, 3):
        with cluster.connect(("grpc.max_receive_message_length", -1), number=number) as channel:
            answers = broker_grpc.BrokerStub(channel).Consume(request, timeout=20)
            assert max(len(answer.batches) for answer in answers) > 4 << 20
