"""Answers that wait for their callers take bounded memory, and are right when they are read at last."""

import os
import time
import uuid

import grpc
import pytest

from Harness import stubs
from Harness.cluster import Cluster, peak_bytes, until
from Harness.http2 import Peer
from Harness.stubs import broker, types

MIB = 1 << 20
BATCHES, STRUCTURED = types.RECORDS_FORM_BATCHES, types.RECORDS_FORM_STRUCTURED


def fill(cluster, partitions, batches, size, **placement):
    """Creates the topic `t` with batches of one record each, and returns its id."""
    topic = cluster.create_topic("t", partitions, **placement, **{"max.message.bytes": "4000000"})
    for partition in range(partitions):
        request = broker.ProduceRequest(topic="t", partition=partition, records=[types.Record(value=b"a" * size)])
        for _ in range(batches):
            cluster.broker().Produce(request, timeout=60)
    return uuid.UUID(bytes=topic.topic_id)


def fetch(partitions, form=BATCHES, **fields):
    places = [broker.FetchPartition(topic="t", partition=n) for n in range(partitions)]
    return broker.FetchRequest(partitions=places, form=form, max_bytes=4 * MIB, **fields)


def consume(form=BATCHES, **fields):
    return broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="t")], form=form, **fields)


@pytest.mark.parametrize(
    ("partitions", "size", "method", "message"),
    [
        pytest.param(50, 60_000, "Fetch", fetch(50), id="batches of many partitions"),
        pytest.param(50, 60_000, "Fetch", fetch(50, STRUCTURED), id="records of many partitions"),
        pytest.param(1, 3 * MIB, "Fetch", fetch(1, STRUCTURED), id="a large record"),
        pytest.param(1, 3 * MIB, "Consume", consume(STRUCTURED), id="a large record in a stream"),
    ],
)
def test_one_connection_cannot_take_the_brokers_memory(tmp_path, partitions, size, method, message):
    with Cluster(tmp_path) as cluster, Peer(cluster) as peer:
        fill(cluster, partitions, 1, size)
        peer.call_without_reading(f"Broker/{method}", message, 300)
        peer.await_headers(300)
        # Another caller is served. Records are decoded in turn, so all earlier ones have been by then.
        assert len(cluster.broker().Fetch(fetch(1, STRUCTURED), timeout=60).partitions[0].records) == 1
        peak = peak_bytes(cluster.pid("broker-1"))
    print(f"{peak / MIB:.0f} MiB")
    # All answers together have 900 MB.
    assert peak < 350 * MIB


def test_calls_for_many_partitions_are_refused_while_others_hold_the_memory(tmp_path):
    def refusal(call):
        try:
            call()
        except grpc.RpcError as error:
            return error

    with Cluster(tmp_path, environment={"NEWSWIRE_LIMITS_CALL_BYTES": "8MiB"}) as cluster:
        fill(cluster, 100, 1, 10)
        stub, two = cluster.broker(), [{"topic": "t", "partition": n} for n in range(2)]
        calls = (
            lambda: stub.Fetch(fetch(2), timeout=20),
            lambda: list(stub.Consume(consume(until_end=True), timeout=20)),
            lambda: stub.ListOffsets(broker.ListOffsetsRequest(partitions=two), timeout=20),
            lambda: stub.DeleteRecords(broker.DeleteRecordsRequest(partitions=two), timeout=20),
            lambda: stub.DescribeLogs(broker.DescribeLogsRequest(), timeout=20),
        )
        for method, message in (("Consume", consume()), ("Fetch", fetch(100, min_bytes=MIB, max_wait={"seconds": 60}))):
            with Peer(cluster) as peer:
                peer.call_without_reading(f"Broker/{method}", message, 100)
                # The end of the first call that was too many.
                peer.frames_until(lambda frame: frame[0] == 1 and frame[1] & 1)
                for error in map(refusal, calls):
                    assert stubs.reason(error) == "RESOURCE_EXHAUSTED" and "limits.call-bytes" in error.details()
                assert stub.Fetch(fetch(1), timeout=20).batches
                # The group coordinator asks the broker for the partitions' ends.
                reset = cluster.run("groups", "reset-offsets", "g", "--topic", "t", "--to", "latest")
                assert reset.returncode == 0, reset.stderr
            until("calls are admitted again", lambda: not any(map(refusal, calls)))


def test_batches_that_rot_while_they_wait_are_not_delivered(tmp_path):
    count, size = 100, 1_000_000
    with Cluster(tmp_path, "--brokers", "2", environment={"NEWSWIRE_LOOPS": "1"}) as cluster, Peer(cluster) as peer:
        topic = fill(cluster, 1, count, size, on=(1, 2))
        # These take all of the leader's buffers, so that the others' batches wait in the file.
        peer.call_without_reading("Broker/Fetch", broker.FetchRequest(partitions=[{"topic": "t"}], form=BATCHES), 50)
        peer.await_headers(50)
        channels = [cluster.connect(("grpc.http2.bdp_probe", 0), number=number) for number in (1, 2)]
        direct, relayed = (stubs.broker_grpc.BrokerStub(each).Consume(consume(until_end=True), timeout=90) for each in channels)
        swift = cluster.begin("consume", "t", "--from", "beginning", "--until-end")
        assert os.read(swift.stdout.fileno(), 1) == b"a"
        time.sleep(1)

        (file,) = cluster.data.glob(f"broker-1/**/{topic}-0/*.log")
        with open(file, "r+b") as log:
            for number in range(1, count + 1):
                os.pwrite(log.fileno(), b"c", file.stat().st_size // count * number - 2)

        def is_intact(answer):
            return answer.batches.endswith(b"a" * size + b"\0")

        with pytest.raises(grpc.RpcError) as broken:
            assert all(map(is_intact, direct))
        assert broken.value.code() == grpc.StatusCode.INTERNAL
        # Brokers and Swift clients ask again by themselves, and get the rest from the other replica.
        assert sum(map(is_intact, relayed)) == count
        rest, errors = swift.communicate(timeout=60)
        assert (swift.returncode, 1 + rest.count(b"a")) == (0, count * size), errors


def test_a_slow_relayed_consumer_goes_on_after_its_leader_was_found_damaged(tmp_path):
    """The leader's refusal waits behind answers in the other broker, until that is the only replica in sync."""
    count, size, damaged = 10, 200_000, 3
    with Cluster(tmp_path, "--brokers", "2") as cluster:
        topic = fill(cluster, 1, count, size, on=(1, 2))
        (file,) = cluster.data.glob(f"broker-1/**/{topic}-0/*.log")
        with open(file, "r+b") as log:
            os.pwrite(log.fileno(), b"c", file.stat().st_size // count * damaged + size // 2)
        channel = cluster.connect(("grpc.http2.bdp_probe", 0), number=2)
        answers = stubs.broker_grpc.BrokerStub(channel).Consume(consume(until_end=True), timeout=60)
        until("the failover", lambda: file.parent.with_suffix(".damaged").exists())
        assert sum(answer.batches.count(b"a" * size) for answer in answers) == count
