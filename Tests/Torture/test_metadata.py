"""A coordinator that has lost metadata must not make brokers lose records."""

import shutil

import pytest

from Harness.cluster import until
from Torture.test_disks import TOPIC, Cluster

COORDINATOR = "coordinator-1"


@pytest.fixture
def cluster(scratch):
    with Cluster(scratch) as cluster:
        yield cluster


def produce(cluster, line):
    assert cluster.run("produce", TOPIC, "--partition", "0", stdin=line).returncode == 0


def back_up(cluster, mark="backup"):
    data = cluster.folder(COORDINATOR) / "data"
    cluster.kill(COORDINATOR)
    (shutil.copytree(data, data.with_name("copy")) / mark).touch()
    cluster.start(COORDINATOR)
    until("the coordinator", cluster.is_serving)


def restore(cluster, first):
    data = cluster.folder(COORDINATOR) / "data"
    cluster.kill(*cluster.processes)
    shutil.rmtree(data)
    data.with_name("copy").rename(data)
    cluster.start_first(first)
    assert not (data / "backup").exists() and not (data / "lost-writes").exists()


# The second mark is left by a journal that has rotted.
@pytest.mark.parametrize("mark", ["backup", "lost-writes"])
def test_a_backup_elects_the_most_complete_replica_and_gives_no_number_twice(cluster, mark):
    writer = cluster.prepare()
    back_up(cluster, mark)
    cluster.kill("broker-3")
    writer.write_everywhere(count=3)
    produce(cluster, "before")
    restore(cluster, first="broker-3")
    produce(cluster, "after")
    cluster.wait_until_equal()
    writer.verify()
    assert {"before", "after"} <= set(cluster.words("consume", TOPIC, "--group", "g", "--until-end").splitlines())


def test_a_backup_finds_replicas_on_a_disk_that_it_does_not_know(cluster):
    writer = cluster.prepare(**{"min.insync.replicas": "1"})
    back_up(cluster)
    cluster.kill("broker-1")
    shutil.rmtree(cluster.folder("broker-1") / "data")
    cluster.start("broker-1")
    until("the new disk", lambda: cluster.log("broker-1").read_text().count('"registered"') > 1)
    cluster.wait_in_sync()
    cluster.kill("broker-2", "broker-3")
    writer.write_everywhere(count=3)
    restore(cluster, first="broker-3")
    cluster.wait_until_equal()
    writer.verify()


def zero_a_sector(log):
    with open(log, "r+b") as file:
        file.seek(512)
        file.write(bytes(512))


@pytest.mark.parametrize("spoil", [zero_a_sector, lambda log: shutil.rmtree(log.parent)], ids=["sector", "log"])
def test_a_coordinator_does_not_start_with_less_than_it_had(cluster, spoil):
    cluster.restart(COORDINATOR)
    cluster.words("topics", "create", TOPIC)
    cluster.kill(COORDINATOR)
    spoil(next(cluster.folder(COORDINATOR).glob("data/*/*.log")))
    cluster.start(COORDINATOR)
    assert cluster.processes[COORDINATOR].wait(10) == 1
    del cluster.processes[COORDINATOR]


def test_a_coordinator_does_not_start_if_it_cannot_tell_whether_it_has_a_backup(cluster):
    cluster.kill(COORDINATOR)
    # Looking at a link to itself fails, as on a bad disk.
    (cluster.folder(COORDINATOR) / "data" / "backup").symlink_to("backup")
    cluster.start(COORDINATOR)
    assert cluster.processes[COORDINATOR].wait(10) == 1
    del cluster.processes[COORDINATOR]
    assert "data/backup" in cluster.log(COORDINATOR).read_text()
