"""What an operator is told while nodes are missing or replicas are damaged."""

import json
import os
import signal
import socket
import time
from contextlib import ExitStack

import pytest

from Harness.admin import active, command
from Harness.cluster import Cluster, hanging, until

SHORT_TIMES = {
    "NEWSWIRE_BALANCE_ENABLED": "false",
    "NEWSWIRE_GROUPS_SESSION_TIMEOUT": "3s",
    "NEWSWIRE_GROUPS_HEARTBEAT": "500ms",
}


@pytest.fixture
def three(tmp_path):
    """Three brokers. Nodes that are killed stay down."""
    with Cluster(tmp_path, "--brokers", "3", "--no-restart", environment=SHORT_TIMES) as running:
        until("all brokers", lambda: len(active(running)) == 3)
        yield running


def kill(cluster, *nodes):
    for node in nodes:
        os.kill(cluster.pid(node), signal.SIGKILL)
        until(f"the end of {node}", lambda node=node: cluster.pid(node) is None)


def states(cluster, *words):
    return [row["state"] for row in json.loads(command(cluster, "partitions", "list", *words, "--output", "json"))]


def is_out_of_touch(cluster):
    return json.loads(command(cluster, "cluster", "describe", "--output", "json"))["out_of_touch"]


@pytest.mark.parametrize("words", [("topics", "list"), ("groups", "list"), ("produce",), ("consume", "--until-end")])
def test_one_bootstrap_node_that_answers_is_enough(cluster, newswire, topic, words):
    with ExitStack() as sockets:
        # Connections are accepted, and then nothing happens: as with a process that is stopped.
        mute = [sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(4)]
        bootstrap = ",".join(f"localhost:{port}" for port in (*mute, cluster.port("broker")))
        named = (topic,) if words[0] in ("produce", "consume") else ()
        status, _, complaint = newswire(*words, *named, "--bootstrap", bootstrap, stdin="a\n")
    assert status == 0, complaint


def test_without_the_coordinator_nothing_passes_for_healthy(three):
    three.create_topic("news", 1, on=[3, 1, 2], **{"retention.ms": "86400000"})
    assert not is_out_of_touch(three) and states(three, "news", "--unhealthy") == []
    kill(three, "coordinator-1", "broker-3")
    until("a node that misses the coordinator", lambda: is_out_of_touch(three))
    for words in ("brokers",), ("partitions", "list"), ("partitions", "describe", "news"), ("topics", "describe", "news"):
        done = three.run(*words)
        assert done.returncode == 0 and b"may be outdated" in done.stderr, (words, done.stderr)
    assert b"retention.ms=86400000" in done.stdout
    done = three.run("partitions", "list", "news", "--unhealthy")
    assert done.returncode == 1 and b"broker 3: does not answer" in done.stdout and b"may be outdated" in done.stderr
    assert b"Broker 3: " in done.stderr
    complaint = command(three, "topics", "create", "more", "--timeout", "2s", status=1)
    assert "no coordinator answers" in complaint and "--bootstrap" not in complaint


def test_who_waits_for_a_leader_that_nobody_can_replace_is_told_so(three):
    three.create_topic("news", 1, on=[3, 1, 2])
    kill(three, "coordinator-1", "broker-3")
    with three.begin("consume", "news") as reader, three.begin("produce", "news") as writer:
        writer.stdin.write(b"a\n")
        writer.stdin.flush()
        began = time.monotonic()
        complaints = [process.stderr.readline() for process in (reader, writer)]
        reader.kill()
        writer.kill()
    assert time.monotonic() - began < 25 and all(b"Still trying" in line for line in complaints), complaints


def test_missing_brokers_are_named_and_stop_groups_and_benchmarks_visibly(three):
    def loading():
        return three.metric("newswire_group_coordinator_shards_loading", "group-coordinator")

    three.create_topic("single", 1, on=[3])
    three.create_topic("news", 1, on=[1, 2, 3])
    until("all shards", lambda: command(three, "groups", "list") is not None and loading() == 0)
    kill(three, "broker-2", "broker-3")
    until("the loss of both", lambda: active(three) == {1})
    assert states(three, "single")[0].startswith("no leader; waiting for broker 3;")
    command(three, "groups", "reset-offsets", "g", "--topic", "news", "--to", "0", "--timeout", "2s", status=1)
    until("a shard that cannot be loaded", lambda: loading() > 0)
    complaint = command(three, "bench", "latency", "--topic", "news", "--records", "10", "--timeout", "8s", status=1)
    assert "Still trying" in complaint


