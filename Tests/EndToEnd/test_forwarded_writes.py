"""Writes for many partitions share a call to their leader, and each still has an outcome of its own."""

import contextlib
import itertools
import os
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from google.rpc import error_details_pb2, status_pb2

from EndToEnd.replicating import FakeBroker, channel, module, node_identity
from Harness import kafka, stubs
from Harness.admin import active, command, partitions
from Harness.cluster import Cluster, hanging, resident_bytes, until
from Harness.stubs import broker, types
from Torture.ailing import AilingDisk

forwarding = module("forwarding_pb2")
forwarding_grpc = module("forwarding_pb2_grpc")

FAKE = 9
BATCH = kafka.encode([kafka.Record(b"a record")])


class FakeLeader(FakeBroker, forwarding_grpc.ForwardingServicer, stubs.broker_grpc.BrokerServicer):
    """Answers `Forward` as its `script` says, takes every `Produce`, and keeps the requests of both."""

    def __init__(self, cluster):
        super().__init__(cluster, FAKE)
        forwarding_grpc.add_ForwardingServicer_to_server(self, self.server)
        stubs.broker_grpc.add_BrokerServicer_to_server(self, self.server)
        self.expect(everything)

    def expect(self, script):
        self.script, self.together, self.alone = script, [], []

    def Forward(self, request, context):
        self.together.append((request, dict(context.invocation_metadata())))
        return self.script(request, context)

    def Produce(self, request, context):
        self.alone.append(request.partition)
        return broker.ProduceResponse(partitions=[written(request.partition)])


def written(partition):
    return broker.ProducedPartition(partition=partition, base_offset=100 + partition)


def answer(request, *indexes):
    return forwarding.ForwardResponse(indexes=indexes, outcomes=[written(request.partitions[n]) for n in indexes])


def everything(request, _):
    yield answer(request, *reversed(range(len(request.partitions))))


def keyed(topic, count=100, **fields):
    return broker.ProduceRequest(topic=topic, records=[types.Record(key=b"%d" % n) for n in range(count)], **fields)


def outcomes(parts):
    return [part.error.reason or part.base_offset for part in parts]


def take_over_first_partition(cluster, topic, former):
    command(cluster, "partitions", "reassign", f"{topic}:0=1,{former}")
    command(cluster, "partitions", "elect", topic)
    until("a new leader", lambda: partitions(cluster, topic)[0].leader_id == 1)


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("forwarded"), "--brokers", "1") as cluster, FakeLeader(cluster) as leader:
        cluster.create_topic("far", 3, on=[FAKE])
        yield cluster, leader


def test_a_leader_gets_one_call_for_up_to_1024_partitions(pair, name):
    cluster, leader = pair
    cluster.create_topic(name, 1100, on=[FAKE])
    leader.expect(everything)
    parts = cluster.broker().Produce(keyed(name, 20_000), timeout=30).partitions
    assert outcomes(parts) == list(range(100, 1200))
    assert sorted(len(request.partitions) for request, _ in leader.together) == [76, 1024]


def test_a_write_that_the_leader_holds_leaves_no_doubt_about_the_others(pair):
    def holding(request, context):
        yield answer(request, 0, 2)
        until("the call is given up", lambda: not context.is_active())

    cluster, leader = pair
    leader.expect(holding)
    parts = cluster.broker().Produce(keyed("far", timeout=dict(seconds=1)), timeout=30).partitions
    assert (outcomes(parts), leader.alone) == ([100, "OUTCOME_UNKNOWN", 102], [])


def test_only_a_write_that_was_turned_back_is_sent_again(pair):
    def turning_back(request, _):
        refusals = [dict(error=dict(reason=reason)) for reason in ("NOT_LEADER", "MESSAGE_TOO_LARGE")]
        yield forwarding.ForwardResponse(indexes=[1, 2], outcomes=refusals)
        yield answer(request, 0)

    cluster, leader = pair
    leader.expect(turning_back)
    parts = cluster.broker().Produce(keyed("far"), timeout=30).partitions
    assert (outcomes(parts), leader.alone) == ([100, 101, "MESSAGE_TOO_LARGE"], [1])


def test_a_partition_that_moves_does_not_take_the_others_of_its_call_with_it(pair, name):
    def waiting(request, _):
        assert moved.wait(30)
        yield answer(request, 0, 1)

    cluster, leader = pair
    moved = threading.Event()
    cluster.create_topic(name, 2, on=[FAKE, 1])
    leader.expect(waiting)
    call = cluster.broker().Produce.future(keyed(name), timeout=30)
    until("the call", lambda: leader.together)
    take_over_first_partition(cluster, name, FAKE)
    time.sleep(2)
    moved.set()
    assert outcomes(call.result().partitions) == ["OUTCOME_UNKNOWN", 101]


