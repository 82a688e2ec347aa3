"""A disk that fails: its folder is fenced, other brokers lead, a damaged replica is repaired, and operators get a
clear message."""

import json
import os
import time

import grpc
import pytest

from Harness import stubs
from Harness.cluster import read_bytes, until
from Harness.stubs import broker, types
from Torture.ailing import AilingDisk
from Torture.machines import BROKERS, MACHINES, Machines, every_pair

TOPIC = "orders"
PARTITIONS = 3


class Writer:
    """Writes records and remembers which were acknowledged."""

    def __init__(self, machines):
        self.machines = machines
        self.acknowledged = {}
        self.number = 0

    def write(self, partition, seconds=10.0, size=200, key=None):
        """Writes one record through any broker that accepts it, within a time limit."""
        self.number += 1
        value = f"{self.number}:".encode() + bytes(size)
        record = types.Record(key=key or b"%d" % self.number, value=value)
        request = broker.ProduceRequest(
            topic=TOPIC, partition=partition, acks=broker.ACKS_ALL, records=[record]
        )
        end = time.monotonic() + seconds
        turn = 0
        while True:
            try:
                stub = self.machines.broker(BROKERS[turn % 3])
                place = stub.Produce(request, timeout=3, wait_for_ready=True).partitions[0]
                assert not place.HasField("error"), place.error
                self.acknowledged[partition, place.base_offset] = value
                return
            except grpc.RpcError as error:
                turn += 1
                if time.monotonic() > end:
                    raise AssertionError(f"no write within {seconds} s: {error.details()}") from None
                time.sleep(0.05)

    def write_everywhere(self, count=20, **more):
        for _ in range(count):
            for partition in range(PARTITIONS):
                self.write(partition, **more)

    def verify(self):
        """Checks that every acknowledged record can be read. Unacknowledged ones may exist too."""
        # A broker that has just started accepts calls before it has the metadata.
        describe, everything = self.machines.metadata("broker-1").DescribeTopics, stubs.metadata.DescribeTopicsRequest()
        until("metadata at broker 1", lambda: can(lambda: describe(everything, timeout=5, wait_for_ready=True)), 30)
        found = {}
        for partition in range(PARTITIONS):
            place = broker.ConsumePartition(topic=TOPIC, partition=partition, beginning=True)
            request = broker.ConsumeRequest(partitions=[place], until_end=True)
            for answer in self.machines.broker("broker-1").Consume(request, timeout=30, wait_for_ready=True):
                assert not answer.HasField("error"), answer.error
                for record in answer.records:
                    found[partition, record.offset] = record.value
        lost = [place for place, value in self.acknowledged.items() if found.get(place) != value]
        assert not lost, f"{len(lost)} of {len(self.acknowledged)} records are lost, the first at {min(lost)}"


class Cluster(Machines):
    """Three brokers, one of which has a failing disk."""

    def __init__(self, scratch, **more):
        super().__init__(scratch, **more)
        self.ailing = AilingDisk(self.folder("broker-2") / "data")

    def start(self, machine):
        before = self.environment
        if machine == "broker-2":
            self.environment = before | self.ailing.environment
        super().start(machine)
        self.environment = before

    def prepare(self, **configs):
        error = self.create_topic(TOPIC, PARTITIONS, 3, **{"segment.bytes": "100000"}, **configs)
        assert error is None, error
        writer = Writer(self)
        writer.write_everywhere()
        return writer

    def leaders(self):
        return [partition.leader_id for partition in self.partitions(TOPIC)]

    def wait_until_led_elsewhere(self, number, seconds=30):
        until(f"others leading what broker {number} led", lambda: number not in self.leaders(), seconds)

    def wait_in_sync(self, seconds=60):
        def in_sync():
            return all(len(p.in_sync_replicas) == 3 for p in self.partitions(TOPIC))

        until("all replicas in sync", in_sync, seconds)

    def wait_until_equal(self, seconds=60):
        self.wait_in_sync(seconds)
        done = self.run("partitions", "verify", TOPIC)
        assert done.returncode == 0, done.stdout + done.stderr

    def words(self, *command):
        done = self.run(*command)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def start_first(self, first):
        """Starts all machines again, and gives this broker the chance to be elected before the other ones."""
        registrations = self.log(first).read_text().count('"registered"')
        for machine in ("coordinator-1", first):
            self.start(machine)
        until(first, lambda: self.log(first).read_text().count('"registered"') > registrations)
        time.sleep(0.5)
        for machine in set(MACHINES) - {"coordinator-1", first}:
            self.start(machine)
        until("leaders", lambda: self.is_serving() and all(self.leaders()))

    def restart(self, machine):
        self.kill(machine)
        self.start(machine)


