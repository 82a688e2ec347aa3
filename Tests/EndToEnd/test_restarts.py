"""Nodes that are killed or stopped and restarted, as a client sees it: nothing acknowledged is lost, and calls
continue."""

import os
import shutil
import signal
import threading
import time
import uuid

import grpc
import pytest

from Harness import stubs
from Harness.cluster import Cluster, hanging, until
from Harness.stubs import broker, coordinator, groups, metadata, types
from Interop import protos


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """A separate cluster with few topics, and with sessions that outlast a restart."""
    with Cluster(tmp_path_factory.mktemp("restarts")) as running:
        yield running


def again(call, request):
    """Repeats a call until the node is back, as a client does after a lost connection."""

    def answer():
        try:
            return call(request, timeout=20, wait_for_ready=True)
        except grpc.RpcError as error:
            assert error.code() == grpc.StatusCode.UNAVAILABLE, error
            return None

    return until("an answer", answer)


def produce(cluster, topic, value):
    request = broker.ProduceRequest(topic=topic, partition=0, records=[types.Record(value=value)])
    return again(cluster.broker().Produce, request).partitions[0]


def read(cluster, topic):
    where = broker.ConsumePartition(topic=topic, partition=0)
    request = broker.ConsumeRequest(partitions=[where], until_end=True)
    answers = again(lambda *rest, **options: list(cluster.broker().Consume(*rest, **options)), request)
    return [record.value for answer in answers for record in answer.records]


def beat(cluster, group, topic, member, epoch, owned=()):
    request = groups.HeartbeatRequest(
        group=group,
        member_id=member,
        member_epoch=epoch,
        topics=[topic],
        owned=[types.TopicPartitions(topic=topic, partitions=owned)],
    )
    return again(cluster.groups().Heartbeat, request)


def committed(cluster, group):
    answer = again(cluster.groups().FetchOffsets, groups.FetchOffsetsRequest(group=group))
    return {(o.topic, o.partition): (o.offset, o.metadata) for o in answer.offsets}


@pytest.fixture(autouse=True)
def whole(cluster):
    """Waits until every node is active before the next test."""
    yield
    until("the whole cluster at work", cluster.is_serving)


@pytest.fixture
def group(cluster, name):
    """A group whose only member has committed; returns its topic, member and epoch."""
    cluster.create_topic(name, partitions=3)
    member = str(uuid.uuid4())
    epoch = 0

    def has_all():
        nonlocal epoch
        answer = beat(cluster, name, name, member, epoch)
        epoch = answer.member_epoch
        return [list(t.partitions) for t in answer.assignment] == [[0, 1, 2]]

    until("all partitions", has_all)
    offsets = [groups.OffsetToCommit(topic=name, partition=p, offset=7 + p, metadata=f"at {p}") for p in range(3)]
    request = groups.CommitOffsetsRequest(
        group=name, member_id=member, member_epoch=epoch, offsets=offsets
    )
    assert not any(r.HasField("error") for r in cluster.groups().CommitOffsets(request, timeout=20).offsets)
    return name, member, epoch


COMMITTED = {p: (7 + p, f"at {p}") for p in range(3)}


@pytest.mark.parametrize("node", ["group-coordinator-1", "broker-1"])
@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGTERM], ids=["killed", "stopped"])
def test_a_group_is_as_it_was_after_a_restart(cluster, group, node, how):
    """The group coordinator reloads its shards; the broker stores their records."""
    name, member, epoch = group
    cluster.restart(node, how)
    assert committed(cluster, name) == {(name, p): place for p, place in COMMITTED.items()}
    answer = beat(cluster, name, name, member, epoch, owned=[0, 1, 2])
    assert answer.member_epoch == epoch, "the member goes on as if nothing had been"
    assert [list(t.partitions) for t in answer.assignment] == [[0, 1, 2]]
    request = groups.ListGroupsRequest(prefix=name)
    listed = again(cluster.groups().ListGroups, request).groups
    assert [(g.group, g.state, g.member_count) for g in listed] == [(name, groups.GROUP_STATE_STABLE, 1)]


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGTERM], ids=["killed", "stopped"])
def test_a_broker_that_comes_back_has_all_that_it_acknowledged(cluster, topic, how):
    values = [b"%d" % n for n in range(50)]
    for value in values:
        produce(cluster, topic, value)
    where = broker.ConsumePartition(topic=topic, partition=0, end=True)
    live = cluster.broker().Consume(broker.ConsumeRequest(partitions=[where]), timeout=30)
    assert next(live).caught_up
    cluster.restart("broker-1", how)
    with pytest.raises(grpc.RpcError) as caught:
        list(live)
    assert caught.value.code() == grpc.StatusCode.UNAVAILABLE, "a reader is told to begin again"
    assert read(cluster, topic) == values
    place = produce(cluster, topic, b"after")
    assert place.base_offset == 50 and place.leader_epoch > 0
    assert read(cluster, topic) == [*values, b"after"]


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGTERM], ids=["killed", "stopped"])
def test_records_flow_while_the_coordinator_is_away_and_its_topics_are_there_again(cluster, topic, name, how):
    request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic=topic)])
    before = cluster.metadata().DescribeTopics(request, timeout=20).topics[0]
    flowing, done = [], threading.Event()

    def write():
        while not done.is_set():
            flowing.append(produce(cluster, topic, b"v").base_offset)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        # Its restart is too quick to show much.
        with hanging(cluster.pid("coordinator-1")):
            until("records flow", lambda count=len(flowing): len(flowing) > count + 10)
        cluster.restart("coordinator-1", how)
        after = again(cluster.metadata().DescribeTopics, request).topics[0]
    finally:
        done.set()
        writer.join(30)
    assert flowing == list(range(len(flowing))) and flowing
    assert (after.topic_id, len(after.partitions)) == (before.topic_id, 1)
    new = coordinator.NewTopic(name=name + "-new")
    made = again(cluster.coordinator().CreateTopics, coordinator.CreateTopicsRequest(topics=[new]))
    assert not made.topics[0].HasField("error")
    assert produce(cluster, new.name, b"v").base_offset == 0