def test_a_damaged_only_replica_needs_attention_until_that_segment_is_deleted(tmp_path):
    with Cluster(tmp_path) as single:
        single.create_topic("rotten")
        assert single.run("produce", "rotten", stdin=b"a" * 1000 + b"\nc\n").returncode == 0
        assert states(single, "--unhealthy") == []
        with open(next(file for file in tmp_path.glob("broker-1/**/*.log") if b"a" * 1000 in file.read_bytes()), "r+b") as log:
            log.seek(500)
            log.write(b"b")
        command(single, "partitions", "verify", "rotten", status=1)
        assert until("the damage", lambda: states(single, "--unhealthy"))[0].startswith("broker 1: ")
        described = json.loads(command(single, "partitions", "describe", "rotten", "--output", "json"))
        assert described["partitions"][0]["end_offset"] == 2
        command(single, "partitions", "delete-records", "rotten:0", "--before", "1")
        time.sleep(1.5)
        assert single.metric("newswire_broker_replicas_damaged") == 1
        command(single, "partitions", "delete-records", "rotten", "--before", "end")
        until("a whole replica", lambda: states(single, "--unhealthy") == [])
        assert single.metric("newswire_broker_replicas_damaged") == 0
        assert single.run("produce", "rotten", stdin=b"d\n").returncode == 0
        command(single, "partitions", "verify", "rotten")


def test_a_partition_that_waits_after_a_backup_asks_for_no_unclean_election(tmp_path):
    with Cluster(tmp_path, "--brokers", "3", environment=SHORT_TIMES) as restored:
        until("all brokers", lambda: len(active(restored)) == 3)
        restored.create_topic("news", 1, 3)
        with hanging(restored.pid("broker-3")):
            (tmp_path / "coordinator-1/data/backup").touch()
            restored.restart("coordinator-1")
            until("the doubt", lambda: "from a backup" in states(restored, "news")[0], 60)
            assert "unclean" not in states(restored, "news")[0]
        until("a leader", lambda: states(restored, "news") == ["ok"], 60)


def test_a_member_that_loses_its_group_says_what_is_not_committed(three):
    three.create_topic("news", 1, 3)
    assert three.run("produce", "news", stdin=b"a\n").returncode == 0
    with three.begin("consume", "news", "--group", "g") as member:
        assert member.stdout.readline() == b"a\n"
        kill(three, "group-coordinator-1")
        deadline = time.monotonic() + 40
        while b"not committed" not in (line := member.stderr.readline()) and line and time.monotonic() < deadline:
            pass
        member.kill()
    assert b"has lost 1 of the group's partitions" in line


def test_a_broker_that_waits_for_the_coordinator_does_not_seem_empty(tmp_path):
    with Cluster(tmp_path, "--brokers", "2") as two:
        until("both brokers", lambda: len(active(two)) == 2)
        # First in line, and of no use.
        bootstrap = ("--bootstrap", ",".join(f"localhost:{two.port('broker', number)}" for number in (2, 1)))
        with hanging(two.pid("coordinator-1")):
            two.restart("broker-2")
            until("the word", lambda: b"waits for the coordinator" in two.run("brokers", "--disks", *bootstrap).stdout, 60)


def test_a_producer_whose_broker_stops_answering_does_not_blame_the_bootstrap_address(tmp_path):
    with Cluster(tmp_path) as own:
        own.create_topic("news")
        with own.begin("produce", "news", "--timeout", "2s") as producer:
            producer.stdin.write(b"a\n")
            producer.stdin.flush()
            until("the first line", lambda: own.run("consume", "news", "--from", "beginning", "--until-end").stdout)
            with hanging(own.pid("coordinator-1")), hanging(own.pid("broker-1")):
                complaint = producer.communicate(b"b\n", timeout=60)[1].decode()
    assert "1 of 2 lines were written" in complaint and "--bootstrap" not in complaint
    assert "newswire cluster describe" in complaint