@pytest.fixture
def cluster(scratch):
    with Cluster(scratch, environment={"NEWSWIRE_COMPACTION_CHECK_INTERVAL": "500ms"}) as cluster:
        yield cluster


def mounted_disk(cluster, machine):
    """A machine's own disk. Skips the test where there is none."""
    disk = cluster.disks[machine]
    if disk.why_not is not None:
        pytest.skip(f"no file system can be mounted here: {disk.why_not}")
    return disk


@pytest.mark.parametrize("calls", ["sync once", "write once", "sync write read"])
def test_a_folder_whose_disk_fails_is_used_no_more(cluster, calls):
    writer = cluster.prepare()
    assert 2 in cluster.leaders()
    cluster.ailing.fail(calls)
    writer.write_everywhere(count=10)
    cluster.wait_until_led_elsewhere(2)
    # The disk works again, but is not trusted: its content is unknown.
    cluster.ailing.work()
    writer.write_everywhere(count=10)
    writer.verify()
    time.sleep(3)
    for partition in cluster.partitions(TOPIC):
        assert 2 not in partition.in_sync_replicas, partition
    words = cluster.words("partitions", "list", TOPIC)
    assert "broker 2" in words and "out of service" in words, words
    words = cluster.words("partitions", "describe", TOPIC)
    assert "broker 2" in words and "disk folder" in words, words
    words = cluster.words("brokers", "list", "--disks")
    assert "Input/output error" in words, words
    done = cluster.run("partitions", "verify", TOPIC)
    assert done.returncode == 1 and "out of service" in done.stdout, done.stdout
    assert [cluster.metric(machine, "newswire_broker_folders_unusable") for machine in BROKERS] == [0, 1, 0]
    assert [cluster.page(machine, "/healthz") for machine in BROKERS] == ["ok", "all disk folders have failed", "ok"]
    assert cluster.metric("coordinator-1", "newswire_coordinator_partitions_under_replicated") >= PARTITIONS
    # The operator has repaired the disk and restarts the broker.
    cluster.restart("broker-2")
    cluster.wait_until_equal()
    writer.write_everywhere(count=5)
    writer.verify()
    assert "ok" in cluster.words("partitions", "list", TOPIC)


def test_a_numbered_write_outlives_the_disk_of_its_leader(cluster):
    cluster.prepare()
    stub = cluster.broker("broker-2")
    given = stub.AllocateProducer(broker.AllocateProducerRequest(), timeout=20)
    request = broker.ProduceRequest(
        topic=TOPIC, partition=cluster.leaders().index(2), acks=broker.ACKS_ALL, records=[types.Record(value=b"once")],
        producer=broker.ProducerState(producer_id=given.producer_id, producer_epoch=given.producer_epoch))
    cluster.ailing.fail("write sync")
    first, again = (stub.Produce(request, timeout=20).partitions[0] for _ in range(2))
    assert again.duplicate and again.base_offset == first.base_offset


def test_a_broker_that_cannot_read_its_disk_leaves_the_reading_to_others(cluster):
    writer = cluster.prepare()
    cluster.ailing.fail("read")
    # Reading from the beginning accesses the leader's disk.
    until("the records", lambda: can(writer.verify), 30)
    cluster.wait_until_led_elsewhere(2)
    writer.write_everywhere(count=5)
    cluster.ailing.work()
    cluster.restart("broker-2")
    cluster.wait_until_equal()


