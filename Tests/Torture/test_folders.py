"""A replica that is not where it should be must never be taken for an empty one."""

import contextlib
import errno
import shutil
import statistics
import time

import pytest

from Harness.cluster import until
from Harness.records import COMPACT
from Harness.stubs import broker, types
from Torture.ailing import AilingDisk
from Torture.machines import BROKERS
from Torture.test_disks import PARTITIONS, TOPIC, Cluster, Writer

LAST = "broker-1"


class TwoFolders(Cluster):
    """Three brokers with two disk folders each."""

    def start(self, machine):
        before = self.environment
        if machine in BROKERS:
            self.environment = before | {"NEWSWIRE_DATA_FOLDERS": f"{self.folder(machine)}/a,{self.folder(machine)}/b"}
        super().start(machine)
        self.environment = before


@pytest.fixture
def stopped(scratch):
    """A cluster whose brokers have stopped one by one, a writer that has written to all of them, and the last one's logs."""
    with TwoFolders(scratch) as cluster:
        assert cluster.create_topic(TOPIC, PARTITIONS, 3, **{"min.insync.replicas": "1"}) is None
        writer = Writer(cluster)
        writer.write_everywhere(count=3)
        for machine in reversed(BROKERS):
            cluster.terminate(machine)
            until("its end", lambda: cluster.has_ended(machine))
        value = bytes(200)
        logs = [file.parent for file in cluster.folder(LAST).glob("?/*/*.log") if value in file.read_bytes()]
        assert len(logs) == PARTITIONS
        yield cluster, writer, logs


def elsewhere(log):
    return log.parent.with_name({"a": "b", "b": "a"}[log.parent.name]) / log.name


def empty(log):
    shutil.rmtree(log)
    log.mkdir()


@pytest.mark.parametrize("lose", [shutil.rmtree, empty])
def test_the_last_replica_in_sync_does_not_lead_without_its_log(stopped, lose):
    cluster, writer, logs = stopped
    for log in logs:
        lose(log)
    for machine in BROKERS:
        cluster.start(machine)
    until("the brokers", cluster.is_serving)
    until("no leaders", lambda: not any(partition.HasField("leader_id") for partition in cluster.partitions(TOPIC)))
    until("an election", lambda: cluster.run("partitions", "elect", "--unclean", "--accept-loss", TOPIC).returncode == 0)
    cluster.wait_until_equal()
    writer.verify()


def test_a_replica_that_has_only_ever_been_in_another_folder_is_used_and_then_moved(stopped):
    cluster, writer, logs = stopped
    for log in logs:
        log.rename(elsewhere(log))
        (log.parent / "replicas").unlink(missing_ok=True)
    for machine in BROKERS:
        cluster.start(machine)
    until("logs in their own folders", lambda: all(log.exists() for log in logs))
    cluster.wait_until_equal()
    writer.verify()


def test_a_damaged_copy_in_another_folder_does_not_count_against_the_replica(stopped):
    cluster, writer, logs = stopped
    for log in logs:
        (shutil.copytree(log, elsewhere(log)) / "manifest").write_bytes(b"rotten")
    cluster.start(LAST)
    writer.verify()


def test_a_replica_that_cannot_be_deleted_leaves_its_disk_in_use(stopped):
    cluster, writer, logs = stopped
    cluster.start(LAST)
    writer.verify()
    (logs[0] / "foreign").mkdir()
    cluster.words("topics", "delete", TOPIC)
    until("the attempt", lambda: "replica not deleted" in cluster.log(LAST).read_text())
    assert "disk folder failed" not in cluster.log(LAST).read_text()


def written_to_ailing_folder(cluster):
    """The partitions that have a `Writer`'s record in the first folder of broker 2."""
    logs = [file.parent for file in cluster.folder("broker-2").glob("a/*/*.log") if bytes(200) in file.read_bytes()]
    return {int(log.name.rpartition("-")[2]) for log in logs}


@contextlib.contextmanager
def hanging_reads(scratch, environment, partitions=24, **configuration):
    """Yields a cluster, a writer, and the partitions that broker 2 leads: in the folder that hangs, and in the other."""
    cluster = TwoFolders(scratch, environment={"NEWSWIRE_LOOPS": "1"} | environment)
    cluster.ailing = AilingDisk(cluster.folder("broker-2") / "a")
    with cluster:
        assert cluster.create_topic(TOPIC, partitions, 1, **configuration) is None
        led = {p.partition for p in cluster.partitions(TOPIC) if p.leader_id == 2}
        writer = Writer(cluster)
        for partition in led:
            writer.write(partition)
        hanging = written_to_ailing_folder(cluster)
        assert hanging and led - hanging
        cluster.ailing.fail("read hang")
        yield cluster, writer, hanging, led - hanging


def test_a_leader_goes_on_sending_from_its_other_folder_when_one_hangs(scratch):
    with hanging_reads(scratch, {}, partitions=48) as (cluster, _, hanging, others):

        def copied():
            return {p.partition for p in cluster.partitions(TOPIC) if 1 in p.in_sync_replicas} & (hanging | others)

        # More than a leader has in flight to the replicas of one broker that are catching up.
        assert len(hanging) > 4
        for partitions in hanging, others:
            cluster.words("partitions", "reassign", *(f"{TOPIC}:{partition}=2,1" for partition in partitions))
        until("copies from the other folder", lambda: copied() == others, 30)
        cluster.ailing.work()
        until("the rest", lambda: copied() == hanging | others, 30)


