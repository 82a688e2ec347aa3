"""A broker that keeps its lease, but that the other brokers cannot reach."""

import time

import pytest

from Harness.cluster import until
from Torture.machines import BROKERS, every_pair
from Torture.test_disks import TOPIC, Cluster

BALANCE_SECONDS = 10
UNREACHABLE = "newswire_broker_peers_unreachable"


@pytest.fixture
def cluster(scratch):
    with Cluster(scratch) as cluster:
        yield cluster


def test_a_leader_that_is_cut_off_from_its_followers_is_replaced(cluster):
    writer = cluster.prepare()
    cluster.cut(every_pair("broker-2", BROKERS))
    cluster.wait_until_led_elsewhere(2)
    writer.write_everywhere(count=1, seconds=40)
    assert [cluster.metric(machine, UNREACHABLE) for machine in BROKERS] == [1, 2, 1]
    cluster.join(every_pair("broker-2", BROKERS))
    until("all reaching each other", lambda: not any(cluster.metric(machine, UNREACHABLE) for machine in BROKERS))
    cluster.wait_in_sync()
    writer.verify()


@pytest.mark.parametrize(
    ("other", "cause"),
    [("broker-3", "another process answers"), ("coordinator-1", "there is no method"), ("group-coordinator-1", "is for coordinator")],
)
def test_a_broker_that_advertises_the_address_of_another_node_follows_but_does_not_lead(cluster, other, cause):
    writer = cluster.prepare()
    cluster.terminate("broker-2")
    until("its end", lambda: cluster.has_ended("broker-2"))
    file = cluster.folder("broker-2") / "node.yaml"
    right, wrong = (f"advertised: '{cluster.address(machine)}'" for machine in ("broker-2", other))
    file.write_text(file.read_text().replace(right, wrong))
    host = cluster.network.address(other)
    cluster.run_tool("certs", "issue", "broker", "2", "--dir", cluster.tls, "--host", host, "--force")
    cluster.start("broker-2")
    until("the findings", lambda: [cluster.metric(machine, UNREACHABLE) for machine in ("broker-1", "broker-3")] == [1, 1], 30)
    # From the next heartbeats on, it gets no leaderships.
    time.sleep(2)
    assert cause in cluster.log("broker-1").read_text()
    cluster.wait_until_led_elsewhere(2)
    cluster.wait_in_sync()
    epochs = [partition.leader_epoch for partition in cluster.partitions(TOPIC)]
    time.sleep(BALANCE_SECONDS + 1)
    assert [partition.leader_epoch for partition in cluster.partitions(TOPIC)] == epochs
    writer.write_everywhere(count=3)
    writer.verify()
