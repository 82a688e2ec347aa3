"""A coordinator that has lost metadata must not make brokers lose records."""

import shutil
import time

import pytest

from Harness.cluster import until
from Torture.machines import MACHINES
from Torture.test_disks import TOPIC, Cluster

COORDINATOR = "coordinator-1"


@pytest.fixture
def cluster(scratch):
    with Cluster(scratch) as cluster:
        yield cluster


def produce(cluster, line):
    assert cluster.run("produce", TOPIC, "--partition", "0", stdin=line).returncode == 0


def test_a_backup_elects_the_most_complete_replica_and_gives_no_number_twice(cluster):
    writer = cluster.prepare()
    data = cluster.folder(COORDINATOR) / "data"
    cluster.kill(COORDINATOR)
    backup = shutil.copytree(data, data.with_name("copy"))
    (backup / "backup").touch()
    cluster.start(COORDINATOR)
    cluster.kill("broker-3")
    writer.write_everywhere(count=3)
    produce(cluster, "before")
    cluster.kill(*cluster.processes)
    shutil.rmtree(data)
    backup.rename(data)

    early = (COORDINATOR, "broker-3")
    for machine in early:
        cluster.start(machine)
    until("the outdated broker", lambda: cluster.log("broker-3").read_text().count('"registered"') > 1)
    time.sleep(0.5)
    for machine in set(MACHINES) - set(early):
        cluster.start(machine)
    produce(cluster, "after")
    until("leaders", lambda: cluster.is_serving() and all(cluster.leaders()))
    cluster.wait_until_equal()
    writer.verify()
    assert {"before", "after"} <= set(cluster.words("consume", TOPIC, "--group", "g", "--until-end").splitlines())
    assert not (data / "backup").exists()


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
