"""Three brokers with three replicas, one of which fails: a client without retries, connected to a broker that does
not lead, continues without an error. Nothing is lost, duplicated or reordered."""

import os
import signal
import threading
import time

import grpc
import pytest

from Harness import stubs
from Harness.admin import active, partition
from Harness.cluster import Cluster, hanging, until
from Harness.http2 import HEADERS_OF_CALL, Peer, frame, prefix
from Harness.records import Numbered
from Harness.stubs import broker, metadata, types

BROKERS = (1, 2, 3)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("failover"), "--brokers", "3") as running:
        until("three brokers", lambda: len(active(running, timeout=10)) == 3)
        yield running


@pytest.fixture
def replicated(cluster, name):
    """A topic with in-sync replicas on all three brokers."""
    cluster.create_topic(name, replication_factor=3)
    until("all replicas in sync", lambda: len(partition(cluster, name).in_sync_replicas) == 3, 60)
    return name


class Writer(threading.Thread):
    """Sends numbered requests once each, five at a time, and records failures."""

    def __init__(self, cluster, topic, through):
        super().__init__()
        self.producer = Numbered(cluster, topic)
        self.stub = cluster.broker(through)
        self.offsets, self.errors, self.waits = [], [], []
        self.done = threading.Event()

    def run(self):
        under_way = []
        try:
            while not self.done.is_set() or under_way:
                while len(under_way) < 5 and not self.done.is_set():
                    request = self.producer.next(b"%d" % self.producer.sequence)
                    under_way.append((time.monotonic(), self.stub.Produce.future(request, timeout=30)))
                began, call = under_way.pop(0)
                self.offsets.append(call.result().partitions[0].base_offset)
                self.waits.append(time.monotonic() - began)
        except grpc.RpcError as error:
            self.errors.append(error)


class StreamWriter(Writer):
    """Does the same over a ProduceStream."""

    def run(self):
        room = threading.Semaphore(5)

        def requests():
            while not self.done.is_set():
                if room.acquire(timeout=0.1):
                    began.append(time.monotonic())
                    yield self.producer.next(b"%d" % self.producer.sequence, correlation_id=self.producer.sequence)

        began = []
        try:
            for number, answer in enumerate(self.stub.ProduceStream(requests())):
                assert not answer.HasField("error"), answer.error
                self.offsets.append(answer.partitions[0].base_offset)
                self.waits.append(time.monotonic() - began[number])
                room.release()
        except (grpc.RpcError, AssertionError) as error:
            self.errors.append(error)


class Reader(threading.Thread):
    """Reads new records in a single call."""

    def __init__(self, cluster, topic, through):
        super().__init__()
        where = broker.ConsumePartition(topic=topic, partition=0, beginning=True)
        self.call = cluster.broker(through).Consume(broker.ConsumeRequest(partitions=[where]))
        self.values, self.errors = [], []

    def run(self):
        try:
            for answer in self.call:
                self.values += [record.value for record in answer.records]
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.CANCELLED:
                self.errors.append(error)


def lead_from(cluster, topic, faults, kind=Writer):
    """Writes and reads through a broker that does not lead, while `faults` affect the leaders."""
    first = partition(cluster, topic)
    through = next(b for b in BROKERS if b != first.leader_id)
    writer, reader = kind(cluster, topic, through), Reader(cluster, topic, through)
    watch = cluster.metadata("coordinator").WatchTopics(
        metadata.WatchTopicsRequest(topics=[types.TopicReference(topic=topic)])
    )
    heard = []
    listener = threading.Thread(target=lambda: listen(watch, heard), daemon=True)
    for thread in (writer, reader, listener):
        thread.start()
    try:
        for fault in faults:
            until("records flow", lambda n=len(writer.offsets): len(writer.offsets) > n + 200 or writer.errors, 60)
            leader = partition(cluster, topic).leader_id
            if leader == through:
                break
            fault(cluster, topic, leader)
        until("records flow again", lambda n=len(writer.offsets): len(writer.offsets) > n + 200 or writer.errors, 60)
    finally:
        writer.done.set()
        writer.join(60)
        try:
            count = len(writer.offsets)
            until("all is read", lambda: len(reader.values) >= count or reader.errors, 30)
            last = until("word of the present leader", lambda: is_heard(partition(cluster, topic), heard))
        finally:
            reader.call.cancel()
            watch.cancel()
            reader.join(10)
    assert not writer.errors, writer.errors
    assert not reader.errors, reader.errors
    assert writer.offsets == list(range(count)), "every record has the place that its number says"
    assert reader.values == [b"%d" % n for n in range(count)]
    assert last.leader_epoch > first.leader_epoch
    print(f"{count} records; the longest wait was {max(writer.waits):.3f} s")


def is_heard(now, heard):
    """Returns the partition if the watchers know its leader. Leaders may change at any time, and watchers learn of
    it later."""
    return (now.leader_id, now.leader_epoch) in heard and now


