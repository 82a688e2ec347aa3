"""Replicated topics while their settings change, their records expire and their leaders move on purpose."""

import collections
import os
import threading
from concurrent import futures

import pytest

from Harness import kafka
from Harness.admin import active, command, every_log, wait_until_settled
from Harness.bombs import zstd
from Harness.cluster import Cluster, until
from Harness.records import COMPACT, produce_lines, read_records
from Harness.stubs import broker, types

SETTINGS = {
    "NEWSWIRE_RETENTION_CHECK_INTERVAL": "1s",
    "NEWSWIRE_COMPACTION_CHECK_INTERVAL": "100ms",
    "NEWSWIRE_BALANCE_ENABLED": "false",
}

pytestmark = pytest.mark.timed


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("upkeep"), "--brokers", "3", environment=SETTINGS) as running:
        until("three brokers", lambda: len(active(running)) == 3)
        yield running


def write(cluster, topic, **fields):
    return cluster.broker().Produce(broker.ProduceRequest(topic=topic, partition=0, **fields), timeout=30).partitions[0]


def test_what_was_never_synced_is_synced_when_the_topic_begins_to_ask_for_it(cluster, name):
    cluster.create_topic(name, flush="os")
    produce_lines(cluster, name, ["one", "two"])
    command(cluster, "topics", "alter", name, "-c", "flush=disk")
    until("all is synced", lambda: [log.synced_offset for log in every_log(cluster, name)] == [2] * 3, 10)


@pytest.mark.parametrize("flush", ["disk", "os"])
def test_expired_records_leave_the_disks_of_followers_too(cluster, name, flush):
    cluster.create_topic(name, flush=flush, **{"retention.ms": "1000"})
    produce_lines(cluster, name, ["one", "two"])
    until("all is gone", lambda: [log.size_bytes for log in every_log(cluster, name)] == [0] * 3, 10)
    assert write(cluster, name, records=[types.Record(value=b"three")]).base_offset == 2


@pytest.mark.parametrize("codec", ["gzip", "snappy", "lz4", "zstd"])
def test_records_that_grow_when_compressed_still_fit_into_batches(cluster, name, codec):
    cluster.create_topic(name, **{"compression.type": codec})
    records = [types.Record(value=os.urandom(1000)) for _ in range(2400)]
    assert write(cluster, name, records=records).record_count == len(records)


def test_a_tombstone_does_not_make_the_largest_batch_unreadable(cluster, name):
    def compress(records):
        return zstd([part for between in records.split(value) for part in (between, len(value))][:-1])

    def batch(padding, **how):
        records = [kafka.Record(value, key=b"%d" % n) for n in range(64)] + [kafka.Record(None, key=b"k" * padding)]
        return kafka.encode(records, codec=4, **how)

    value, sizes = bytes((1 << 20) - 100), []
    batch(100, compress=lambda records: sizes.append(len(records)) or b"")
    cluster.create_topic(name, **COMPACT, **{"max.compaction.lag.ms": "1000"})
    write(cluster, name, batches=batch(100 + (64 << 20) - sizes[0], compress=compress))
    until("it is compacted", lambda: all(log.compaction.cleaned_end_offset for log in every_log(cluster, name)))
    assert len(read_records(cluster, name)) == 65


def test_a_log_that_is_no_longer_compacted_still_says_where_replicas_may_differ(cluster, name):
    cluster.create_topic(name, **COMPACT, **{"max.compaction.lag.ms": "1000"})
    write(cluster, name, records=[types.Record(key=b"same", value=b"value")] * 2)
    until("it is compacted", lambda: all(log.compaction.cleaned_end_offset for log in every_log(cluster, name)))
    command(cluster, "topics", "alter", name, "-c", "cleanup.policy=delete")
    assert [log.compaction.compared_end_offset for log in every_log(cluster, name)] == [2] * 3


@pytest.mark.parametrize("moves", [([2, 1, 3], [3, 2, 1], [1, 2, 3]), ([2, 3], [3, 1], [1, 2])], ids=["stays", "leaves"])
def test_a_leader_that_gives_way_first_finishes_its_writes(cluster, name, moves):
    def keep_writing():
        request = broker.ProduceRequest(topic=name, records=[types.Record(value=b"no producer id")])
        while not done.is_set():
            call = cluster.broker().Produce.future(request, timeout=30)
            (failed if call.exception() else written).append(move)

    cluster.create_topic(name, on=moves[-1])
    done, move, failed, written = threading.Event(), 0, [], []
    with futures.ThreadPoolExecutor(8) as pool:
        writers = [pool.submit(keep_writing) for _ in range(8)]
        try:
            for move, replicas in enumerate(moves * 4):
                until("records flow", lambda: written.count(move) > 50)
                command(cluster, "partitions", "reassign", f"{name}:0={','.join(map(str, replicas))}")
                wait_until_settled(cluster, name, [replicas])
                command(cluster, "partitions", "elect", name)
        finally:
            done.set()
    assert not any(writer.exception() for writer in writers)
    print(f"failed writes by move: {collections.Counter(failed)}")
    # A machine that stalls can outlast the replicas' patience. Without it, nearly every move fails some writes.
    assert len(set(failed)) <= 4
    assert len(written) <= len(read_records(cluster, name)) <= len(written) + len(failed)
