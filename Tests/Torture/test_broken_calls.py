"""The torture test's load, while calls of all kinds are delayed, and broken off after any of their messages.

Cutting a cable ends all calls at once, and seldom between two particular messages. Here, hundreds end one by one.
"""

import collections
import random
import time

import grpc

from Harness.admin import again
from Harness.stubs import coordinator
from Torture.callers import SECONDS
from Torture.load import PARTITIONS, TOPIC, Torture
from Torture.relays import Broken, RelayedMachines


class BreakingMachines(RelayedMachines):
    def __init__(self, folder, seed):
        super().__init__(folder)
        self.chance = random.Random(seed)
        self.is_healed = True
        # Until when each type of message is spared. So frequent ones still get through, and rare ones are met often.
        self.spared = collections.defaultdict(float)
        self.breaks = collections.Counter()

    def passed_on(self, messages, kind, sender, receiver):
        for data in messages:
            if not self.is_healed and time.monotonic() > self.spared[kind] and self.chance.random() < 0.4:
                self.spared[kind] = time.monotonic() + self.chance.choice([0.01, 0.1, 0.5, 1])
                self.disturb(kind, data)
            yield data

    def disturb(self, kind, data):
        seconds = self.chance.choice([0.001, 0.01, 0.1, 1]) * self.chance.random()
        if self.chance.random() < 0.3:
            return time.sleep(seconds)
        self.breaks[kind.name] += 1
        is_late = kind.name.endswith("Request") and self.chance.random() < 0.5
        raise Broken(grpc.StatusCode.UNAVAILABLE, "broken off", late=(data, seconds) if is_late else None)


def move_a_partition(machines, chance):
    replicas = chance.sample([1, 2, 3], chance.choice([2, 3, 3]))
    move = coordinator.PartitionReassignment(topic=TOPIC, partition=chance.randrange(PARTITIONS), replicas=replicas)
    again(machines.coordinator().ReassignPartitions, coordinator.ReassignPartitionsRequest(partitions=[move]))
    again(machines.coordinator().ElectLeaders, coordinator.ElectLeadersRequest())


def test_nothing_acknowledged_is_lost_when_calls_break(scratch, seed):
    chance = random.Random(seed)
    with BreakingMachines(scratch, seed) as machines:
        assert machines.create_topic(TOPIC, PARTITIONS, 3) is None
        torture = Torture(machines, seed)
        try:
            torture.start()
            torture.wait_for_progress()
            machines.is_healed, end = False, time.monotonic() + SECONDS
            while time.monotonic() < end:
                # So that the calls for these changes are met too.
                torture.group.change_members(chance, may_kill=False)
                move_a_partition(machines, chance)
                time.sleep(1)
                torture.check()
            machines.is_healed = True
            torture.wait_for_progress()
            torture.finish()
            torture.verify()
            torture.verify_replicas()
        finally:
            torture.end()
    print(f"{torture.sent()} records, {machines.breaks.total()} breaks after {len(machines.breaks)} kinds of messages")
    assert machines.breaks
