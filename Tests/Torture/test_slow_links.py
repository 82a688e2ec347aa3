"""Replication over a link that is slower than the disks."""

import os
import subprocess
from pathlib import Path

import pytest

from Harness.cluster import until
from Harness.stubs import broker, types
from Torture.machines import Machines

REQUEST_BYTES = 500_000


def write(machines, topic, count):
    records = [types.Record(value=os.urandom(REQUEST_BYTES))]
    for number in range(count):
        request = broker.ProduceRequest(topic=topic, partition=number % 6, acks=broker.ACKS_LEADER, records=records)
        machines.broker("broker-1").Produce(request, timeout=30, wait_for_ready=True)


def held_bytes(machines, machine):
    return sum(file.stat().st_size for file in machines.folder(machine).glob("data/*/*.log"))


def test_partitions_that_join_a_congested_link_are_sent_only_once(scratch):
    """Their questions are answered behind seconds of other batches. Each repetition had the same bytes sent again."""
    with Machines(scratch) as machines:
        if machines.why_proxies is not None:
            pytest.skip(f"no link can be slowed down here: {machines.why_proxies}")
        assert machines.create_topic("old", 6, 3) is None
        machines.terminate("broker-3")
        until("the broker's end", lambda: machines.has_ended("broker-3"))
        write(machines, "old", 72)
        cable = machines.network.namespace("broker-3")
        limit = ["tc", "qdisc", "add", "dev", cable, "root", "tbf", "rate", "24mbit", "burst", "64k", "latency", "50ms"]
        if subprocess.run(limit, check=False).returncode != 0:
            pytest.skip("this kernel cannot slow a link down")
        machines.start("broker-3")
        until("copying", lambda: held_bytes(machines, "broker-3") > 4 * REQUEST_BYTES)
        assert machines.create_topic("new", 6, 3) is None
        write(machines, "new", 24)
        written = (72 + 24) * REQUEST_BYTES
        until("all records", lambda: held_bytes(machines, "broker-3") > written, 120)
        assert int(Path(f"/sys/class/net/{cable}/statistics/tx_bytes").read_text()) < 1.25 * written