def test_a_write_that_still_waits_for_a_connection_follows_its_partition_without_doubt(pair, name):
    cluster, _ = pair
    mute = FakeBroker(cluster, FAKE + 1)
    with socket.create_server(("localhost", 0)) as listener:
        mute.port = listener.getsockname()[1]
        with mute:
            cluster.create_topic(name, 2, on=[mute.number, 1])
            request = keyed(name, acks=broker.ACKS_LEADER, timeout=dict(seconds=4))
            call = cluster.broker().Produce.future(request, timeout=30)
            take_over_first_partition(cluster, name, mute.number)
            assert outcomes(call.result().partitions)[0] == 0


@pytest.mark.parametrize("then", ["ends", "breaks off", 3, -1])
def test_writes_without_a_proper_answer_are_in_doubt_and_not_sent_again(pair, then):
    def failing(request, context):
        yield answer(request, 0)
        if then == "breaks off":
            context.abort(grpc.StatusCode.UNAVAILABLE, "gone")
        elif then != "ends":
            yield forwarding.ForwardResponse(indexes=[then, 1], outcomes=[written(0), written(1)])

    cluster, leader = pair
    leader.expect(failing)
    parts = cluster.broker().Produce(keyed("far"), timeout=30).partitions
    assert (outcomes(parts), leader.alone) == ([100, "OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN"], [])


@pytest.mark.parametrize("reason", ["UNSUPPORTED", "RESOURCE_EXHAUSTED"], ids=["older", "busy"])
def test_a_leader_that_refuses_the_call_gets_each_write_alone(pair, reason):
    def refusing(_, context):
        status = status_pb2.Status()
        status.details.add().Pack(error_details_pb2.ErrorInfo(reason=reason, domain="newswire"))
        context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
        context.abort(grpc.StatusCode.UNIMPLEMENTED, "no")

    cluster, leader = pair
    leader.expect(refusing)
    parts = cluster.broker().Produce(keyed("far"), timeout=30).partitions
    assert (outcomes(parts), sorted(leader.alone)) == ([100, 101, 102], [0, 1, 2])


def test_calls_reach_the_leader_without_their_metadata(pair):
    cluster, leader = pair
    leader.expect(everything)
    stub = cluster.broker()
    stub.Produce(keyed("far"), timeout=30)
    leader.expect(everything)
    requests = [broker.ProduceRequest(topic="far", partition=n, batches=BATCH) for n in range(3)]
    with hanging(cluster.pid("broker-1")):
        calls = [stub.Produce.future(each, timeout=30, metadata=[("tag", tag)]) for each, tag in zip(requests, "aab")]
        time.sleep(0.5)
    assert [outcomes(call.result().partitions) for call in calls] == [[100], [101], [102]]
    assert leader.together and not any("tag" in headers for _, headers in leader.together)


@pytest.fixture
def forward(pair, name):
    """Calls the real broker as another one would, for a topic of two partitions."""
    cluster, _ = pair
    topic_id = cluster.create_topic(name, 2, on=[1]).topic_id
    cluster.broker().Produce(keyed(name, 1, partition=0), timeout=30)
    cluster.broker().Produce(keyed(name, 1, partition=1), timeout=30)
    with channel(cluster, node_identity(cluster, "broker", FAKE)) as connection:
        stub = forwarding_grpc.ForwardingStub(connection)
        yield lambda **fields: list(stub.Forward(forwarding.ForwardRequest(topic_id=topic_id, **fields), timeout=30))


def test_a_bad_write_fails_alone_at_the_leader(forward):
    writes = [(0, BATCH), (1, BATCH[:-1] + b"?"), (2, BATCH), (1, b""), (0, BATCH)]
    responses = forward(
        partitions=[partition for partition, _ in writes], batches_bytes=[len(batch) for _, batch in writes],
        batches=b"".join(batch for _, batch in writes),
    )  # fmt: skip
    told = {index: outcome for each in responses for index, outcome in zip(each.indexes, outcomes(each.outcomes))}
    assert told == {0: 1, 1: "CORRUPT_RECORD_BATCH", 2: "PARTITION_OUT_OF_RANGE", 3: "INVALID_REQUEST", 4: 2}


def test_a_request_whose_sizes_do_not_add_up_is_refused_whole(forward):
    size = len(BATCH)
    wrong = [([], []), ([0, 1], [size]), ([0], [size - 1]), ([0, 1], [size + 1, -1]), ([0] * 1025, [size] + [0] * 1024)]
    for numbers, sizes in wrong:
        with pytest.raises(grpc.RpcError) as caught:
            forward(partitions=numbers, batches_bytes=sizes, batches=BATCH if numbers else b"")
        assert stubs.wrong_fields(caught.value) == ["batches_bytes"]
    assert outcomes(forward(partitions=[0], batches_bytes=[size], batches=BATCH)[0].outcomes) == [1]