def test_a_node_that_has_reached_no_coordinator_sends_its_watchers_away(cluster):
    def is_sent_away():
        # grpcio hardly gets on with a handshake while its calls fail at once.
        watch = cluster.metadata("group-coordinator").WatchTopics
        with pytest.raises(grpc.RpcError) as caught:
            next(watch(metadata.WatchTopicsRequest(), timeout=5, wait_for_ready=True))
        return stubs.reason(caught.value) == "COORDINATOR_NOT_AVAILABLE"

    with hanging(cluster.pid("coordinator-1")):
        cluster.restart("group-coordinator-1")
        until("a refusal", is_sent_away)


def test_whoever_watches_hears_that_a_node_stops(cluster):
    health = protos.health_grpc.HealthStub(cluster.channel("broker"))
    watch = health.Watch(protos.health.HealthCheckRequest(service="newswire.v1.Broker"), timeout=30)
    assert next(watch).status == protos.health.HealthCheckResponse.SERVING
    topics = cluster.metadata("broker").WatchTopics(metadata.WatchTopicsRequest(), timeout=30)
    while not next(topics).complete:
        pass
    cluster.restart("broker-1", signal.SIGTERM)
    assert next(watch).status == protos.health.HealthCheckResponse.NOT_SERVING
    with pytest.raises(grpc.RpcError) as caught:
        list(topics)
    assert caught.value.code() == grpc.StatusCode.UNAVAILABLE

    request = protos.health.HealthCheckRequest(service="newswire.v1.Broker")
    until("the broker to serve again", lambda: again(health.Check, request).status == 1)


@pytest.mark.parametrize("role", ["broker", "group-coordinator"])
def test_whoever_watches_hears_that_a_node_is_out_of_touch_and_back(cluster, role):
    request = metadata.WatchTopicsRequest()
    topics = cluster.metadata(role).WatchTopics(request, timeout=30, wait_for_ready=True)
    next(answer for answer in topics if answer.complete and not answer.out_of_touch)
    coordinator_pid = cluster.pid("coordinator-1")
    with hanging(coordinator_pid):
        assert next(answer for answer in topics if answer.out_of_touch).complete
        assert next(cluster.metadata(role).WatchTopics(request, timeout=5)).out_of_touch
    assert next(answer for answer in topics if not answer.out_of_touch).complete
    topics.cancel()


def test_an_older_back_up_of_the_metadata_deletes_nothing(tmp_path):
    """Replicas that a restored coordinator does not know are set aside, and return with the newer metadata."""
    folder, back_up, newest = (tmp_path / "cluster/coordinator-1" / name for name in ("data", "back-up", "newest"))

    def replace(old, new):
        """Replaces the coordinator's folder while it is down, and waits until all nodes have restarted."""
        before = {node: cluster.pid(node) for node in ("coordinator-1", "broker-1", "group-coordinator-1")}
        os.kill(before["coordinator-1"], signal.SIGKILL)
        folder.rename(old)
        new.rename(folder)
        for node, pid in before.items():
            until(f"another process of {node}", lambda node=node, pid=pid: cluster.pid(node) not in (None, pid))

    def exists(topic):
        request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic=topic)])
        return not again(cluster.metadata().DescribeTopics, request).topics[0].HasField("error")

    with Cluster(tmp_path / "cluster") as cluster:
        cluster.create_topic("old")
    shutil.copytree(folder, back_up)
    with cluster:
        cluster.create_topic("new")
        produce(cluster, "new", b"acknowledged")
        replace(newest, back_up)
        until("the old metadata", lambda: not exists("new"))
        produce(cluster, "old", b"goes on")
        assert list((tmp_path / "cluster/broker-1/data").glob("*.unknown"))
        replace(tmp_path / "unused", newest)
        until("the new metadata", lambda: exists("new"))
        assert read(cluster, "new") == [b"acknowledged"]


