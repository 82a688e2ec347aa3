"""Several brokers: leadership moves immediately when a broker dies or stops, and partitions move where they are told
to."""

import json
import os
import signal
import threading
import time

import grpc
import pytest
from google.protobuf.duration_pb2 import Duration

from Harness import stubs
from Harness.admin import active, command, partitions, wait_until_settled
from Harness.cluster import Cluster, hanging, suspend, until
from Harness.records import produce_lines

BROKERS = 4

pytestmark = pytest.mark.timed


@pytest.fixture(scope="module")
def brokers(tmp_path_factory):
    """Four brokers that are restarted when they die. Automatic balancing is off."""
    settings = {"NEWSWIRE_BALANCE_ENABLED": "false"}
    folder = tmp_path_factory.mktemp("moving")
    with Cluster(folder, "--brokers", str(BROKERS), environment=settings) as running:
        until("all brokers at work", lambda: len(active(running)) == BROKERS)
        yield running


def create(cluster, name, *replicas):
    """Creates a topic with the given replicas for each partition."""
    assignments = [
        stubs.coordinator.ReplicaAssignment(partition=number, replicas=brokers)
        for number, brokers in enumerate(replicas)
    ]
    new = stubs.coordinator.NewTopic(name=name, assignments=assignments)
    request = stubs.coordinator.CreateTopicsRequest(topics=[new])
    created = cluster.coordinator().CreateTopics(request, timeout=20).topics[0]
    assert not created.HasField("error"), created.error
    return name


def consume(cluster, topic):
    return command(cluster, "consume", topic, "--from", "beginning", "--until-end").splitlines()


class Writer(threading.Thread):
    """Writes numbered records one at a time, and records how long each took."""

    def __init__(self, cluster, topic, port):
        super().__init__()
        self.topic = topic
        self.slowest = 0
        self.failures = []
        self.written = 0
        self.is_over = threading.Event()
        self.channel = grpc.secure_channel(f"localhost:{cluster.port_base + port}", cluster.credentials())
        self.broker = stubs.broker_grpc.BrokerStub(self.channel)

    def run(self):
        while not self.is_over.is_set():
            record = stubs.types.Record(value=str(self.written).encode())
            request = stubs.broker.ProduceRequest(topic=self.topic, partition=0, records=[record])
            begun = time.monotonic()
            try:
                self.broker.Produce(request, timeout=10)
                self.written += 1
            except grpc.RpcError as error:
                self.failures.append(error)
            self.slowest = max(self.slowest, time.monotonic() - begun)

    def __enter__(self):
        self.start()
        until("the first record", lambda: self.written > 20)
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.join()
        self.channel.close()


def test_a_killed_leader_is_noticed_at_once(brokers, name):
    create(brokers, name, [1, 2, 3])
    wait_until_settled(brokers, name, [[1, 2, 3]])
    os.kill(brokers.pid("broker-1"), signal.SIGKILL)
    begun = time.monotonic()
    until("another leader", lambda: partitions(brokers, name)[0].leader_id != 1)
    # Much sooner than its lease would have expired.
    assert time.monotonic() - begun < 2
    wait_until_settled(brokers, name, [[1, 2, 3]])


def test_a_stopped_leader_hands_over_before_it_goes(brokers, name):
    create(brokers, name, [2, 1, 3])
    wait_until_settled(brokers, name, [[2, 1, 3]])
    # The writer knows only the address of a broker that stays, and uses no sequence numbers.
    ports = {node.id: node.port for node in nodes(brokers)}
    with Writer(brokers, name, ports[4] - brokers.port_base) as writer:
        os.kill(brokers.pid("broker-2"), signal.SIGTERM)
        until("another leader", lambda: partitions(brokers, name)[0].leader_id != 2)
        until("more records", lambda count=writer.written: writer.written > count + 20)
    assert not writer.failures, writer.failures
    assert writer.slowest < 2
    lines = consume(brokers, name)
    assert lines == [str(number) for number in range(writer.written)]
    wait_until_settled(brokers, name, [[2, 1, 3]])


def nodes(cluster):
    answer = cluster.metadata().DescribeCluster(stubs.metadata.DescribeClusterRequest(), timeout=5)
    return [node for node in answer.nodes if node.role == 2]