def test_forwarded_writes_count_towards_the_budget_although_a_node_sends_them(tmp_path):
    disk = AilingDisk(tmp_path / "broker-1")
    batch = kafka.encode([kafka.Record(bytes(1_000_000))])
    environment = {"NEWSWIRE_LIMITS_RECEIVED_BYTES": "16MiB", **disk.environment}
    with Cluster(tmp_path, "--brokers", "1", environment=environment) as cluster:
        topic_id = cluster.create_topic("t").topic_id
        cluster.broker().Produce(keyed("t"), timeout=30)
        request = forwarding.ForwardRequest(topic_id=topic_id, partitions=[0], batches_bytes=[len(batch)], batches=batch)
        with channel(cluster, node_identity(cluster, "broker", FAKE)) as connection:
            disk.stall(2)
            calls = [forwarding_grpc.ForwardingStub(connection).Forward(request, timeout=30) for _ in range(30)]
            with ThreadPoolExecutor(len(calls)) as pool:
                errors = [each.exception() for each in [pool.submit(list, call) for call in calls]]
    assert {error and stubs.reason(error) for error in errors} == {None, "RESOURCE_EXHAUSTED"}


@contextlib.contextmanager
def waiting_for_leaders(folder, count):
    """Yields a cluster whose topic has `count` partitions and no leader, and a call that has a write for most of them."""

    def arrived():
        return cluster.metric("newswire_broker_produce_requests_total")

    with Cluster(folder, "--brokers", "2", "--no-restart") as cluster:
        # Its writes are counted too, and would be taken for the call's arrival.
        os.kill(cluster.pid("group-coordinator-1"), signal.SIGKILL)
        until("two brokers", lambda: len(active(cluster)) == 2)
        cluster.create_topic("t", count, on=[2])
        os.kill(cluster.pid("broker-2"), signal.SIGKILL)
        until("no leader", lambda: not partitions(cluster, "t")[0].HasField("leader_id"))
        before = arrived()
        call = cluster.broker(1).Produce.future(keyed("t", count * 5), timeout=60)
        until("its arrival", lambda: arrived() > before)
        yield cluster, call


def test_a_write_that_waits_for_a_leader_does_not_keep_its_broker_from_stopping(tmp_path):
    with waiting_for_leaders(tmp_path, 1) as (cluster, call):
        os.kill(cluster.pid("broker-1"), signal.SIGTERM)
        assert stubs.reason(call.exception(timeout=12)) == "LEADER_NOT_AVAILABLE"


def test_a_write_that_may_not_be_forwarded_is_refused_while_others_wait_in_line(tmp_path):
    with waiting_for_leaders(tmp_path, 3000) as (cluster, _):
        time.sleep(1)
        call = cluster.broker(1).Produce.future(keyed("t", 1), timeout=10, metadata=[("newswire-forward", "never")])
        assert stubs.reason(call.exception()) == "LEADER_NOT_AVAILABLE"


def test_writes_that_expire_in_line_give_their_memory_back(tmp_path):
    request = broker.ProduceRequest(topic="t", partition=0, records=[types.Record(value=bytes(10**6))], timeout={"nanos": 10**7})
    with waiting_for_leaders(tmp_path, 3000) as (cluster, _):
        for _ in range(12):
            calls = [cluster.broker(1).Produce.future(request, timeout=60) for _ in range(25)]
            assert all(call.exception() for call in calls)
        assert resident_bytes(cluster.pid("broker-1")) < 200e6


def test_a_stream_with_keys_is_written_once_and_in_order_while_leaders_move_hang_and_die(tmp_path):
    def requests():
        for first in itertools.takewhile(lambda _: not done.wait(0.005), itertools.count(step=50)):
            records = [types.Record(key=b"%d" % n, value=b"%d" % n) for n in range(first, first + 50)]
            yield broker.ProduceRequest(topic="t", correlation_id=first, records=records)

    def leaders():
        return {each.leader_id for each in partitions(cluster, "t")}

    done = threading.Event()
    with Cluster(tmp_path, "--brokers", "3") as cluster, ThreadPoolExecutor() as pool:
        until("three brokers", lambda: len(active(cluster)) == 3)
        cluster.create_topic("t", 12, 3)
        writing = pool.submit(lambda: list(cluster.broker(1).ProduceStream(requests(), timeout=150)))
        try:
            for number, replicas in enumerate(itertools.permutations("123")):
                command(cluster, "partitions", "reassign", f"t:{number}={','.join(replicas)}")
                command(cluster, "partitions", "elect", "t")
            with hanging(cluster.pid("broker-3")):
                until("it leads nothing", lambda: 3 not in leaders())
                time.sleep(1.5)
            until("it is back", lambda: all(len(each.in_sync_replicas) == 3 for each in partitions(cluster, "t")))
            cluster.restart("broker-2", signal.SIGKILL)
        finally:
            done.set()
        parts = [(each.correlation_id, part) for each in writing.result() for part in each.partitions]
        reading = broker.ConsumeRequest(partitions=[dict(topic="t")], until_end=True)
        logs = {number: [] for number in range(12)}
        for each in cluster.broker(1).Consume(reading, timeout=60):
            logs[each.partition] += [int(record.value) for record in each.records]
    assert all(log == sorted(set(log)) for log in logs.values())
    acknowledged = [(first, part) for first, part in parts if not part.error.reason]
    for first, part in acknowledged:
        found = logs[part.partition][part.base_offset :][: part.record_count]
        assert found == [first + index for index in part.record_indexes]
    assert len(acknowledged) > 0.9 * len(parts) > 1000
