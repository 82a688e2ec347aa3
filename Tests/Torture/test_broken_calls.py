"""Promises hold while calls of all kinds are delayed, and broken off after any of their messages.

Cutting a cable ends all calls at once, and seldom between two particular messages. Here, hundreds end one by one.
"""

import collections
import itertools
import random
import time

import grpc
from google.protobuf.message_factory import GetMessageClass

from Harness.cluster import until
from Harness.stubs import groups
from Torture.callers import SECONDS, run_threads
from Torture.chores import live_once, move_a_partition
from Torture.load import PARTITIONS, TOPIC, Torture
from Torture.relays import Broken, RelayedMachines


class BreakingMachines(RelayedMachines):
    def __init__(self, folder, seed):
        super().__init__(folder)
        self.chance = random.Random(seed)
        # For how many of every three seconds messages are disturbed.
        self.stormy_seconds = 0
        self.never_late = set()
        # Until when each type of message is spared. So frequent ones still get through, and rare ones are met often.
        self.spared = collections.defaultdict(float)
        self.breaks = collections.Counter()

    def passed_on(self, messages, kind, sender, receiver):
        for data in messages:
            now = time.monotonic()
            if now % 3 < self.stormy_seconds and now > self.spared[kind] and self.chance.random() < 0.4:
                self.spared[kind] = now + self.chance.choice([0.01, 0.1, 0.5, 1])
                self.disturb(kind, data)
            yield data

    def disturb(self, kind, data):
        seconds = self.chance.choice([0.001, 0.01, 0.1, 1]) * self.chance.random()
        if self.chance.random() < 0.3:
            return time.sleep(seconds)
        self.breaks[kind.name] += 1
        is_late = kind.name.endswith("Request") and kind.name not in self.never_late and self.chance.random() < 0.5
        raise Broken(grpc.StatusCode.UNAVAILABLE, "broken off", late=(data, seconds) if is_late else None)


def test_nothing_acknowledged_is_lost_when_calls_break(scratch, seed):
    chance = random.Random(seed)
    with BreakingMachines(scratch, seed) as machines:
        assert machines.create_topic(TOPIC, PARTITIONS, 3) is None
        # Behind the load, the relays can take half a minute for the calls with which the shards of groups are loaded.
        list_groups = machines.groups().ListGroups
        until("loaded shards", lambda: not list_groups.future(groups.ListGroupsRequest(), timeout=10).exception(), 60)
        torture = Torture(machines, seed)
        try:
            torture.start()
            torture.wait_for_progress()
            machines.stormy_seconds, end = 2, time.monotonic() + SECONDS
            while time.monotonic() < end:
                # So that the calls for these changes are met too.
                torture.group.change_members(chance, may_kill=False)
                move_a_partition(machines, chance)
                time.sleep(1)
                torture.check()
            machines.stormy_seconds = 0
            torture.wait_for_progress()
            torture.finish()
            torture.verify()
            torture.verify_replicas()
        finally:
            torture.end()
    print(f"{torture.sent()} records, {machines.breaks.total()} breaks after {len(machines.breaks)} kinds of messages")
    assert machines.breaks


class ShortReplication(RelayedMachines):
    """Ends each call for replication at the first message for which `is_last` holds, and notes when calls begin."""

    def __init__(self, folder, is_last):
        super().__init__(folder, environment={"NEWSWIRE_LOOPS": "1"})
        self.is_last = is_last
        # By leader and follower.
        self.beginnings = collections.defaultdict(list)

    def passed_on(self, messages, kind, sender, receiver):
        if kind.name != "ReplicateResponse":
            yield from messages
            return
        self.beginnings[sender, receiver].append(time.monotonic())
        for data in messages:
            yield data
            if self.is_last(GetMessageClass(kind).FromString(data)):
                raise Broken(grpc.StatusCode.UNAVAILABLE, "broken off")

    def shortest_late_pause(self, meanwhile):
        """In seconds, once there have been enough calls for the backoff to have reached its maximum."""
        assert self.create_topic(TOPIC, 1, 2) is None
        beginnings = self.beginnings[tuple(f"broker-{each}" for each in self.partitions(TOPIC)[0].replicas)]
        until("ten calls", lambda: meanwhile() and len(beginnings) >= 10, 60)
        return min(later - earlier for earlier, later in itertools.pairwise(beginnings[6:]))


def test_a_follower_calls_again_at_once_if_its_broken_call_has_brought_batches(scratch):
    with ShortReplication(scratch, is_last=lambda response: response.batches) as machines:
        assert machines.shortest_late_pause(lambda: machines.run("produce", TOPIC, stdin="a\n").returncode == 0) < 0.9


def test_a_follower_backs_off_from_calls_that_bring_nothing(scratch):
    with ShortReplication(scratch, is_last=lambda response: True) as machines:
        assert machines.shortest_late_pause(lambda: True) > 0.9


def test_commands_succeed_although_their_calls_break(scratch, seed):
    def live(is_over, seed):
        chance = random.Random(seed)
        while not is_over():
            live_once(machines, f"life-{chance.randrange(10**9)}")

    with BreakingMachines(scratch, seed) as machines:
        # Commands do not retry for ever.
        machines.stormy_seconds = 1
        # A late join costs a member its partitions, which is a known limit.
        machines.never_late = {"HeartbeatRequest"}
        run_threads(live, 6, random.Random(seed), machines.check_alive, every_seconds=1)
    print(f"{machines.breaks.total()} breaks after {len(machines.breaks)} kinds of messages")
    assert machines.breaks
