"""Links that are far slower than the disks."""

import os
import subprocess
from pathlib import Path

import pytest

from Harness.cluster import size_of, until
from Harness.stubs import broker, groups, types
from Torture.machines import Machines

REQUEST_BYTES = 500_000


def write(machines, topic, count):
    records = [types.Record(value=os.urandom(REQUEST_BYTES))]
    for number in range(count):
        request = broker.ProduceRequest(topic=topic, partition=number % 6, acks=broker.ACKS_LEADER, records=records)
        machines.broker("broker-1").Produce(request, timeout=30, wait_for_ready=True)


def slow_down(machines, rate, machine=None):
    """Limits what is sent to a machine, or by the client. Returns a function that counts the bytes since then."""
    if machines.why_proxies is not None:
        pytest.skip(f"no link can be slowed down here: {machines.why_proxies}")
    cable = machines.network.namespace(machine) if machine else machines.network.bridge
    limit = ["tc", "qdisc", "add", "dev", cable, "root", "tbf", "rate", rate, "burst", "32k", "latency", "200ms"]
    if subprocess.run(limit, check=False).returncode != 0:
        pytest.skip("this kernel cannot slow a link down")
    counter = Path(f"/sys/class/net/{cable}/statistics/tx_bytes")
    before = int(counter.read_text())
    return lambda: int(counter.read_text()) - before


def held_bytes(machines, machine):
    return size_of(machines.folder(machine).glob("data/*/*.log"))


def test_partitions_that_join_a_congested_link_are_sent_only_once(scratch):
    """Their questions are answered behind seconds of other batches. Each repetition had the same bytes sent again."""
    with Machines(scratch) as machines:
        assert machines.create_topic("old", 6, 3) is None
        machines.terminate("broker-3")
        until("the broker's end", lambda: machines.has_ended("broker-3"))
        write(machines, "old", 72)
        sent = slow_down(machines, "24mbit", "broker-3")
        machines.start("broker-3")
        until("copying", lambda: held_bytes(machines, "broker-3") > 4 * REQUEST_BYTES)
        assert machines.create_topic("new", 6, 3) is None
        write(machines, "new", 24)
        written = (72 + 24) * REQUEST_BYTES
        until("all records", lambda: held_bytes(machines, "broker-3") > written, 120)
        assert sent() < 1.25 * written


def test_a_producer_that_takes_seconds_for_a_request_keeps_its_connection(scratch):
    with Machines(scratch) as machines:
        assert machines.create_topic("large", 1, 1) is None
        slow_down(machines, "1mbit")
        done = machines.run("produce", "large", stdin="x" * 900_000 + "\n", seconds=60)
        assert done.returncode == 0 and "ping" not in done.stderr, done.stderr


def test_groups_are_loaded_although_their_logs_take_longer_than_a_call_may(scratch):
    # A new leader of the log would begin the loading anew.
    with Machines(scratch, environment={"NEWSWIRE_BALANCE_ENABLED": "false"}) as machines:
        assert machines.create_topic("wide", 25, 1) is None
        offsets = [groups.OffsetToCommit(topic="wide", partition=number, metadata="x" * 2000) for number in range(25)]
        for _ in range(22):
            machines.groups().CommitOffsets(groups.CommitOffsetsRequest(group="g", offsets=offsets), timeout=30)
        machines.kill("group-coordinator-1")
        slow_down(machines, "700kbit", "group-coordinator-1")
        machines.start("group-coordinator-1")

        def is_loaded():
            # The test's own channel gives a handshake too little time for this link.
            done = machines.run("groups", "describe", "g", "--timeout", "5s")
            return done.stdout.count("wide") >= 25

        until("the offsets", is_loaded, 120)