@pytest.mark.parametrize("finder, seconds", [("consumer", 0), ("scrub", 0), ("scrub", 11), ("start", 0)])
def test_a_bad_sector_costs_one_replica_and_not_the_folder(scratch, finder, seconds):
    settings = {"NEWSWIRE_SCRUB_INTERVAL": "1s"} if finder == "scrub" else {"NEWSWIRE_SCRUB_BYTES_PER_SECOND": "0"}
    with Cluster(scratch, environment=settings) as cluster:
        writer = cluster.prepare()
        data = cluster.folder("broker-2") / "data"
        led = cluster.leaders().index(2)
        (segment,) = (file for file in data.glob(f"*-{led}/*.log") if writer.acknowledged[led, 0] in file.read_bytes())
        cluster.ailing.spoil(segment, seconds)
        if finder == "start":
            cluster.kill("broker-2")
            cluster.start("broker-2")
        if finder == "consumer":
            until("the records", lambda: can(writer.verify), 30)
        until("the replica is set aside", lambda: list(data.glob("*.damaged")), 30 + 20 * seconds)
        cluster.wait_until_equal()
        writer.write_everywhere(count=5)
        writer.verify()
        log = cluster.log("broker-2").read_text()
        assert "the disk cannot read a part of it (Input/output error)" in log and "disk folder failed" not in log
        assert len(list(data.glob("*.damaged"))) == 1


def can(call):
    try:
        call()
    except (grpc.RpcError, AssertionError):
        return False
    return True


def test_a_read_only_file_system_fences_the_folder(scratch):
    with Cluster(scratch, disk_megabytes=64) as cluster:
        disk = mounted_disk(cluster, "broker-2")
        writer = cluster.prepare()
        disk.break_down()
        writer.write_everywhere(count=10)
        cluster.wait_until_led_elsewhere(2)
        words = cluster.words("partitions", "describe", TOPIC)
        # A sync that was under way fails with an I/O error.
        assert "Read-only file system" in words or "Input/output error" in words, words
        cluster.kill("broker-2")
        disk.repair()
        cluster.start("broker-2")
        cluster.wait_until_equal()
        writer.verify()


def test_what_a_disk_has_lost_unsynced_and_unnoticed_comes_from_the_others(scratch):
    with Cluster(scratch, disk_megabytes=64) as cluster:
        disk = mounted_disk(cluster, "broker-2")
        writer = cluster.prepare(flush="os")
        cluster.kill(*cluster.processes)
        disk.lose_cache()
        disk.repair()
        cluster.start_first("broker-2")
        cluster.wait_until_equal()
        writer.verify()


def test_logs_that_become_idle_leave_a_full_disk_alone(scratch):
    with Cluster(scratch, disk_megabytes=64, environment={"NEWSWIRE_LOOPS": "1"}) as cluster:
        disk = mounted_disk(cluster, "broker-2")
        writer, count = cluster.prepare(), 100
        assert cluster.create_topic("idle", count, 3) is None
        load = ("--record-bytes", "4200", "--batch-bytes", "5KiB", "--sticky-bytes", "0", "--records", str(20 * count))
        cluster.words("bench", "produce", "--topic", "idle", "--warm-up", "0", *load)
        disk.fill()
        writer.write_everywhere(count=3, size=5000)
        cluster.wait_until_led_elsewhere(2)
        before = cluster.metric("broker-2", "newswire_broker_log_errors_total")
        until("index entries on a disk with room", lambda: count / 4 < sum(
            path.stat().st_size > 0 for path in cluster.folder("broker-1").rglob("*.index")))
        time.sleep(1)
        assert cluster.metric("broker-2", "newswire_broker_log_errors_total") - before < count / 4


