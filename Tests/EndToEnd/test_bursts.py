"""Hundreds of calls at once that each ask for milliseconds of work. Other connections are served in between."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from Harness.cluster import Cluster, peak_bytes
from Harness.http2 import Peer
from Harness.stubs import broker, coordinator, groups, metadata

CALLS, PARTITIONS = 900, 5000
WIDE = [{"topic": "wide"}]
BURSTS = {
    "Metadata/DescribeTopics": ("broker", metadata.DescribeTopicsRequest(topics=WIDE)),
    "Metadata/WatchTopics": ("broker", metadata.WatchTopicsRequest(topics=WIDE)),
    "Coordinator/DescribeConfigs": ("coordinator", coordinator.DescribeConfigsRequest(topics=WIDE * 300)),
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
        frames = peer.frames_until(lambda frame: frame[0] == 1 and frame[2] > 50)
    assert not any(kind == 1 and flags & 1 for kind, flags, _, _ in frames), "a call has failed"
    # All at once take a gigabyte.
    assert peak_bytes(cluster.pid("group-coordinator-1")) < 300e6


@pytest.mark.parametrize("method", BURSTS)
def test_the_calls_of_one_connection_give_way(cluster, method):
    role, request = BURSTS[method]
    other = cluster.metadata(role)
    other.DescribeCluster(metadata.DescribeClusterRequest(), timeout=60)
    with Peer(cluster, role) as peer, ThreadPoolExecutor() as pool:
        peer.call_without_reading(method, request, CALLS)
        burst = pool.submit(peer.await_headers, CALLS)
        for _ in range(12):
            other.DescribeCluster(metadata.DescribeClusterRequest(), timeout=60)
        assert not burst.done()
        peer.socket.shutdown(socket.SHUT_RDWR)
