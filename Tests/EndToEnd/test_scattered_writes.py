"""Large amounts for many partitions at once are synced by a thread of their own, and survive like any others."""

import os
from pathlib import Path

from Harness import kafka
from Harness.cluster import Cluster
from Harness.records import consume_again, is_written
from Harness.stubs import broker
from Torture.ailing import AilingDisk

PARTITIONS = 200
ROUNDS = 4
VALUES = [os.urandom(32_000) for _ in range(7)]
BATCHES = [kafka.encode([kafka.Record(value)]) for value in VALUES]


def write(cluster, rounds):
    requests = (
        broker.ProduceRequest(topic="t", partition=number, batches=BATCHES[(number + turn) % len(BATCHES)])
        for turn in rounds
        for number in range(PARTITIONS)
    )
    assert sum(map(is_written, cluster.broker().ProduceStream(requests, timeout=120))) == len(rounds) * PARTITIONS


def read(cluster):
    """For each partition, which of the values it has."""
    request = broker.ConsumeRequest(partitions=[dict(topic="t", beginning=True)], until_end=True)
    found = [[] for _ in range(PARTITIONS)]
    for answer in consume_again(cluster, request):
        assert not answer.HasField("error"), answer.error
        found[answer.partition] += [VALUES.index(record.value) for record in answer.records]
    return found


def has_sync_thread(pid):
    return any(name.read_text().endswith("-sync\n") for name in Path(f"/proc/{pid}/task").glob("*/comm"))


def test_writes_that_pile_up_for_many_partitions_are_all_there_in_order_after_a_kill(tmp_path):
    disk = AilingDisk(tmp_path / "broker-1")
    with Cluster(tmp_path, environment={"NEWSWIRE_LOOPS": "1", **disk.environment}) as cluster:
        cluster.create_topic("t", PARTITIONS, **{"retention.ms": "-1"})
        write(cluster, range(1))
        disk.stall(2)
        write(cluster, range(1, ROUNDS))
        assert has_sync_thread(cluster.pid("broker-1"))
        cluster.restart("broker-1")
        expected = [[(number + turn) % len(VALUES) for turn in range(ROUNDS)] for number in range(PARTITIONS)]
        assert read(cluster) == expected
