"""What an operator sees of a cluster: its brokers, partitions and logs, and the output of commands."""

import grpc

from Harness.cluster import until
from Harness.stubs import broker, metadata, types


def again(call, *rest, **options):
    """Repeats a call until it is answered, as a client does after a lost connection.

    Writes with an unknown outcome are repeated too: duplicates do not change a key's latest value."""

    def answer():
        try:
            return call(*rest, timeout=20, wait_for_ready=True, **options)
        except grpc.RpcError as error:
            assert error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.UNKNOWN), error
            return None

    return until("an answer", answer, seconds=60)


def command(cluster, *words, status=0, seconds=60):
    done = cluster.run(*words, seconds=seconds)
    assert done.returncode == status, (words, done.stdout, done.stderr)
    return done.stdout.decode() if status == 0 else done.stderr.decode()


def active(cluster, timeout=5):
    nodes = cluster.metadata().DescribeCluster(metadata.DescribeClusterRequest(), timeout=timeout).nodes
    return {n.id for n in nodes if n.role == metadata.NODE_ROLE_BROKER and n.state == metadata.NODE_STATE_ACTIVE}


def partitions(cluster, topic, timeout=5):
    request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic=topic)])
    described = cluster.metadata().DescribeTopics(request, timeout=timeout).topics[0]
    assert not described.HasField("error"), described.error
    return described.partitions


def partition(cluster, topic):
    """The first partition."""
    return partitions(cluster, topic, timeout=20)[0]


def is_settled(cluster, topic, replicas):
    """True if every partition has the wanted replicas, all in sync, and no move is in progress."""
    now = partitions(cluster, topic)
    return all(
        list(partition.replicas) == list(wanted)
        and sorted(partition.in_sync_replicas) == sorted(wanted)
        and not partition.target_replicas
        for partition, wanted in zip(now, replicas, strict=True)
    )


def wait_until_settled(cluster, topic, replicas):
    until(f"{topic} on {replicas}", lambda: is_settled(cluster, topic, replicas), 60)


def every_log(cluster, topic, on=(1, 2, 3)):
    """The brokers' descriptions of a topic's replicas."""
    request = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic=topic)])
    return [log for number in on for log in again(cluster.broker(number).DescribeLogs, request).logs]
