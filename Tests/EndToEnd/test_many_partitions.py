"""More partitions than file descriptors: all can be written and read, and are still there after a restart."""

import os
import signal

import grpc
import pytest

from Harness.cluster import Cluster, programs, until
from Harness.stubs import broker, metadata, types

TOPIC = "many"
PARTITIONS = 5000
FILES = 1024
UNDER_WAY = 100


@pytest.fixture
def cluster(tmp_path):
    """A cluster whose nodes can open only a limited number of files."""
    (tmp_path / "bin").mkdir()
    wrapper = tmp_path / "bin" / "newswire"
    wrapper.write_text(f'#!/bin/sh\nulimit -n {FILES}\nexec "{programs()}/newswire" "$@"\n')
    wrapper.chmod(0o755)
    with Cluster(tmp_path / "data", binaries=tmp_path / "bin") as running:
        yield running


def value(partition):
    return f"of partition {partition}".encode()


def write(cluster, partitions):
    stub = cluster.broker()
    for start in range(0, len(partitions), UNDER_WAY):
        calls = []
        for number in partitions[start : start + UNDER_WAY]:
            request = broker.ProduceRequest(
                topic=TOPIC, partition=number, acks=broker.ACKS_ALL, records=[types.Record(value=value(number))]
            )
            calls.append(stub.Produce.future(request, timeout=60, wait_for_ready=True))
        for call in calls:
            part = call.result().partitions[0]
            assert not part.HasField("error"), part.error


def knows(cluster, topic):
    request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic=topic)])
    return not cluster.metadata("broker").DescribeTopics(request, timeout=20).topics[0].HasField("error")


def is_ready(cluster):
    try:
        return len(read(cluster)) == PARTITIONS
    except (grpc.RpcError, AssertionError):
        # The answer contains an error for each partition without a leader.
        return False


def read(cluster):
    """The number of records in each partition. All records must be correct."""
    place = broker.ConsumePartition(topic=TOPIC, beginning=True)
    request = broker.ConsumeRequest(partitions=[place], until_end=True)
    counts = [0] * PARTITIONS
    for answer in cluster.broker().Consume(request, timeout=120, wait_for_ready=True):
        assert not answer.HasField("error"), answer.error
        for record in answer.records:
            assert record.value == value(answer.partition)
            counts[answer.partition] += 1
    return counts


def open_files(cluster):
    return len(os.listdir(f"/proc/{cluster.pid('broker-1')}/fd"))


def test_more_partitions_than_open_files(cluster):
    cluster.create_topic(TOPIC, PARTITIONS, 1)
    # A broker that creates many logs may learn of them after the answer's deadline.
    until("the topic is known to the broker", lambda: knows(cluster, TOPIC), 60)
    every = list(range(PARTITIONS))
    write(cluster, every)
    assert read(cluster) == [1] * PARTITIONS
    assert open_files(cluster) < FILES
    cluster.restart("broker-1", signal.SIGTERM, seconds=60)
    until("all partitions", lambda: is_ready(cluster), 60)
    write(cluster, every[::7])
    assert read(cluster) == [2 if number % 7 == 0 else 1 for number in every]
    assert open_files(cluster) < FILES


def test_logs_that_nobody_asks_to_sync_do_not_keep_their_files_open(cluster):
    cluster.create_topic(TOPIC, 2 * FILES, 1, flush="os")
    until("the topic is known to the broker", lambda: knows(cluster, TOPIC), 60)
    write(cluster, list(range(2 * FILES)))
    until("the partitions rest", lambda: open_files(cluster) < 100)


@pytest.mark.parametrize("flush", ["disk", "os"])
def test_one_request_may_write_to_more_logs_than_there_are_descriptors(cluster, flush):
    cluster.create_topic(TOPIC, 2 * FILES, 1, flush=flush)
    until("the topic is known to the broker", lambda: knows(cluster, TOPIC), 60)
    until("all partitions", lambda: is_ready(cluster), 60)
    records = [types.Record(key=b"%d" % number, value=b"v") for number in range(10 * FILES)]
    for _ in range(2):
        parts = cluster.broker().Produce(broker.ProduceRequest(topic=TOPIC, records=records), timeout=60).partitions
        assert len(parts) > FILES
        assert not [part.error.message for part in parts if part.HasField("error")]


def test_idle_logs_write_their_index_entries_and_close_the_files_again(cluster):
    partitions = 600
    cluster.create_topic(TOPIC, partitions, 1)
    load = ("--topic", TOPIC, "--warm-up", "0", "--records", str(20 * partitions))
    written = cluster.run("bench", "produce", *load, "--record-bytes", "4200", "--batch-bytes", "5KiB", "--sticky-bytes", "0")
    assert written.returncode == 0, written.stderr

    def indexes():
        return [path for path in (cluster.data / "broker-1").rglob("*.index") if path.stat().st_size]

    until("entries in every index", lambda: len(indexes()) >= partitions)
    until("the partitions rest", lambda: open_files(cluster) < 100)
