"""What a `Consume` delivers if its partitions change while its caller does not read."""

import time

import grpc
import pytest

from Harness.admin import active, command, wait_until_settled
from Harness.cluster import Cluster, until
from Harness.records import produce_lines
from Harness.stubs import broker, broker_grpc

BACKLOG = ["x" * 100_000] * 300


@pytest.fixture
def two(tmp_path):
    settings = {"NEWSWIRE_BALANCE_ENABLED": "false"}
    with Cluster(tmp_path, "--brokers", "2", "--no-restart", environment=settings) as cluster:
        until("both brokers at work", lambda: len(active(cluster)) == 2)
        yield cluster


@pytest.fixture
def paused(two):
    """Begins a `Consume` at broker 1, and waits until it has filled its window."""
    def consume(*wanted, **rest):
        stream = broker_grpc.BrokerStub(channel).Consume(broker.ConsumeRequest(partitions=wanted, **rest), timeout=30)
        stream.initial_metadata()
        time.sleep(2)
        return stream

    with two.connect(("grpc.http2.bdp_probe", 0)) as channel:
        yield consume


def test_a_start_at_the_end_stays_where_it_was_when_the_leader_changes(two, paused):
    two.create_topic("old", 30, on=[1])
    two.create_topic("live", on=[1])
    produce_lines(two, "old", BACKLOG)
    stream = paused(*(dict(topic="old", partition=number) for number in range(30)), dict(topic="live", end=True))
    produce_lines(two, "live", ["before"])
    command(two, "partitions", "reassign", "live:0=2")
    wait_until_settled(two, "live", [[2]])
    assert next(record.value for answer in stream if answer.topic == "live" for record in answer.records) == b"before"


def test_deleted_records_are_not_served_because_they_have_been_decoded_already(two, paused):
    two.create_topic("t", on=[1])
    written = two.run("produce", "t", "--compression", "zstd", stdin=(b"x" * 999 + b"\n") * 30_000)
    assert written.returncode == 0, written.stderr
    stream = paused(dict(topic="t"), max_bytes=10_000, until_end=True)
    command(two, "partitions", "delete-records", "t", "--before", "end")
    with pytest.raises(grpc.RpcError) as failure:
        for answer in stream:
            assert not answer.records or answer.records[0].offset >= answer.log_start_offset
    assert failure.value.code() == grpc.StatusCode.OUT_OF_RANGE