def listen(watch, heard):
    try:
        for answer in watch:
            heard += [(p.leader_id, p.leader_epoch) for t in answer.topics for p in t.partitions if p.HasField("leader_id")]
    except grpc.RpcError:
        pass


def moved(cluster, topic, leader):
    return partition(cluster, topic).leader_id not in (0, leader)


def whole(cluster, topic):
    """Waits until all brokers are back with all data."""
    until("all replicas in sync", lambda: len(partition(cluster, topic).in_sync_replicas) == 3, 60)


def kill(cluster, topic, leader):
    os.kill(cluster.pid(f"broker-{leader}"), signal.SIGKILL)
    until("another leader", lambda: moved(cluster, topic, leader), 30)
    whole(cluster, topic)


def stop(cluster, topic, leader):
    """Suspends the leader, like a machine that hangs and resumes long after the others have moved on."""
    process = cluster.pid(f"broker-{leader}")
    with hanging(process):
        until("another leader", lambda: moved(cluster, topic, leader), 30)
        time.sleep(1)
    whole(cluster, topic)


def terminate(cluster, topic, leader):
    os.kill(cluster.pid(f"broker-{leader}"), signal.SIGTERM)
    until("another leader", lambda: moved(cluster, topic, leader), 30)
    whole(cluster, topic)


@pytest.mark.parametrize("fault", [kill, stop, terminate])
def test_the_leader_goes_while_records_flow_by_way_of_another_broker(cluster, replicated, fault):
    lead_from(cluster, replicated, [fault])


def test_leaders_are_killed_one_after_the_other(cluster, replicated):
    lead_from(cluster, replicated, [kill] * 3)


def test_a_stream_of_requests_goes_on(cluster, replicated):
    lead_from(cluster, replicated, [kill], StreamWriter)


def test_without_numbers_nothing_is_sent_twice_and_nothing_acknowledged_is_lost(cluster, replicated):
    """A producer without sequence numbers gets an error if it is unknown whether a record was written."""
    leader = partition(cluster, replicated).leader_id
    through = next(b for b in BROKERS if b != leader)
    written, unknown, done = [], [], threading.Event()

    def write():
        count = 0
        while not done.is_set():
            value = b"%d" % count
            count += 1
            request = broker.ProduceRequest(topic=replicated, partition=0, records=[types.Record(value=value)])
            try:
                cluster.broker(through).Produce(request, timeout=30)
                written.append(value)
            except grpc.RpcError as error:
                unknown.append((value, stubs.reason(error)))

    writer = threading.Thread(target=write)
    writer.start()
    until("records flow", lambda: len(written) > 100)
    kill(cluster, replicated, leader)
    until("records flow again", lambda n=len(written): len(written) > n + 100)
    done.set()
    writer.join(60)
    where = broker.ConsumePartition(topic=replicated, partition=0)
    request = broker.ConsumeRequest(partitions=[where], until_end=True)
    found = [r.value for answer in cluster.broker(through).Consume(request, timeout=30) for r in answer.records]
    assert len(set(found)) == len(found) and found == sorted(found, key=int)
    assert set(written) <= set(found) <= set(written) | {value for value, _ in unknown}
    assert {reason for _, reason in unknown} <= {"OUTCOME_UNKNOWN"}


def test_readers_are_not_misled_by_a_leader_that_does_not_know_its_end_yet(cluster, name):
    cluster.create_topic(name, on=[1, 2], **{"min.insync.replicas": "2"})
    until("both replicas in sync", lambda: len(partition(cluster, name).in_sync_replicas) == 2, 60)
    records = [types.Record(value=b"old", timestamp_ms=1000)] * 3
    cluster.broker().Produce(broker.ProduceRequest(topic=name, partition=0, records=records), timeout=20)

    def consume(**start):
        where = broker.ConsumePartition(topic=name, partition=0, **start)
        return cluster.broker(3).Consume(broker.ConsumeRequest(partitions=[where]), timeout=60)

    follower = cluster.pid("broker-2")
    with hanging(follower):
        until("the leader is alone", lambda: list(partition(cluster, name).in_sync_replicas) == [1], 30)
        epoch = partition(cluster, name).leader_epoch
        os.kill(cluster.pid("broker-1"), signal.SIGKILL)
        until("it leads again", lambda: (now := partition(cluster, name)).leader_id == 1 and now.leader_epoch > epoch, 30)
        by_time, at_end = consume(timestamp_ms=2000), consume(offset=3)
        assert not next(at_end).caught_up
    assert next(by_time).next_offset == 3
    assert next(answer for answer in at_end if answer.caught_up).next_offset == 3
    for call in (by_time, at_end):
        call.cancel()
    request = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic=name)])
    until("the follower names the leader's epoch",
          lambda: cluster.broker(2).DescribeLogs(request, timeout=20).logs[0].leader_epoch > epoch)