def wait_for_logs(cluster, partitions, what, condition, seconds=60):
    """Waits until a condition holds for these logs of broker 2."""
    request = broker.DescribeLogsRequest(topics=[{"topic": TOPIC, "partitions": partitions}])
    describe = cluster.broker("broker-2").DescribeLogs
    until(what, lambda: all(map(condition, describe(request, timeout=30, wait_for_ready=True).logs)), seconds)


def test_the_scrub_goes_on_with_the_other_folder_while_one_hangs(scratch):
    def wait_for_a_pass(partitions):
        since = time.time() * 1000
        wait_for_logs(cluster, partitions, "a pass", lambda log: log.scrub.ended_ms > since)

    with hanging_reads(scratch, {"NEWSWIRE_SCRUB_INTERVAL": "1s"}) as (cluster, _, hanging, others):
        # A round that has begun may end without meeting the disk.
        for _ in range(3):
            wait_for_a_pass(others)
        cluster.ailing.work()
        wait_for_a_pass(hanging)


def test_compaction_goes_on_with_the_other_folder_while_one_hangs(scratch):
    environment = {"NEWSWIRE_COMPACTION_CHECK_INTERVAL": "100ms"}
    with hanging_reads(scratch, environment, **COMPACT) as (cluster, writer, hanging, others):
        stuck, other = min(hanging), min(others)
        for _ in range(3):
            writer.write(stuck, size=20_000, key=b"key")
        wait_for_logs(cluster, [stuck], "a compaction", lambda log: log.compaction.run.started_ms)
        for _ in range(3):
            writer.write(other, size=20_000, key=b"key")
        wait_for_logs(cluster, [other], "the other folder's turn", lambda log: log.compaction.cleaned_end_offset, 120)
        cluster.ailing.work()
        wait_for_logs(cluster, [stuck], "another attempt", lambda log: log.compaction.cleaned_end_offset)


@pytest.mark.parametrize("calls", ["write sync", "write sync hang"])
def test_a_follower_goes_on_copying_to_its_other_folder_when_one_fails(scratch, calls):
    cluster = TwoFolders(scratch, environment={"NEWSWIRE_LOOPS": "1"})
    cluster.ailing = AilingDisk(cluster.folder("broker-2") / "a")
    with cluster:
        assert cluster.create_topic(TOPIC, 24, 3) is None
        assert cluster.create_topic("late", 3, 1) is None
        cluster.wait_in_sync()
        writer = Writer(cluster)
        for partition in range(24):
            writer.write(partition)
        failing = {int(log.name.rpartition("-")[2]) for log in cluster.folder("broker-2").glob("a/*-*-*-*-*-*")}
        followed = next(p.partition for p in cluster.partitions(TOPIC) if p.leader_id == 1 and p.partition in failing)
        late = next(p.partition for p in cluster.partitions("late") if p.leader_id == 1)
        request = broker.ProduceRequest(topic="late", partition=late, records=[types.Record(value=b"to be copied")])
        cluster.broker("broker-1").Produce(request, timeout=10)
        cluster.ailing.fail(calls)
        # More than a leader has in flight to the replicas of one broker that are catching up.
        for _ in range(8):
            writer.write(followed, seconds=40, size=900_000)
        cluster.words("partitions", "reassign", f"late:{late}=1,2")
        until("a copy on broker 2", lambda: 2 in cluster.partitions("late")[late].in_sync_replicas, 30)


@pytest.mark.timed
def test_a_follower_with_a_full_folder_does_not_hold_up_the_partitions_in_its_other_one(scratch):
    cluster = TwoFolders(scratch, environment={"NEWSWIRE_LOOPS": "1"})
    cluster.ailing = AilingDisk(cluster.folder("broker-2") / "a")
    with cluster:
        assert cluster.create_topic(TOPIC, 48, 3) is None
        cluster.wait_in_sync()
        led = {p.partition for p in cluster.partitions(TOPIC) if p.leader_id == 1}
        writer = Writer(cluster)
        for partition in led:
            writer.write(partition)
        full = written_to_ailing_folder(cluster)
        assert len(full) > 3 and led - full
        # It would take the replicas out of their in-sync sets at once.
        cluster.terminate("coordinator-1")
        until("its end", lambda: cluster.has_ended("coordinator-1"))
        cluster.ailing.fail(f"write error={errno.ENOSPC}")
        times = []
        # Far more than a leader has in flight to one broker.
        for _ in range(10):
            for partition in sorted(full)[:4]:
                request = broker.ProduceRequest(topic=TOPIC, partition=partition, acks=broker.ACKS_LEADER, records=[{"value": bytes(900_000)}])
                cluster.broker("broker-1").Produce(request, timeout=10)
            began = time.monotonic()
            writer.write(min(led - full))
            times.append(time.monotonic() - began)
        # Held up, most would wait for the second after which the full ones ask again.
        assert statistics.median(times) < 0.4, times