def test_the_last_replica_in_sync_serves_its_records_after_a_restart(cluster):
    writer = cluster.prepare()
    # Followers hear of the last acknowledgement a moment later.
    time.sleep(1)
    cluster.kill("broker-2", "broker-3")
    until("one leader", lambda: set(cluster.leaders()) == {1})
    until("the records", lambda: can(writer.verify))
    cluster.terminate("broker-1")
    until("its end", lambda: cluster.has_ended("broker-1"))
    cluster.start("broker-1")
    until("the records", lambda: can(writer.verify))


def bytes_read_in(seconds, pid):
    """From files and sockets."""
    before = read_bytes(pid)
    time.sleep(seconds)
    return read_bytes(pid) - before


def test_a_full_disk_gives_leadership_away_until_there_is_room(scratch):
    with Cluster(scratch, disk_megabytes=64) as cluster:
        disk = mounted_disk(cluster, "broker-2")
        writer = cluster.prepare()
        disk.fill()
        writer.write_everywhere(count=30, size=5000)
        cluster.wait_until_led_elsewhere(2)
        words = cluster.words("partitions", "describe", TOPIC)
        assert "full" in words, words
        until("a follower that fetches nothing in vain", lambda: bytes_read_in(3, cluster.pids()["broker-2"]) < 100_000)
        created = cluster.run("topics", "create", "meanwhile", "--output", "json")
        assert created.returncode == 0, created.stderr
        disk.empty()
        cluster.wait_until_equal()
        until("three replicas of the new topic", lambda: {
            len(p.in_sync_replicas) for p in cluster.partitions("meanwhile")} == {3}, 60)
        writer.write_everywhere(count=5)
        writer.verify()


@pytest.mark.parametrize("is_leader", [True, False], ids=["leader", "follower"])
def test_a_flipped_bit_is_found_and_mended_from_the_others(cluster, is_leader):
    writer = cluster.prepare()
    writer.write_everywhere(count=60, size=3000)
    partition = next(p for p in cluster.partitions(TOPIC) if (p.leader_id == 2) == is_leader)
    flip_a_bit(cluster, "broker-2", partition.partition)
    done = cluster.run("partitions", "verify", TOPIC, "--output", "json")
    assert done.returncode == 1, done.stdout
    replicas = json.loads(done.stdout)["partitions"][partition.partition]["replicas"]
    found = {replica["broker"]: replica["result"] for replica in replicas}
    assert found == {1: "equal", 2: "damaged", 3: "equal"}, found
    # The comparison has reported the damage to the broker, which sets the replica aside and copies it again.
    folder = cluster.folder("broker-2") / "data"
    until("the damaged replica put aside", lambda: list(folder.glob(f"*-{partition.partition}.damaged")), 30)
    # The coordinator may not know yet that it is out of sync.
    until("equal replicas", lambda: cluster.run("partitions", "verify", TOPIC).returncode == 0, 60)
    cluster.wait_in_sync()
    writer.write_everywhere(count=5)
    writer.verify()


def disguise_a_lost_batch(cluster, writer, partition):
    """Leaves broker 2 dead and cut off. Its last batch was never replicated, but has the leader epoch of the one that has
    replaced it, whose key is `successor`. Returns its offset."""
    cluster.cut(every_pair("broker-2", BROKERS))
    # Too large for the journal, which would restore the bit.
    records = [types.Record(key=b"lost", value=b"lost" * 20_000)]
    request = broker.ProduceRequest(topic=TOPIC, partition=partition, acks=broker.ACKS_LEADER, records=records)
    segment = segments_of(cluster, "broker-2", partition)[-1]
    position = segment.stat().st_size
    lost = cluster.broker("broker-2").Produce(request, timeout=5).partitions[0]
    cluster.kill("broker-2")
    cluster.wait_until_led_elsewhere(2)
    writer.write(partition, key=b"successor")
    assert (partition, lost.base_offset) in writer.acknowledged
    with open(segment, "r+b") as file:
        file.seek(position + 12)
        file.write(cluster.partitions(TOPIC)[partition].leader_epoch.to_bytes(4, "big"))
    return lost.base_offset