@pytest.mark.parametrize("size", [10, 6000], ids=["sharing a batch", "alone"])
def test_a_write_that_is_cancelled_while_its_leader_is_down_is_not_made_later(cluster, name, size):
    cluster.create_topic(name, on=[1])
    stub = cluster.broker(2)

    def write(value):
        record = types.Record(value=value.ljust(size))
        return stub.Produce.future(broker.ProduceRequest(topic=name, partition=0, records=[record]), timeout=30)

    write(b"first").result()
    with hanging(cluster.pid("coordinator-1")):
        pid = cluster.pid("broker-1")
        os.kill(pid, signal.SIGKILL)
        until("its end", lambda: not os.path.exists(f"/proc/{pid}"))
        time.sleep(0.3)
        # A broker that has stood still takes all calls at once.
        with hanging(cluster.pid("broker-2")):
            calls = [write(value) for value in [b"cancelled", b"awaited"] * 3]
            time.sleep(0.1)
        time.sleep(0.2)
        assert all(call.cancel() for call in calls[::2])
        # This travels behind the cancellations.
        stub.DescribeLogs(broker.DescribeLogsRequest(), timeout=10)
        time.sleep(0.2)
    for call in calls[1::2]:
        call.result()
    assert stripped_values(stub, name) == [b"first"] + [b"awaited"] * 3


@pytest.mark.parametrize("size", [10, 6000], ids=["sharing a batch", "alone"])
def test_a_write_that_arrives_with_its_cancellation_is_not_forwarded(cluster, name, size):
    cluster.create_topic(name, on=[2])

    def request(value):
        return broker.ProduceRequest(topic=name, partition=0, records=[types.Record(value=value.ljust(size))])

    def call(stream, value):
        message = request(value).SerializeToString()
        return frame(1, 4, stream, HEADERS_OF_CALL) + frame(0, 1, stream, prefix(len(message)) + message)

    cluster.broker().Produce(request(b"first"), timeout=30)
    with Peer(cluster) as peer:
        peer.begin()
        peer.send(call(1, b"cancelled") + frame(3, 0, 1, (8).to_bytes(4, "big")) + call(3, b"awaited"))
        peer.await_headers(1)
    assert stripped_values(cluster.broker(), name) == [b"first", b"awaited"]


def stripped_values(stub, topic):
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic)], until_end=True)
    return [record.value.strip() for answer in stub.Consume(request, timeout=30) for record in answer.records]


def test_a_paused_leader_holds_nobody_once_another_one_leads(cluster, replicated):
    leader = partition(cluster, replicated).leader_id
    stub = cluster.broker(next(number for number in BROKERS if number != leader))
    request = broker.ProduceRequest(topic=replicated, partition=0, records=[types.Record(value=b"?")])
    # All replicas have their logs then.
    stub.Produce(request, timeout=30)
    process = cluster.pid(f"broker-{leader}")
    with hanging(process):
        written = stub.Produce.future(request, timeout=30)
        place = broker.ListOffsetsPartition(topic=replicated, partition=0, latest=True)
        asked = stub.ListOffsets.future(broker.ListOffsetsRequest(partitions=[place]), timeout=30)
        until("another leader", lambda: moved(cluster, replicated, leader), 30)
        # Much sooner than a lost connection is noticed.
        assert asked.result(2.5).partitions[0].offset == 1
        assert stubs.reason(written.exception(2.5)) == "OUTCOME_UNKNOWN"
    whole(cluster, replicated)


def test_readers_that_stall_at_another_broker_hold_up_nobody_and_miss_nothing(cluster, replicated):
    leader = partition(cluster, replicated).leader_id
    other = next(number for number in BROKERS if number != leader)
    records = [types.Record(value=b"%04d" % number + bytes(100_000)) for number in range(300)]
    for start in range(0, len(records), 20):
        request = broker.ProduceRequest(topic=replicated, partition=0, records=records[start : start + 20])
        cluster.broker(leader).Produce(request, timeout=20)
    place = broker.ConsumePartition(topic=replicated, partition=0, beginning=True)
    request = broker.ConsumeRequest(partitions=[place], until_end=True)
    readers = [cluster.broker(other).Consume(request, timeout=60) for _ in range(40)]
    found = [[record.value[:4] for record in next(reader).records] for reader in readers]
    # Long enough for the broker to release the data that it held for them.
    end = time.monotonic() + 6
    while time.monotonic() < end:
        large = broker.ProduceRequest(topic=replicated, partition=0, records=[types.Record(value=bytes(900_000))] * 2)
        cluster.broker(other).Produce(large, timeout=10)
        time.sleep(0.5)
    for reader in readers[3:]:
        reader.cancel()
    for values, reader in zip(found, readers[:3], strict=False):
        values += [record.value[:4] for answer in reader for record in answer.records]
        assert values[: len(records)] == [record.value[:4] for record in records]
