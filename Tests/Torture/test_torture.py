"""Three brokers and three replicas under every kind of fault: nothing acknowledged is lost, duplicated or reordered."""

import os
import random
import time
import warnings

from Harness.cluster import until
from Torture.faults import Faults
from Torture.groups import SESSION
from Torture.load import PARTITIONS, TOPIC, Torture
from Torture.machines import Machines

SECONDS = float(os.environ.get("NEWSWIRE_TORTURE_SECONDS", "60"))
# How long faults are injected before everything is healed and must recover, in seconds.
ROUND = 20.0


def replicas(machines):
    """Creates the topic with three replicas, or with as many as possible."""
    error = machines.create_topic(TOPIC, PARTITIONS, 3, **{"segment.bytes": "1048576"})
    if error is None:
        return 3
    assert error.reason == "INVALID_REPLICATION_FACTOR", error
    error = machines.create_topic(TOPIC, PARTITIONS, 1, **{"segment.bytes": "1048576"})
    assert error is None, error
    return 1


def test_nothing_acknowledged_is_lost(scratch, seed):
    chance = random.Random(seed)
    with Machines(scratch, disk_megabytes=512) as machines:
        count = replicas(machines)
        torture = Torture(machines, seed)
        torture.say(f"seed {seed}, {SECONDS:.0f} s, {count} replicas")
        if machines.why_proxies is not None:
            warnings.warn(f"proxies cut in place of the network: {machines.why_proxies}")
        for machine, disk in machines.disks.items():
            if disk.why_not is not None:
                warnings.warn(f"the disk of {machine} cannot be filled: {disk.why_not}")
        faults = Faults(machines, chance, torture.say)
        try:
            torture.start()
            torture.wait_for_progress()
            end = time.monotonic() + SECONDS
            while time.monotonic() < end:
                faults.run(min(ROUND, max(1.0, end - time.monotonic())))
                torture.wait_for_progress()
                torture.group.change_members(chance, may_kill=end - time.monotonic() > SESSION)
            torture.finish()
            torture.verify()
            torture.verify_replicas()
        finally:
            torture.end()
        report(torture, faults)


def report(torture, faults):
    producers = torture.producers
    torture.say(f"faults: {faults.counts}")
    torture.say(
        f"{torture.sent()} records, {sum(p.retries for p in producers)} retries, "
        f"{sum(p.duplicates for p in producers)} duplicates answered, "
        f"longest wait for an answer {max(p.longest_wait for p in producers):.1f} s"
    )
    group = torture.group
    torture.say(
        f"group: {group.begun} members, {group.killed} killed, {group.answers} looks at its offsets, "
        f"{group.again} records read again"
    )
    for producer in producers:
        torture.say(f"{producer.name}: {dict(producer.failures)}")
    for reader in torture.readers:
        torture.say(f"reader of partition {reader.partition}: {dict(reader.failures)}")


def test_a_broker_can_be_ended_in_order_as_soon_as_it_was_started(scratch):
    with Machines(scratch) as machines:
        machines.kill("broker-1")
        machines.start("broker-1")
        machines.terminate("broker-1")
        until("the broker's end", lambda: machines.has_ended("broker-1"))
