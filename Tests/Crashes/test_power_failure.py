"""Acknowledged data survives a power failure, which undoes everything that was not synced."""

import random
import time

import pytest

from Crashes.load import BrokenPromise, Load
from Crashes.nodes import SERVICES, DidNotStart, Nodes
from Crashes.rounds import crash_again_and_again, crash_while_writing
from Harness.cluster import size_of


# A group coordinator's data is stored on the broker, so both machines fail together.
MACHINES = {
    "coordinator": ("coordinator",),
    "broker": ("broker",),
    "group-coordinator": ("broker", "group-coordinator"),
    "all": SERVICES,
}


@pytest.mark.parametrize("machines", MACHINES)
def test_a_power_failure_loses_nothing_that_was_acknowledged(scratch, seed, machines):
    chance = random.Random(seed)
    victims = MACHINES[machines]

    def crash():
        cluster.kill(*victims)
        if chance.random() < 0.3:
            # First kills the processes without a power failure: the next ones inherit unsynced data, and die while
            # running or starting.
            for victim in victims:
                cluster.revive(victim)
            time.sleep(chance.choice([0, 0.02, 0.2]))
            cluster.kill(*victims)
        mode = chance.choice(["lost", "pages"])
        undone = sum(cluster.lose_power(victim, mode, chance.random()) for victim in victims)
        for victim in victims:
            cluster.revive(victim)
        return f"power failure of {' and '.join(victims)}, {undone} changes were not durable ({mode})"

    with Nodes(scratch, fragile=True) as cluster, Load(cluster, seed) as load:
        crash_again_and_again(load, chance, crash)


@pytest.mark.parametrize("sync", ["no-fdatasync", "lying"])
@pytest.mark.parametrize("service", ["coordinator", "broker"])
def test_the_check_notices_when_a_sync_does_nothing(scratch, seed, service, sync):
    """Repeats the crash with a disk that ignores syncs. The check must fail, otherwise the test above proves
    nothing."""
    with Nodes(scratch, fragile=True) as cluster:
        load = Load(cluster, seed)
        load.prepare()
        cluster.kill(service)
        cluster.syncs[service] = sync
        cluster.revive(service)
        with load:
            load.wait_for_progress()
            cluster.kill(service)
        assert cluster.lose_power(service, "lost", seed) > 0
        cluster.revive(service)
        with pytest.raises((BrokenPromise, DidNotStart)) as noticed:
            load.verify(patience=5)
        print(noticed.value)


def lose_power_while_writing(cluster, seed, **load):
    chance = random.Random(seed)

    def crash():
        cluster.kill("broker")
        cluster.lose_power("broker", chance.choice(["lost", "pages"]), chance.random())

    crash_while_writing(cluster, chance, crash, **load)


def test_logs_that_take_their_checkpoints_together_survive_power_failures(scratch, seed):
    """Each request rolls the segments of most partitions, whose manifests then alternate between two files."""
    with Nodes(scratch, fragile=True) as cluster:
        cluster.create_topic("wide", partitions=24, **{"segment.bytes": "4096"})
        lose_power_while_writing(cluster, seed, value_bytes=400, rounds=8)
        assert size_of(cluster.folder("broker").rglob("manifest.new")) > 0


def test_logs_that_are_synced_one_by_one_after_a_turn_of_the_journal_survive_power_failures(scratch, seed):
    """The first turn is short, and the writer leaves the time for that."""
    with Nodes(scratch, fragile=True) as cluster:
        cluster.create_topic("wide", partitions=24)
        lose_power_while_writing(cluster, seed, value_bytes=300, rounds=3, requests=40, pause=0.03)


def test_writes_that_another_thread_syncs_survive_power_failures(scratch, seed):
    """Each request has megabytes for many partitions."""
    with Nodes(scratch, fragile=True) as cluster:
        cluster.create_topic("wide", partitions=64)
        lose_power_while_writing(cluster, seed, value_bytes=16_000, rounds=4)