def test_partitions_are_moved_with_what_they_hold(brokers, name):
    create(brokers, name, [1, 2], [2, 1])
    lines = [f"record {number}" for number in range(500)]
    produce_lines(brokers, name, lines)
    shown = json.loads(
        command(brokers, "partitions", "reassign", f"{name}:0=3,4", f"{name}:1=4,2", "--output", "json")
    )
    assert [partition["topic"] for partition in shown] == [name, name]
    wait_until_settled(brokers, name, [[3, 4], [4, 2]])
    assert sorted(consume(brokers, name)) == sorted(lines)
    assert partitions(brokers, name)[0].leader_id in (3, 4)
    produce_lines(brokers, name, ["one more"])
    command(brokers, "partitions", "verify", name)


def test_what_is_deleted_stays_deleted_with_the_next_leader_and_the_next_replica(brokers, name):
    create(brokers, name, [1, 2, 3])
    wait_until_settled(brokers, name, [[1, 2, 3]])
    # One batch, of which some records are deleted and some are kept.
    records = [stubs.types.Record(value=b"%d" % number) for number in range(10)]
    request = stubs.broker.ProduceRequest(topic=name, partition=0, records=records)
    brokers.broker().Produce(request, timeout=10)
    where = stubs.broker.DeleteRecordsPartition(topic=name, partition=0, before_offset=4)
    deleted = brokers.broker().DeleteRecords(stubs.broker.DeleteRecordsRequest(partitions=[where]), timeout=10)
    assert deleted.partitions[0].log_start_offset == 4
    os.kill(brokers.pid("broker-1"), signal.SIGKILL)
    until("another leader", lambda: partitions(brokers, name)[0].leader_id != 1)
    assert consume(brokers, name) == [str(number) for number in range(4, 10)]
    wait_until_settled(brokers, name, [[1, 2, 3]])
    command(brokers, "partitions", "reassign", f"{name}:0=4")
    wait_until_settled(brokers, name, [[4]])
    assert consume(brokers, name) == [str(number) for number in range(4, 10)]


def test_the_replication_factor_of_a_topic_changes(brokers, name):
    create(brokers, name, [1], [2])
    produce_lines(brokers, name, [f"record {number}" for number in range(100)])
    command(brokers, "topics", "alter", name, "--replication-factor", "3")
    until(
        "three replicas in sync",
        lambda: all(len(partition.in_sync_replicas) == 3 for partition in partitions(brokers, name)),
    )
    command(brokers, "topics", "alter", name, "--replication-factor", "1")
    until("one replica", lambda: all(len(partition.replicas) == 1 for partition in partitions(brokers, name)))
    assert len(consume(brokers, name)) == 100


def test_preferred_leaders_lead_again_when_asked_to(brokers, name):
    create(brokers, name, [1, 2, 3])
    wait_until_settled(brokers, name, [[1, 2, 3]])
    command(brokers, "partitions", "reassign", f"{name}:0=2,1,3")
    wait_until_settled(brokers, name, [[2, 1, 3]])
    assert partitions(brokers, name)[0].leader_id == 1
    assert "leads" in command(brokers, "partitions", "elect", name)
    until("broker 2 leads", lambda: partitions(brokers, name)[0].leader_id == 2)


def test_more_elections_than_one_call_takes(brokers, name):
    create(brokers, name, [1, 2])
    elected = command(brokers, "partitions", "elect", f"{name}:" + ",".join("0" * 10_001), "--output", "json")
    assert len(json.loads(elected)) == 10_001


def test_what_makes_no_sense_is_refused_in_plain_words(brokers, name):
    create(brokers, name, [1, 2])
    assert "brokers" in command(brokers, "partitions", "reassign", f"{name}:0=1,2,3,4,5,6,7,8", status=1)
    assert "no broker 77" in command(brokers, "partitions", "reassign", f"{name}:0=77", status=1)
    assert "twice" in command(brokers, "partitions", "reassign", f"{name}:0=1,1", status=1)
    assert "partitions" in command(brokers, "partitions", "reassign", f"{name}:9=1", status=1)
    assert "needs its brokers" in command(brokers, "partitions", "reassign", f"{name}:0", status=2)
    assert "name the topics" in command(brokers, "partitions", "elect", "--unclean", status=2)
    assert "Nothing to elect" in command(brokers, "partitions", "elect", "--unclean", name)
    assert "no broker 77" in command(brokers, "brokers", "drain", "77", status=1)
    assert "alive" in command(brokers, "brokers", "remove", "1", status=1)
    request = stubs.coordinator.ElectLeadersRequest(kind=stubs.coordinator.ELECTION_KIND_UNCLEAN)
    with pytest.raises(grpc.RpcError) as caught:
        brokers.coordinator().ElectLeaders(request, timeout=5)
    assert stubs.error_info(caught.value).reason == "INVALID_REQUEST"