@pytest.mark.parametrize("is_restarted_alone", [False, True], ids=["at once", "after another restart"])
def test_a_flipped_epoch_does_not_make_a_lost_batch_pass_for_its_successor(cluster, is_restarted_alone):
    writer = cluster.prepare()
    partition = cluster.leaders().index(2)
    disguise_a_lost_batch(cluster, writer, partition)
    if is_restarted_alone:
        cluster.start("broker-2")
        until("its finding, without a leader", lambda: "but was written in" in cluster.log("broker-2").read_text())
        cluster.terminate("broker-2")
        until("its end", lambda: cluster.has_ended("broker-2"))
    cluster.join(every_pair("broker-2", BROKERS))
    cluster.start("broker-2")
    cluster.wait_until_equal()
    writer.verify()


@pytest.mark.parametrize("is_removed", [False, True], ids=["kept", "removed"])
def test_a_lost_batch_does_not_pass_for_a_successor_that_compaction_has_passed(cluster, is_removed):
    writer = cluster.prepare(**{"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"})
    partition = cluster.leaders().index(2)
    offset = disguise_a_lost_batch(cluster, writer, partition)
    for _ in range(3):
        writer.write(partition, size=60_000, key=b"successor" if is_removed else b"other")
    leader = cluster.broker(f"broker-{cluster.leaders()[partition]}")
    request = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic=TOPIC, partitions=[partition])])

    def is_compacted():
        return leader.DescribeLogs(request, timeout=5).logs[0].compaction.cleaned_end_offset > offset + 1

    until("the leader's compaction", is_compacted, 60)
    cluster.join(every_pair("broker-2", BROKERS))
    cluster.start("broker-2")
    cluster.wait_until_equal()
    cluster.kill("broker-2")
    assert not [file for file in segments_of(cluster, "broker-2", partition) if b"lostlost" in file.read_bytes()]


def segments_of(cluster, machine, partition):
    topic = cluster.metadata().DescribeTopics(
        stubs.metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic=TOPIC)]), timeout=5
    ).topics[0]
    digits = topic.topic_id.hex()
    name = "-".join([digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:], str(partition)])
    return sorted((cluster.folder(machine) / "data" / name).glob("*.log"))


def test_a_damaged_copy_makes_room_when_the_disk_fills_up(scratch):
    with Cluster(scratch, disk_megabytes=64) as cluster:
        disk = mounted_disk(cluster, "broker-2")
        writer = cluster.prepare()
        writer.write_everywhere(count=15, size=20_000)
        flip_a_bit(cluster, "broker-2", 0)
        cluster.run("partitions", "verify", TOPIC)

        def copies():
            return list(cluster.folder("broker-2").glob("data/*.damaged"))

        until("a copy that is set aside", copies)
        cluster.wait_until_equal()
        assert copies()
        disk.fill()
        until("its removal", lambda: not copies())
        disk.empty()
        cluster.wait_until_equal()
        writer.verify()


def flip_a_bit(cluster, machine, partition):
    """Flips a bit in a closed segment of the partition's log, after the first batch."""
    segments = segments_of(cluster, machine, partition)
    assert len(segments) > 1, "nothing has been closed yet"
    with open(segments[0], "r+b") as file:
        place = os.path.getsize(segments[0]) // 2
        file.seek(place)
        byte = file.read(1)[0]
        file.seek(place)
        file.write(bytes([byte ^ 0x10]))


def test_a_leader_whose_disk_hangs_gives_way_until_it_answers_again(cluster):
    writer = cluster.prepare()
    cluster.ailing.fail("write sync hang")
    writer.write_everywhere(count=2, seconds=20)
    assert "hangs" in cluster.words("brokers", "--disks")
    cluster.ailing.work()
    cluster.wait_until_equal()
    writer.verify()