def test_an_older_copy_of_a_brokers_disk_does_not_lead(tmp_path):
    """The last in-sync broker comes back with an older copy of its disk; the others have everything acknowledged
    since."""
    disk, older = tmp_path / "cluster/broker-1/data", tmp_path / "older"

    def state():
        request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic="news")])
        return again(cluster.metadata().DescribeTopics, request).topics[0].partitions[0]

    def quieten(*numbers, how=signal.SIGSTOP):
        for number in numbers:
            os.kill(until("its process", lambda number=number: cluster.pid(f"broker-{number}")), how)

    with Cluster(tmp_path / "cluster", "--brokers", "3") as cluster:
        until("three brokers", lambda: len(again(cluster.metadata().DescribeCluster, every()).nodes) == 5)
        cluster.create_topic("news", replication_factor=3)
        until("three in sync", lambda: len(state().in_sync_replicas) == 3)
    shutil.copytree(disk, older)
    with cluster:
        until("three in sync", lambda: len(state().in_sync_replicas) == 3)
        offsets = [produce(cluster, "news", b"%d" % n).base_offset for n in range(20)]
        quieten(2, 3)
        until("one in sync", lambda: list(state().in_sync_replicas) == [1])
        cluster.kill_all()
    shutil.rmtree(disk)
    older.rename(disk)
    cluster.channels.clear()
    with cluster:
        until("three in sync", lambda: len(state().in_sync_replicas) == 3, 60)
        assert read(cluster, "news") == [b"%d" % n for n in range(len(offsets))]


def every():
    return metadata.DescribeClusterRequest()


def test_a_group_coordinator_that_knows_no_metadata_yet_does_not_deny_that_there_are_groups(tmp_path):
    def refusal(cluster):
        with pytest.raises(grpc.RpcError) as caught:
            cluster.groups().ListGroups(groups.ListGroupsRequest(), timeout=2, wait_for_ready=True)
        return caught.value.details()

    with Cluster(tmp_path) as own:
        with hanging(own.pid("coordinator-1")):
            own.restart("group-coordinator-1")
            until("its refusal", lambda: "has not heard from a coordinator" in refusal(own))


def test_producers_that_begin_together_share_one_block_of_ids(cluster, topic):
    def ids_after_a_restart(count):
        cluster.restart("broker-1")
        # Once it takes a write, it is registered.
        produce(cluster, topic, b"v")
        calls = [cluster.broker().AllocateProducer.future(broker.AllocateProducerRequest(), timeout=20) for _ in range(count)]
        return [call.result().producer_id for call in calls]

    together = ids_after_a_restart(200)
    assert 0 < ids_after_a_restart(1)[0] - max(together) <= 1000


def test_callers_that_have_given_up_on_a_producer_id_take_no_place_from_others(cluster, topic):
    def ask(timeout):
        return cluster.broker().AllocateProducer.future(broker.AllocateProducerRequest(), timeout=timeout)

    cluster.restart("broker-1")
    produce(cluster, topic, b"v")
    with hanging(cluster.pid("coordinator-1")):
        for _ in range(10):
            codes = {call.code() for call in [ask(0.2) for _ in range(500)]}
            # On a slow machine, the broker's own call to the coordinator times out meanwhile.
            assert codes <= {grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.UNAVAILABLE}
        patient = ask(20)
    if patient.code() == grpc.StatusCode.UNAVAILABLE:
        patient = ask(20)
    assert patient.result().producer_id > 0


def test_a_restart_during_a_topics_deletion_keeps_nothing_of_it(tmp_path):
    folder = tmp_path / "cluster/broker-1/data"
    with Cluster(tmp_path / "cluster") as cluster:
        name = str(uuid.UUID(bytes=cluster.create_topic("doomed", 2000).topic_id))
        until("all logs", lambda: len(list(folder.glob(f"{name}-*/manifest"))) == 2000, 60)
        assert cluster.run("topics", "delete", "doomed").returncode == 0
        until("all to be marked", lambda: not list(folder.glob(f"{name}-*[0-9]")))
        assert list(folder.glob(f"{name}-*.deleted")), "they were deleted too fast for this test"
        cluster.restart("broker-1")
        until("the rest to go", lambda: not list(folder.glob(f"{name}-*")))


def test_writes_that_were_given_up_do_not_wait_for_a_leader(tmp_path):
    def leader():
        request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic="away")])
        return cluster.metadata("broker").DescribeTopics(request, timeout=20).topics[0].partitions[0].leader_id

    with Cluster(tmp_path / "cluster", "--brokers", "2") as cluster:
        cluster.create_topic("away", on=[2])
        with hanging(cluster.pid("broker-2")):
            until("no leader", lambda: leader() != 2)
            request = broker.ProduceRequest(topic="away", partition=0, records=[types.Record(value=b"given up")])
            calls = [cluster.broker().Produce.future(request), cluster.broker().ProduceStream(iter([request]))]
            time.sleep(1)
            assert all([call.cancel() for call in calls])
            time.sleep(1)
        until("the leader", lambda: leader() == 2)
        time.sleep(0.5)
        produce(cluster, "away", b"wanted")
        assert read(cluster, "away") == [b"wanted"]