def test_fetch_is_passed_on_by_whoever_does_not_lead(brokers, name):
    create(brokers, name, [1], [2], [3], [2])
    for number in range(3):
        records = [stubs.types.Record(value=b"%d:%d" % (number, record)) for record in range(5)]
        brokers.broker().Produce(
            stubs.broker.ProduceRequest(topic=name, partition=number, records=records), timeout=20
        )

    def fetch(through, *places, epoch=None, **rest):
        wanted = [
            stubs.broker.FetchPartition(topic=name, partition=number, offset=offset, leader_epoch=epoch)
            for number, offset in places
        ]
        request = stubs.broker.FetchRequest(partitions=wanted, **rest)
        return brokers.broker(through).Fetch(request, timeout=20).partitions

    for through in (1, 2, 3, 4):
        found = fetch(through, (2, 1), (0, 0), (1, 5), (3, 0))
        assert [part.error.reason for part in found] == ["", "", "", ""]
        assert [len(part.records) for part in found] == [4, 5, 0, 0]
        assert [part.next_offset for part in found] == [5, 5, 5, 0]
        assert [part.high_watermark for part in found] == [5, 5, 5, 0]
        assert found[0].records[0].value == b"2:1"
        began = time.monotonic()
        (nothing,) = fetch(through, (1, 5), max_wait=Duration(nanos=300_000_000))
        assert (len(nothing.records), nothing.next_offset, nothing.high_watermark) == (0, 5, 5)
        assert 0.25 < time.monotonic() - began < 5
        (small,) = fetch(through, (1, 2), max_bytes=1)
        assert (len(small.records), small.next_offset) == (1, 3)
        (behind,) = fetch(through, (1, 9))
        assert behind.error.reason == "OFFSET_OUT_OF_RANGE" and behind.next_offset == 9
        epoch = partitions(brokers, name)[1].leader_epoch
        assert not fetch(through, (1, 0), epoch=epoch)[0].HasField("error")

    def later():
        time.sleep(0.3)
        brokers.broker().Produce(
            stubs.broker.ProduceRequest(topic=name, partition=3, records=[stubs.types.Record(value=b"late")]), timeout=20
        )

    writer = threading.Thread(target=later)
    writer.start()
    (late,) = fetch(1, (3, 0), max_wait=Duration(seconds=15))
    writer.join()
    assert [record.value for record in late.records] == [b"late"]


def test_fetch_does_not_wait_for_a_leader_that_hangs_if_there_is_something_else_to_tell(brokers, name):
    create(brokers, name, [1], [4])
    for partition in range(2):
        record = stubs.types.Record(value=b"%d" % partition)
        brokers.broker().Produce(
            stubs.broker.ProduceRequest(topic=name, partition=partition, records=[record]), timeout=20
        )
    places = [stubs.broker.FetchPartition(topic=name, partition=number) for number in range(2)]
    paused = brokers.pid("broker-4")
    with hanging(paused):
        began = time.monotonic()
        found = brokers.broker().Fetch(stubs.broker.FetchRequest(partitions=places), timeout=20).partitions
        assert 1 < time.monotonic() - began < 10, found
    assert [part.error.reason for part in found] == ["", "LEADER_NOT_AVAILABLE"]
    assert [record.value for record in found[0].records] == [b"0"] and found[1].next_offset == 0
    until("all brokers at work", lambda: len(active(brokers)) == BROKERS)

    def there():
        # The broker that was suspended may have to renew its lease first.
        (found,) = brokers.broker().Fetch(stubs.broker.FetchRequest(partitions=places[1:]), timeout=20).partitions
        return [record.value for record in found.records]

    assert until("the record of the leader that hung", there) == [b"1"]


