"""Messages to a user who waits for a cluster that does not answer."""

import os
import signal
import time
from pathlib import Path

import pytest

from Harness.cluster import Cluster, hanging, suspend, until


@pytest.fixture
def hung(cluster):
    """Suspends the only broker until the end of the test."""
    suspend(cluster.pid("broker-1"))
    yield
    os.kill(cluster.pid("broker-1"), signal.SIGCONT)
    # Its lease may have ended meanwhile.
    until("the broker's return", cluster.is_serving)


def test_a_writer_gives_up_after_its_timeout(topic, newswire, hung):
    status, _, complaint = newswire("produce", topic, "--timeout", "1s", stdin="a\n", seconds=40)
    assert status == 1 and "cannot reach" not in complaint, complaint


def test_who_waits_is_told_why_and_may_give_up(cluster, topic, begin, newswire, hung, tmp_path):
    said, read, complaint = (tmp_path / name for name in ("said", "read", "complaint"))
    (tmp_path / "lines").write_text("a\n")
    with (tmp_path / "lines").open() as lines, said.open("wb") as errors:
        producer = begin("produce", topic, stdin=lines, stderr=errors)
    with read.open("wb") as output, complaint.open("wb") as errors:
        begin("consume", topic, stdout=output, stderr=errors)
    until("a word to the reader", lambda: "Still trying after" in complaint.read_text(), 30)
    until("a word to the writer", lambda: "Still trying after" in said.read_text(), 30)
    producer.send_signal(signal.SIGINT)
    until("a word about the end", lambda: "press Ctrl-C again to give up" in said.read_text(), 30)
    producer.send_signal(signal.SIGINT)
    assert producer.wait(5) == 130
    assert "not everything was finished" in said.read_text()
    os.kill(cluster.pid("broker-1"), signal.SIGCONT)
    assert newswire("produce", topic, stdin="b\n", seconds=60)[0] == 0
    until("the record", lambda: "b\n" in read.read_text(), 30)


def test_sigterm_ends_who_cannot_finish(topic, begin, hung, tmp_path):
    (tmp_path / "lines").write_text("a\n")
    with (tmp_path / "lines").open() as lines, (tmp_path / "said").open("wb") as errors:
        producer = begin("produce", topic, stdin=lines, stderr=errors)
    until("a word to the writer", lambda: "Still trying after" in (tmp_path / "said").read_text(), 30)
    producer.send_signal(signal.SIGTERM)
    assert producer.wait(20) == 130
    assert "after SIGTERM" in (tmp_path / "said").read_text()


def test_a_broker_whose_replicas_can_go_nowhere(newswire, topic):
    status, output, complaint = newswire("brokers", "drain", 1, "--dry-run")
    assert status == 0 and "can be drained" in output
    assert "no other broker can take them" in complaint
    status, output, complaint = newswire("brokers", "drain", 1, "--wait", seconds=60)
    assert status == 1 and "no other broker can take them" in complaint
    assert newswire("brokers", "drain", 1, "--cancel")[0] == 0


def test_a_wait_for_a_drain_ends_when_the_drain_is_cancelled(newswire, begin, topic):
    waiting = begin("brokers", "drain", 1, "--wait")
    until("the drain", lambda: "draining" in newswire("brokers")[1])
    assert newswire("brokers", "drain", 1, "--cancel")[0] == 0
    assert waiting.wait(30) == 1 and b"has been cancelled" in waiting.stderr.read()
    assert "draining" not in newswire("brokers")[1]


def test_a_broker_that_hangs_is_named_and_waited_for_only_once(tmp_path):
    with Cluster(tmp_path, "--brokers", "3", environment={"NEWSWIRE_BROKERS_LEASE": "60s"}) as three:
        three.create_topic("wide", partitions=20, replication_factor=3)
        with hanging(three.pid("broker-3")):
            described, verified = [three.run("partitions", command, "wide", seconds=60) for command in ("describe", "verify")]
            disks = three.run("brokers", "--disks", "--timeout", "8s", seconds=60)
    assert described.stdout.count(b"broker 3: does not answer") == 20
    assert verified.returncode == 1 and verified.stdout.count(b"not compared: unreachable") == 20
    assert (disks.stdout.count(b" ok\n"), disks.stdout.count(b"does not answer")) == (2, 1)


def test_a_waiting_consumer_does_not_connect_to_further_nodes(cluster, newswire, begin, topic):
    def sockets():
        return sum(os.readlink(entry).startswith("socket:") for entry in Path(f"/proc/{reader.pid}/fd").iterdir())

    newswire("produce", topic, stdin="first\n")
    reader = begin("consume", topic, "--from", "beginning", "-b", f"localhost:{cluster.port('broker')}")
    assert reader.stdout.readline() == b"first\n"
    before = sockets()
    # Longer than a client waits before it compares the metadata of two nodes.
    time.sleep(4)
    assert sockets() == before
