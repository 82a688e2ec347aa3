"""Large requests that a node has to keep while their calls wait. They must neither exhaust its memory nor starve writes."""

import contextlib
import itertools
import time

import grpc
import pytest

from Harness.admin import partitions
from Harness.cluster import Cluster, hanging, peak_bytes, until
from Harness.stubs import broker, coordinator, groups, metadata, reason, types

MIB = 1 << 20
HUGE = "x" * 4_000_000
LARGE_HEADERS = [("x-padding", "x" * 15_000)]


@pytest.fixture
def cluster(tmp_path, request):
    """Its limits are an eighth of the usual ones."""
    environment = {"NEWSWIRE_LIMITS_RECEIVED_BYTES": "16MiB", "NEWSWIRE_LOOPS": "1"} | getattr(request, "param", {})
    with Cluster(tmp_path, "--brokers", "2", environment=environment) as running:
        running.create_topic("here", on=[1])
        running.create_topic("there", 1000, on=[2])
        yield running


@contextlib.contextmanager
def stays_small(cluster, node):
    """Fifty of the huge requests would take twice as much."""
    before = peak_bytes(cluster.pid(node))
    yield
    assert peak_bytes(cluster.pid(node)) - before < 100 * MIB


def begin_fifty(method, request):
    """Begins calls one after the other, so that the receive budget has room for each."""
    calls = []
    for _ in range(50):
        calls.append(method.future(request() if callable(request) else request, timeout=60))
        time.sleep(0.05)
    return calls


@pytest.mark.parametrize("method", ["ListOffsets", "Fetch"])
def test_a_huge_name_next_to_a_partition_whose_leader_hangs(cluster, method):
    request = getattr(broker, f"{method}Request")(partitions=[{"topic": "there"}, {"topic": HUGE}])
    with hanging(cluster.pid("broker-2")), stays_small(cluster, "broker-1"):
        for call in begin_fifty(getattr(cluster.broker(), method), request):
            call.cancel()


def test_heartbeats_that_wait_with_a_huge_name(cluster):
    def heartbeat(number):
        joined = cluster.groups().Heartbeat(groups.HeartbeatRequest(group=f"g{number}", member_id="m", topics=["here"]), timeout=60)
        owned = [*joined.assignment, types.TopicPartitions(topic=HUGE)]
        return groups.HeartbeatRequest(group=f"g{number}", member_id="m", member_epoch=joined.member_epoch, owned=owned, wait={"seconds": 5})

    requests = iter([heartbeat(number) for number in range(50)])
    with stays_small(cluster, "group-coordinator-1"):
        errors = [call.exception() for call in begin_fifty(cluster.groups().Heartbeat, lambda: next(requests))]
    assert {error and reason(error) for error in errors} == {None, "RESOURCE_EXHAUSTED"}
    # Their memory counts no longer.
    cluster.groups().Heartbeat(heartbeat(50), timeout=60)


def test_huge_names_that_wait_in_a_stream(cluster):
    def requests():
        yield from [broker.ProduceRequest(topic="there", records=[{"key": b"%d" % n} for n in range(3000)])] * 5
        yield from [broker.ProduceRequest(topic=HUGE)] * 50

    with hanging(cluster.pid("broker-2")), stays_small(cluster, "broker-1"), contextlib.suppress(grpc.RpcError):
        list(cluster.broker().ProduceStream(requests(), timeout=3))


def test_headers_are_not_forwarded(cluster):
    """Each of a call's thousands of parts would keep a copy. And next to the broker's own, the largest would not fit."""

    def works(number, size):
        request = broker.DeleteRecordsRequest(partitions=[{"topic": "there", "before_offset": 0}])
        call = cluster.broker(number).DeleteRecords.future(request, metadata=[("x-padding", "x" * size)], timeout=10)
        return not call.exception() and not call.result().partitions[0].error.reason

    until("the leader's first answer", lambda: works(2, 1))
    assert works(1, next(size for size in range(16 << 10, 0, -50) if works(2, size)))


@contextlib.contextmanager
def without_leader(cluster):
    """Leaves the topic "there" without one."""
    with hanging(cluster.pid("broker-2")):
        until("the loss of the leader", lambda: not partitions(cluster, "there")[0].HasField("leader_id"), 60)
        yield