def test_an_unclean_election_is_done_only_by_who_accepts_the_loss(tmp_path, name):
    # A suspended process does not answer but keeps its address, so it is fenced when its lease expires.
    settings = {"NEWSWIRE_BROKERS_LEASE": "1s", "NEWSWIRE_BROKERS_HEARTBEAT": "200ms"}
    with Cluster(tmp_path / "data", "--brokers", "3", environment=settings) as cluster:
        until("all brokers at work", lambda: len(active(cluster)) == 3)
        create(cluster, name, [1, 2, 3])
        wait_until_settled(cluster, name, [[1, 2, 3]])
        produce_lines(cluster, name, ["everywhere"])
        paused = {number: cluster.pid(f"broker-{number}") for number in (1, 2, 3)}
        try:
            suspend(paused[3])
            until("two replicas in sync", lambda: list(partitions(cluster, name)[0].in_sync_replicas) == [1, 2])
            # More than the buffers towards a suspended process can hold, so that it cannot receive everything when it
            # resumes.
            produce_lines(cluster, name, [f"{number} " + "x" * 500_000 for number in range(60)])
            loser = cluster.begin("produce", name)
            loser.stdin.write(b"lost\n")
            loser.stdin.flush()
            until("its record is acknowledged", lambda: consume(cluster, name)[-1:] == ["lost"])
            suspend(paused[1])
            suspend(paused[2])
            until("no leader", lambda: not partitions(cluster, name)[0].HasField("leader_id"))
            os.kill(paused[3], signal.SIGCONT)
            until("broker 3 at work", lambda: active(cluster) == {3})
            time.sleep(0.5)
            assert not partitions(cluster, name)[0].HasField("leader_id"), "broker 3 lacks what was acknowledged"
            refused = cluster.run("partitions", "elect", "--unclean", name)
            assert refused.returncode == 1
            assert b"broker 3 would lead with its log up to offset" in refused.stdout, refused.stdout
            assert b"--accept-loss" in refused.stderr
            assert not partitions(cluster, name)[0].HasField("leader_id")
            shown = json.loads(
                command(cluster, "partitions", "elect", "--unclean", "--accept-loss", name, "--output", "json")
            )
            assert shown[0]["leader"] == 3
            assert 1 <= shown[0]["log_end_offset"] < 61
            assert sorted(shown[0]["passed_over"]) == [1, 2]
        finally:
            for process in paused.values():
                os.kill(process, signal.SIGCONT)
        wait_until_settled(cluster, name, [[1, 2, 3]])
        # A partition that has a leader keeps it, so the log tells of one election only.
        again = stubs.coordinator.ElectLeadersRequest(partitions=[{"topic": name}], kind="ELECTION_KIND_UNCLEAN")
        assert not cluster.coordinator().ElectLeaders(again, timeout=20).partitions[0].HasField("log_end_offset")
        assert (cluster.data / "run/coordinator-1.log").read_text().count('"unclean election"') == 1
        began = time.monotonic()
        _, complaint = loser.communicate(b"without what was before\n", timeout=60)
        assert loser.returncode == 1 and b"has lost records that were acknowledged" in complaint, complaint
        assert b"including all before" not in complaint, complaint
        assert time.monotonic() - began < 15
        produce_lines(cluster, name, ["afterwards"])
        left = [line.split()[0] for line in consume(cluster, name)]
        kept = [str(number) for number in range(shown[0]["log_end_offset"] - 1)]
        assert left == ["everywhere", *kept, "afterwards"]
        command(cluster, "partitions", "verify", name)


def test_an_unclean_election_does_not_pass_over_a_live_broker_that_is_slow(tmp_path, name):
    with Cluster(tmp_path, "--brokers", "4", "--no-restart", environment={"NEWSWIRE_BROKERS_LEASE": "60s"}) as cluster:
        until("all brokers at work", lambda: len(active(cluster)) == 4)
        create(cluster, name, [4])
        wait_until_settled(cluster, name, [[4]])
        os.kill(cluster.pid("broker-4"), signal.SIGKILL)
        until("no leader", lambda: not partitions(cluster, name)[0].HasField("leader_id"))
        command(cluster, "partitions", "reassign", f"{name}:0=2,3")
        elect = ("partitions", "elect", "--unclean", name)
        until("a candidate", lambda: b"broker 2 would lead" in cluster.run(*elect).stdout)
        with hanging(cluster.pid("broker-2")):
            refused = cluster.run(*elect, "--accept-loss")
        assert refused.returncode == 1 and b"broker 2 is alive" in refused.stderr, refused
        assert "broker 2 leads" in command(cluster, *elect, "--accept-loss")


def test_a_drained_broker_is_empty_and_can_take_partitions_again(brokers, name):
    create(brokers, name, [4, 1, 2], [1, 2, 4])
    lines = [f"record {number}" for number in range(200)]
    produce_lines(brokers, name, lines)
    command(brokers, "brokers", "drain", "4", "--wait", seconds=120)
    assert all(4 not in partition.replicas for partition in partitions(brokers, name))
    assert sorted(consume(brokers, name)) == sorted(lines)
    logs = json.loads(command(brokers, "brokers", "--disks", "--output", "json"))
    until("its disk is empty", lambda: held_by(brokers, 4) == 0)
    assert len(logs) == BROKERS
    command(brokers, "brokers", "drain", "4", "--cancel")
    until("all brokers at work", lambda: len(active(brokers)) == BROKERS)


def held_by(cluster, broker):
    shown = json.loads(command(cluster, "brokers", "--disks", "--output", "json"))
    return next(len(node["logs"]) for node in shown if node["id"] == broker)
