"""What the commands for groups say and do if partitions cannot be served, or have become shorter."""

import json
import os
import signal

import pytest

from Harness import stubs
from Harness.admin import command, partitions, wait_until_settled
from Harness.cluster import Cluster, until


def described(cluster, group):
    return json.loads(command(cluster, "groups", "describe", group, "--output", "json"))


def test_a_shift_that_fails_for_one_partition_moves_none(cluster, newswire, topic):
    assert newswire("produce", topic, "--partition", 0, stdin="a\nb\n")[0] == 0
    command(cluster, "groups", "reset-offsets", topic, "--topic", topic, "--to", "earliest")
    status, _, complaint = newswire("groups", "reset-offsets", topic, "--topic", f"{topic}:0,99", "--shift", 1)
    assert described(cluster, topic)["lag"] == 2
    assert status == 1 and "Nothing was changed" in complaint


def test_a_lag_that_is_partly_unknown_does_not_pass_for_none(tmp_path):
    with Cluster(tmp_path, "--brokers", "3", "--no-restart") as three:
        three.create_topic("spread", partitions=2, replication_factor=1)
        command(three, "partitions", "reassign", "spread:0=1", "spread:1=3")
        wait_until_settled(three, "spread", [[1], [3]])
        until("copies of the offsets", lambda: all(
            len(shard.in_sync_replicas) == 3 for shard in partitions(three, "__consumer_offsets")))
        command(three, "groups", "reset-offsets", "readers", "--topic", "spread", "--to", "latest")
        assert described(three, "readers")["lag"] == 0
        os.kill(three.pid("broker-3"), signal.SIGKILL)
        until("no leader", lambda: not partitions(three, "spread")[1].HasField("leader_id"))
        assert described(three, "readers")["lag"] is None
        assert "at least 0; unknown in 1 of 2 partitions" in command(three, "groups", "describe", "readers")


@pytest.mark.parametrize("start, first", [("beginning", ["a", "b"]), ("end", [])])
def test_a_commit_beyond_the_end_does_not_hide_the_records_before_it(cluster, newswire, topic, start, first):
    def read():
        return command(cluster, "consume", topic, "--group", topic, "--until-end", "--from", start).split()

    assert newswire("produce", topic, "--partition", 0, stdin="a\nb\n")[0] == 0
    offsets = [stubs.groups.OffsetToCommit(topic=topic, partition=number, offset=100) for number in range(3)]
    cluster.groups().CommitOffsets(stubs.groups.CommitOffsetsRequest(group=topic, offsets=offsets), timeout=20)
    assert read() == first
    assert newswire("produce", topic, "--partition", 0, stdin="c\n" * 200)[0] == 0
    assert read() == ["c"] * 200
