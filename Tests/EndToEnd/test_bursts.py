"""Hundreds of calls at once that each ask for milliseconds of work. Other connections are served in between.

Waits are counted in answers, not in seconds: what a call costs depends on the machine.
"""

from concurrent.futures import ThreadPoolExecutor

import pytest

from Harness.cluster import Cluster, peak_bytes
from Harness.http2 import Peer
from Harness.stubs import broker, coordinator, groups, metadata

CALLS, PARTITIONS = 900, 2000
WIDE = [{"topic": "wide"}]
BURSTS = {
    "Metadata/DescribeTopics": ("broker", metadata.DescribeTopicsRequest(topics=WIDE)),
    "Metadata/WatchTopics": ("broker", metadata.WatchTopicsRequest(topics=WIDE)),
    "Coordinator/DescribeConfigs": ("coordinator", coordinator.DescribeConfigsRequest(topics=WIDE * 100)),
    "GroupCoordinator/FetchOffsets": ("group-coordinator", groups.FetchOffsetsRequest(group="g", topics=WIDE)),
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Its services have one loop each, so whatever holds up a loop holds up everybody."""
    with Cluster(tmp_path_factory.mktemp("cluster"), environment={"NEWSWIRE_LOOPS": "1"}) as running:
        running.create_topic("wide", PARTITIONS)
        places = [{"topic": "wide", "partition": number} for number in range(PARTITIONS)]
        # Waits for the logs.
        running.broker().ListOffsets(broker.ListOffsetsRequest(partitions=places), timeout=60)
        running.groups().CommitOffsets(groups.CommitOffsetsRequest(group="g", offsets=places), timeout=60)
        yield running


def test_calls_that_wait_for_brokers_are_handled_a_few_at_a_time(cluster):
    with Peer(cluster, "group-coordinator") as peer:
        request = groups.DescribeGroupsRequest(groups=["g"], include_lag=True)
        peer.call_without_reading("GroupCoordinator/DescribeGroups", request, 300)
        peer.await_headers(50)
    # All at once take over 400 MB.
    assert peak_bytes(cluster.pid("group-coordinator-1")) < 200e6


@pytest.mark.parametrize("method", BURSTS)
def test_the_calls_of_one_connection_give_way(cluster, method):
    role, request = BURSTS[method]
    other, answers = cluster.metadata(role), 0
    other.DescribeCluster(metadata.DescribeClusterRequest(), timeout=60)
    with Peer(cluster, role) as peer, ThreadPoolExecutor() as pool:
        peer.call_without_reading(method, request, CALLS)
        burst = pool.submit(peer.await_headers, CALLS)
        while not burst.done():
            other.DescribeCluster(metadata.DescribeClusterRequest(), timeout=60)
            answers += 1
        burst.result()
    print(f"{answers} answers")
    assert answers > 15
