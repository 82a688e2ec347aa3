"""With a full disk, changes are refused with a clear message, acknowledged data stays readable, and freeing space
repairs everything."""

import collections
import contextlib
import itertools
import os
import resource
import shutil
import subprocess
import threading
import time
import uuid

import grpc
import pytest

from Crashes.nodes import Nodes
from Harness import stubs
from Harness.admin import active, command, partitions
from Harness.cluster import Cluster, size_of, until
from Harness.stubs import broker, coordinator, metadata, types
from Harness.tools import run, succeeds
from PowerFailure.cached_disk import make_file_system

pytestmark = pytest.mark.timed


class SmallDisk:
    """A file system for one folder, containing ballast that can be deleted to free space."""

    def __init__(self, path, size, kind="tmpfs"):
        self.path = path
        path.mkdir(parents=True)
        source = ["-o", f"size={size}", "newswire-test"] if kind == "tmpfs" else ["-o", "loop", self.make_image(kind)]
        mounted = subprocess.run(["mount", "-t", kind, *source, path], capture_output=True, text=True, check=False)
        if mounted.returncode != 0:
            pytest.skip(f"no file system can be mounted here, so no disk can be filled: {mounted.stderr.strip()}")
        if kind != "tmpfs":
            run("fallocate", "--length", shutil.disk_usage(path).free - size, path / "surplus")
        self.ballast = path / "ballast"
        self.ballast.write_bytes(bytes(size // 4))

    def make_image(self, kind):
        image = self.path.with_suffix(".image")
        # XFS cannot be smaller.
        run("truncate", "--size", "300M", image)
        make_file_system(kind, image)
        return image

    def fill(self):
        """Takes every free block. Returns the file that holds them."""
        filler = self.path / f"filler-{uuid.uuid4()}"
        subprocess.run(["dd", "if=/dev/zero", f"of={filler}", "bs=4096"], capture_output=True, check=False)
        return filler

    def make_room(self):
        self.ballast.unlink()

    def unmount(self):
        subprocess.run(["umount", str(self.path)], check=True)


@pytest.fixture
def cluster_on(scratch):
    """A cluster in which one service has a disk of limited size."""
    used = []

    def start(service, size, kind="tmpfs"):
        settings = {"BROKERS_LEASE": "1s", "BROKERS_HEARTBEAT": "200ms", "RETENTION_CHECK_INTERVAL": "1s"}
        cluster = Nodes(scratch, environment={f"NEWSWIRE_{key}": value for key, value in settings.items()})
        cluster.prepare()
        used.append((cluster, SmallDisk(cluster.folder(service) / "data", size, kind)))
        cluster.start_nodes()
        return used[-1]

    yield start
    for cluster, disk in used:
        cluster.kill_all()
        disk.unmount()


def refusal(call):
    """The error with which a call fails; None if it succeeds."""
    try:
        call()
    except grpc.RpcError as error:
        return error
    return None


def assert_full(error):
    assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED, error
    assert stubs.reason(error) == "DISK_FULL"
    assert "no space is left on the disk" in error.details()


def produce_record(cluster, value):
    records = [types.Record(value=value)]
    request = broker.ProduceRequest(topic="orders", partition=0, acks=broker.ACKS_ALL, records=records)
    return cluster.broker().Produce(request, timeout=10, wait_for_ready=True).partitions[0].base_offset


def consume(cluster):
    places = [broker.ConsumePartition(topic="orders", partition=0, beginning=True)]
    request = broker.ConsumeRequest(partitions=places, until_end=True)
    answers = cluster.broker().Consume(request, timeout=20, wait_for_ready=True)
    return {record.offset: record.value for answer in answers for record in answer.records}


def test_a_disk_that_tells_no_size_does_not_count_as_full(scratch):
    with contextlib.ExitStack() as stack:
        cluster = Nodes(scratch, environment={"NEWSWIRE_COMPACTION_CHECK_INTERVAL": "500ms"})
        cluster.prepare()
        stack.callback(SmallDisk(cluster.folder("broker") / "data", 0).unmount)
        stack.callback(cluster.kill_all)
        cluster.start_nodes()
        cluster.create_topic("orders", **{"cleanup.policy": "compact", "segment.bytes": "100000"})
        request = broker.ProduceRequest(topic="orders", records=[types.Record(key=b"k", value=bytes(30_000))])
        for _ in range(20):
            cluster.broker().Produce(request, timeout=10, wait_for_ready=True)
        until("a compaction", lambda: len(consume(cluster)) < 10, 15)


def test_a_limit_on_the_size_of_files_is_like_a_full_disk(scratch):
    with Nodes(scratch, prefixes={"broker": ["prlimit", "--fsize=2000000:unlimited", "--"]}) as cluster:
        cluster.create_topic("orders")
        acknowledged = {}

        def produce():
            value = os.urandom(10_000)
            acknowledged[produce_record(cluster, value)] = value

        assert_full(next(error for _ in range(300) if (error := refusal(produce))))
        assert len(acknowledged) > 150 and consume(cluster) == acknowledged
        resource.prlimit(cluster.pid("broker"), resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        until("a write", lambda: refusal(produce) is None)
        cluster.kill("broker")
        cluster.prefixes.clear()
        cluster.revive("broker")
        until("all records", lambda: refusal(lambda: consume(cluster)) is None and consume(cluster) == acknowledged)


@pytest.mark.parametrize("kind", ["tmpfs", "xfs", "btrfs"])
def test_a_broker_with_a_full_disk_refuses_writes_and_serves_reads(cluster_on, kind):
    cluster, disk = cluster_on("broker", 10 << 20, kind)
    cluster.create_topic("orders", **{"segment.bytes": "1000000"})
    acknowledged = {}

    def produce(size=50_000):
        value = uuid.uuid4().bytes + os.urandom(size)
        acknowledged[produce_record(cluster, value)] = value

    def assert_reads_go_on():
        found = consume(cluster)
        assert {offset: found.get(offset) for offset in acknowledged} == acknowledged

    error = until("a refusal", lambda: refusal(produce))
    assert_full(error)
    assert len(acknowledged) > 50
    for _ in range(20):
        # XFS and Btrfs set more space aside for a write than it needs, and give that back later.
        assert_full(refusal(produce) if kind == "tmpfs" else until("another refusal", lambda: refusal(produce)))
    assert_reads_go_on()

    # Fills the disk almost completely: the next start must manage without space.
    filler = disk.fill()
    cluster.kill("broker")
    cluster.revive("broker")
    until("reads after a start on a full disk", lambda: refusal(assert_reads_go_on) is None)
    # The restart may have freed the space used by the journal.
    assert_full(until("another refusal", lambda: refusal(produce)))

    # A full XFS may have had no room even to create it.
    filler.unlink(missing_ok=kind != "tmpfs")
    disk.make_room()
    until("a write after there is room", lambda: refusal(produce) is None)
    for _ in range(10):
        produce()
    assert_reads_go_on()
    cluster.kill("broker")
    cluster.revive("broker")
    until("reads after another start", lambda: refusal(assert_reads_go_on) is None)


@pytest.mark.parametrize("retention", [{"retention.bytes": "2000000"}, {"retention.ms": "1"}], ids=["some", "all"])
def test_what_is_not_kept_any_more_leaves_a_disk_without_a_single_free_block(cluster_on, retention):
    cluster, disk = cluster_on("broker", 16 << 20)
    cluster.create_topic("orders", **{"segment.bytes": "1000000"})

    def fill():
        while refusal(lambda: produce_record(cluster, os.urandom(50_000))) is None:
            pass
        disk.fill()

    def megabytes():
        return size_of(disk.path.glob("**/*.log")) / 1e6

    fill()
    assert megabytes() > 5
    change = coordinator.TopicAlteration(topic="orders", set_configs=retention)
    cluster.coordinator().AlterTopics(coordinator.AlterTopicsRequest(topics=[change]), timeout=10)
    until("deleted segments", lambda: megabytes() < 4)
    until("a write after there is room", lambda: refusal(lambda: produce_record(cluster, b"again")) is None)


@contextlib.contextmanager
def kept_full(cluster, topic, partitions):
    """Writes to a topic without waiting for answers, so that a write that is bound to fail is always under way. Yields a
    function that waits until the disk is full."""
    done, refusals = threading.Event(), []

    def keep_writing():
        produce, calls = cluster.broker().Produce, collections.deque()
        # Large records take any space at once, and small ones leave no block free.
        for number, size in enumerate(itertools.cycle((400_000, 50_000, 2000))):
            if done.wait(0.0005):
                return
            records = [types.Record(value=bytes(size))]
            request = broker.ProduceRequest(topic=topic, partition=number % partitions, records=records)
            calls.append((size, produce.future(request, timeout=10, wait_for_ready=True)))
            if len(calls) > 100:
                sent, call = calls.popleft()
                if call.exception() is not None and sent == 2000:
                    refusals.append(sent)

    writer = threading.Thread(target=keep_writing)
    writer.start()
    try:
        yield lambda: until("a full disk", lambda count=len(refusals): len(refusals) > count + 50)
    finally:
        done.set()
        writer.join()


@pytest.mark.parametrize(("kind", "topic", "count"), [("tmpfs", "orders", 1), ("xfs", "others", 16)])
def test_records_can_be_deleted_again_and_again_while_a_producer_keeps_the_disk_full(cluster_on, kind, topic, count):
    cluster, disk = cluster_on("broker", 32 << 20, kind)
    cluster.create_topic("orders", **{"segment.bytes": "500000"})
    cluster.create_topic("others", 16)
    for _ in range(220):
        produce_record(cluster, bytes(50_000))
    reserve = disk.path / "reserve"

    def delete(offset):
        wanted = broker.DeleteRecordsPartition(topic="orders", partition=0, before_offset=offset)
        answer = cluster.broker().DeleteRecords(broker.DeleteRecordsRequest(partitions=[wanted]), timeout=30)
        return answer.partitions[0].error.message or answer.partitions[0].log_start_offset

    with kept_full(cluster, topic, count) as wait_until_full:
        for offset in range(20, 220, 20):
            wait_until_full()
            assert delete(offset) == offset
            until("the whole reserve", lambda: size_of([reserve]) == 1 << 20, 5)


def test_hundreds_of_logs_that_expire_at_once_do_not_use_up_the_reserve_together(cluster_on):
    cluster, disk = cluster_on("broker", 64 << 20, "xfs")
    cluster.create_topic("orders", 900)
    records = [types.Record(value=bytes(20_000))]
    for partition in range(900):
        request = broker.ProduceRequest(topic="orders", partition=partition, records=records)
        cluster.broker().Produce(request, timeout=10, wait_for_ready=True)
    first_segments = list(disk.path.glob(f"*/{0:020}.log"))
    before = size_of(first_segments)
    disk.fill()
    change = coordinator.TopicAlteration(topic="orders", set_configs={"retention.ms": "1"})
    cluster.coordinator().AlterTopics(coordinator.AlterTopicsRequest(topics=[change]), timeout=10)
    until("deleted segments", lambda: size_of(first_segments) < before / 2)


def test_what_is_left_of_a_reserve_that_was_lent_at_a_crash_is_reserved_again(cluster_on):
    cluster, disk = cluster_on("broker", 16 << 20)
    cluster.create_topic("orders")
    produce_record(cluster, b"before")
    cluster.kill("broker")
    reserve, left = disk.path / "reserve", disk.path / "left"
    reserve.unlink()
    left.write_bytes(bytes(400_000))
    disk.fill()
    left.unlink()
    cluster.revive("broker")
    until("a part of the reserve", lambda: size_of([reserve]) >= 128 << 10, 15)


def test_a_disk_without_room_for_a_new_log_counts_as_full(cluster_on):
    cluster, disk = cluster_on("broker", 16 << 20)
    cluster.create_topic("orders")
    produce_record(cluster, b"before")
    # Until the group coordinator has taken its shards, their logs would notice.
    time.sleep(3)
    disk.fill()
    cluster.create_topic("more", 50)
    request = broker.DescribeLogsRequest()
    until("the report", lambda: cluster.broker().DescribeLogs(request).folders[0].error.reason == "DISK_FULL", 10)
    assert cluster.log("broker").read_text().count("replica cannot be used") <= 1


def test_a_coordinator_with_a_full_disk_refuses_changes_and_serves_reads(cluster_on):
    cluster, disk = cluster_on("coordinator", 160 << 10)
    cluster.create_topic("orders")
    created = {}

    def create():
        name = f"t-{uuid.uuid4()}"
        configs = {"retention.ms": "1000000", "segment.bytes": "1000000", "cleanup.policy": "delete"}
        new = coordinator.NewTopic(name=name, partitions=20, configs=configs)
        request = coordinator.CreateTopicsRequest(topics=[new], request_id=str(uuid.uuid4()))
        made = cluster.coordinator().CreateTopics(request, timeout=10, wait_for_ready=True).topics[0]
        created[name] = made.topic_id

    def topics(where):
        references = [types.TopicReference(topic=name) for name in created]
        request = metadata.DescribeTopicsRequest(topics=references)
        answer = cluster.metadata(where).DescribeTopics(request, timeout=10, wait_for_ready=True)
        return {topic.topic: topic.topic_id for topic in answer.topics}

    def assert_reads_go_on():
        assert topics("coordinator") == created
        until("the broker's news of every topic", lambda: topics("broker") == created)

    assert_full(until("a refusal", lambda: refusal(create)))
    assert created
    for _ in range(5):
        assert_full(refusal(create))
    assert_reads_go_on()
    # No lease may expire because of it: writes are accepted for longer than a lease lasts.
    end = time.monotonic() + 1.5
    while time.monotonic() < end:
        produce_record(cluster, b"while the coordinator cannot write")

    cluster.kill("coordinator")
    cluster.revive("coordinator")
    until("reads after a start on a full disk", lambda: refusal(assert_reads_go_on) is None)
    # The restart may have freed the space used by the journal.
    assert_full(until("another refusal", lambda: refusal(create)))

    disk.make_room()
    until("a change after there is room", lambda: refusal(create) is None)
    create()
    cluster.kill("coordinator")
    cluster.revive("coordinator")
    until("reads after another start", lambda: refusal(assert_reads_go_on) is None)


@pytest.mark.parametrize("words", [("delete", "orders"), ("alter", "orders", "--config", "retention.ms=1")])
def test_a_full_disk_that_all_nodes_share_can_be_freed(scratch, words):
    disk = SmallDisk(scratch / "disk", 32 << 20)
    try:
        with Cluster(disk.path / "data", environment={"NEWSWIRE_RETENTION_CHECK_INTERVAL": "1s"}) as cluster:
            cluster.create_topic("orders")
            for _ in range(30):
                produce_record(cluster, bytes(500_000))
            disk.fill()
            changes = (coordinator.DrainBrokerRequest(broker_id=1, cancel=number % 2 == 1) for number in range(10_000))
            assert_full(until("a full metadata log", lambda: refusal(lambda: cluster.coordinator().DrainBroker(next(changes)))))
            done = cluster.run("topics", *words)
            assert done.returncode == 0, done.stderr
            until("room", lambda: shutil.disk_usage(disk.path).free > 10e6)
    finally:
        until("the last process", lambda: succeeds("umount", disk.path))


@pytest.fixture
def full_replicas(scratch):
    """Three brokers whose disks a topic has filled, so that no partition has enough replicas in sync."""
    with contextlib.ExitStack() as stack:
        for number in 1, 2, 3:
            disk = SmallDisk(scratch / f"broker-{number}" / "data", (100 + 10 * number) << 20)
            stack.callback(until, "the last process", lambda path=disk.path: succeeds("umount", path))
            disk.make_room()
        cluster = stack.enter_context(Cluster(scratch, "--brokers", "3"))
        until("three brokers", lambda: len(active(cluster)) == 3)
        cluster.create_topic("orders", 3, 3, **{"segment.bytes": "1000000"})
        with kept_full(cluster, "orders", 3):
            until("full disks", lambda: all(len(each.in_sync_replicas) == 1 for each in partitions(cluster, "orders")), 60)
        yield cluster


@pytest.mark.parametrize("before", ["end", "1ms", "20", "everything"])
def test_records_can_be_deleted_when_the_disks_of_all_replicas_are_full(full_replicas, before):
    def listed(**fields):
        wanted = [dict(topic="orders", partition=number, **fields) for number in range(3)]
        return cluster.broker().ListOffsets(broker.ListOffsetsRequest(partitions=wanted), timeout=30).partitions

    cluster = full_replicas
    ends = listed(latest=True, may_be_provisional=True)
    if before == "everything":
        wanted = [dict(topic="orders", partition=number, everything=True) for number in range(3)]
        answer = cluster.broker().DeleteRecords(broker.DeleteRecordsRequest(partitions=wanted), timeout=40)
        assert not any(each.HasField("error") for each in answer.partitions), answer
    else:
        done = cluster.run("partitions", "delete-records", "orders", "--before", before)
        assert done.returncode == 0, done.stderr
    for start, end in zip(listed(earliest=True), ends):
        assert start.offset == 20 if before == "20" else start.offset >= end.offset > 20
    until("a write", lambda: refusal(lambda: produce_record(cluster, b"again")) is None)


def test_a_deletion_that_frees_no_segment_of_full_replicas_names_the_way_out(full_replicas):
    cluster = full_replicas
    done = cluster.run("partitions", "delete-records", "orders:0", "--before", "1")
    assert done.returncode == 1 and b"too few replicas" in done.stderr and b"min.insync.replicas to 1" in done.stderr
    assert b"--bootstrap" not in done.stderr
    command(cluster, "topics", "alter", "orders", "--config", "min.insync.replicas=1")
    command(cluster, "partitions", "delete-records", "orders", "--before", "end")
    command(cluster, "topics", "alter", "orders", "--reset", "min.insync.replicas")
    until("a write", lambda: refusal(lambda: produce_record(cluster, b"again")) is None)


@pytest.mark.parametrize("pages", [1, 2, 3])
def test_a_new_coordinator_without_room_serves_or_says_why_not(scratch, pages):
    cluster = Nodes(scratch)
    cluster.prepare()
    disk = SmallDisk(cluster.folder("coordinator") / "data", pages << 12)
    disk.make_room()
    try:
        cluster.revive("coordinator")
        process = cluster.nodes["coordinator"]
        until("an end or a start", lambda: process.poll() is not None or '"ready"' in cluster.log("coordinator").read_text())
        if process.poll() is not None:
            assert process.returncode == 1
            assert "no space is left on the disk" in cluster.log("coordinator").read_text().splitlines()[-1]
    finally:
        cluster.kill_all()
        disk.unmount()