def test_writes_that_outlast_their_calls_are_limited(cluster):
    def write(topic="there", **fields):
        return broker.ProduceRequest(topic=topic, partition=0, records=[{"value": b"x"}], **fields)

    node, refusals = cluster.broker(), set()
    with without_leader(cluster), stays_small(cluster, "broker-1"):
        for _ in range(40):
            # The answer to the last request shows that the broker has taken the others.
            requests = [write(acks="ACKS_NONE", unordered=True)] * 400 + [write("here", unordered=True)]
            stream = node.ProduceStream(iter(requests), metadata=LARGE_HEADERS, timeout=60)
            refusals |= {answer.error.reason for answer in itertools.takewhile(lambda answer: answer.topic != "here", stream)}
            stream.cancel()
        assert refusals == {"LEADER_NOT_AVAILABLE"}
    until("a write to the leader", lambda: not node.Produce.future(write(), timeout=30).exception(), 60)


def test_changes_that_wait_for_a_broker_share_their_metadata(cluster):
    def creation(*names):
        assignments = [{"partition": 0, "replicas": [2]}]
        return coordinator.CreateTopicsRequest(topics=[{"name": name, "assignments": assignments} for name in names])

    create, names = cluster.coordinator().CreateTopics, (f"t{number}" for number in itertools.count())
    for _ in range(8):
        assert not any(topic.error.reason for topic in create(creation(*itertools.islice(names, 1000)), timeout=60).topics)
    with hanging(cluster.pid("broker-2")), stays_small(cluster, "coordinator-1"):
        calls = []
        for name in itertools.islice(names, 400):
            calls.append(create.future(creation(name), timeout=60))
            time.sleep(0.01)
        assert not any(call.exception() for call in calls)


# The loss of its leader would make the shard drop what has piled up.
@pytest.mark.parametrize("cluster", [{"NEWSWIRE_BROKERS_LEASE": "60s"}], ids=["long lease"], indirect=True)
@pytest.mark.parametrize("method", ["Heartbeat", "CommitOffsets"])
def test_cancelled_calls_do_not_pile_up_before_a_shard_that_cannot_write(cluster, method):
    """Either request has about a third of a megabyte."""
    offsets = [{"topic": "there", "partition": number, "metadata": "x" * 4000} for number in range(80)]
    request = {
        "Heartbeat": groups.HeartbeatRequest(group="g", member_id="m", topics=[f"{number:0249}" for number in range(1000)]),
        "CommitOffsets": groups.CommitOffsetsRequest(group="g", offsets=offsets),
    }[method]
    call = getattr(cluster.groups(), method)
    call(request, timeout=60)
    with hanging(cluster.pid("broker-1")), hanging(cluster.pid("broker-2")), stays_small(cluster, "group-coordinator-1"):
        waves = ([call.future(request, timeout=0.5) for _ in range(20)] for _ in range(20))
        assert any("is behind" in each.exception().details() for wave in waves for each in wave)
    until("a write to the shard", lambda: not call.future(request, timeout=30).exception(), 90)


@pytest.mark.parametrize("topics", [[{"topic": HUGE}], [{"topic_id": b"id"}] * 10_000], ids=["huge", "many"])
def test_watches_are_limited_and_leave_room_for_others(cluster, topics):
    node, watches = cluster.metadata("broker"), []
    with pytest.raises(grpc.RpcError) as refused:
        for _ in range(50):
            watches.append(node.WatchTopics(metadata.WatchTopicsRequest(topics=topics), timeout=60))
            while not next(watches[-1]).complete:
                pass
    assert reason(refused.value) == "RESOURCE_EXHAUSTED" and len(watches) > 1
    assert next(node.WatchTopics(metadata.WatchTopicsRequest(topics=[{"topic": "here"}]), timeout=10)).complete
    assert len(node.DescribeTopics(metadata.DescribeTopicsRequest(topics=[{"topic": "here"}] * 1000), timeout=10).topics) == 1000
    cluster.broker().Produce(broker.ProduceRequest(topic="here", records=[{"value": bytes(900_000)}]), timeout=30)
