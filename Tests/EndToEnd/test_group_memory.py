"""Members and offsets stay in a group coordinator's memory, which `limits.group-bytes` keeps a client from filling."""

import grpc
import pytest

from Harness.admin import command
from Harness.cluster import Cluster, peak_bytes, until
from Harness.stubs import groups, reason

LIMIT = 16 << 20
WIDE = 1000


def join(cluster, group):
    """Returns the details of the refusal, if there is one. So does `commit`."""
    try:
        cluster.groups().Heartbeat(groups.HeartbeatRequest(group=group, member_id="m", topics=["wide"]), timeout=60)
    except grpc.RpcError as error:
        return reason(error), error.details()
    return None


def commit(cluster, group, **member):
    offsets = [{"topic": "wide", "partition": number} for number in range(WIDE)]
    error = cluster.groups().CommitOffsets(groups.CommitOffsetsRequest(group=group, offsets=offsets, **member), timeout=60).offsets[0].error
    return (error.reason, error.message) if error.reason else None


@pytest.mark.parametrize("grow", [join, commit])
def test_groups_stop_growing_and_their_members_work_on(tmp_path, grow):
    with Cluster(tmp_path, "--brokers", "1", environment={"NEWSWIRE_LIMITS_GROUP_BYTES": "16MiB"}) as cluster:
        cluster.create_topic("wide", WIDE)
        early = cluster.groups().Heartbeat(groups.HeartbeatRequest(group="early", member_id="m", topics=["wide"]), timeout=60)
        before = peak_bytes(cluster.pid("group-coordinator-1"))
        refusal = next(filter(None, (grow(cluster, f"g{number}") for number in range(200))))
        assert refusal[0] == "RESOURCE_EXHAUSTED" and "limits.group-bytes" in refusal[1]
        assert LIMIT <= cluster.metric("newswire_group_coordinator_group_bytes", "group-coordinator") < 1.05 * LIMIT
        assert peak_bytes(cluster.pid("group-coordinator-1")) - before < 2 * LIMIT
        assert commit(cluster, "early", member_id="m", member_epoch=early.member_epoch) is None
        command(cluster, "topics", "delete", "wide")
        until("room for a member", lambda: join(cluster, "late") is None)
