"""Promises hold while calls of all kinds are delayed, and broken off after any of their messages.

Cutting a cable ends all calls at once, and seldom between two particular messages. Here, hundreds end one by one.
"""

import collections
import random
import subprocess
import threading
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
        machines.wait_for_shards()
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
    """Ends each call for replication at the first message for which `is_last` holds, and notes the pauses."""

    def __init__(self, folder, is_last):
        super().__init__(folder, environment={"NEWSWIRE_LOOPS": "1"})
        self.is_last = is_last
        # By leader and follower.
        self.broken_at, self.pauses = {}, collections.defaultdict(list)

    def passed_on(self, messages, kind, sender, receiver):
        if kind.name != "ReplicateResponse":
            yield from messages
            return
        if broken_at := self.broken_at.pop((sender, receiver), None):
            self.pauses[sender, receiver].append(time.monotonic() - broken_at)
        for data in messages:
            yield data
            if self.is_last(GetMessageClass(kind).FromString(data)):
                self.broken_at[sender, receiver] = time.monotonic()
                raise Broken(grpc.StatusCode.UNAVAILABLE, "broken off")

    def shortest_late_pause(self, meanwhile):
        """In seconds, once there have been enough calls for the backoff to have reached its maximum."""
        assert self.create_topic(TOPIC, 1, 2) is None
        pauses = self.pauses[tuple(f"broker-{each}" for each in self.partitions(TOPIC)[0].replicas)]
        until("ten calls", lambda: meanwhile() and len(pauses) >= 9, 60)
        return min(pauses[6:])


def test_a_follower_calls_again_at_once_if_its_broken_call_has_brought_batches(scratch):
    with ShortReplication(scratch, is_last=lambda response: response.batches) as machines:
        assert machines.shortest_late_pause(lambda: machines.run("produce", TOPIC, stdin="a\n").returncode == 0) < 0.9


def test_a_follower_backs_off_from_calls_that_bring_nothing(scratch):
    with ShortReplication(scratch, is_last=lambda response: True) as machines:
        assert machines.shortest_late_pause(lambda: True) > 0.9


class OvertakenJoin(RelayedMachines):
    """Loses the answer to a member's join, and holds up its repetition until the member has left."""

    def __init__(self, folder):
        super().__init__(folder)
        self.has_lost_answer = False
        self.is_repeated, self.has_left, self.has_returned = (threading.Event() for _ in range(3))

    def passed_on(self, messages, kind, sender, receiver):
        for data in messages:
            if kind.full_name.startswith("newswire.v1.Heartbeat"):
                self.hold_up(GetMessageClass(kind).FromString(data))
            yield data

    def hold_up(self, message):
        if isinstance(message, groups.HeartbeatRequest):
            if message.member_epoch == 0 and self.has_lost_answer:
                self.is_repeated.set()
                self.has_left.wait(30)
        elif message.member_epoch < 0:
            self.has_left.set()
            # Or the member's exit would cancel the join.
            self.has_returned.wait(30)
        elif self.has_lost_answer:
            self.has_returned.set()
        else:
            self.has_lost_answer = True
            raise Broken(grpc.StatusCode.UNAVAILABLE, "broken off")


def test_a_member_that_leaves_is_not_brought_back_by_its_repeated_join(scratch):
    with OvertakenJoin(scratch) as machines:
        assert machines.create_topic(TOPIC, 1, 3) is None
        machines.wait_for_shards()
        command, environment = machines.command("consume", TOPIC, "--group", "g")
        with subprocess.Popen(command, env=environment) as member:
            machines.is_repeated.wait(60)
            member.terminate()
        assert machines.is_repeated.is_set() and machines.has_returned.wait(30)
        assert machines.run("groups", "delete", "g").stderr == ""


def test_commands_succeed_although_their_calls_break(scratch, seed):
    def live(is_over, seed):
        chance = random.Random(seed)
        while not is_over():
            live_once(machines, f"life-{chance.randrange(10**9)}")

    with BreakingMachines(scratch, seed) as machines:
        machines.wait_for_shards()
        # Commands do not retry for ever.
        machines.stormy_seconds = 1
        # A late join costs a member its partitions, which is a known limit.
        machines.never_late = {"HeartbeatRequest"}
        run_threads(live, 6, random.Random(seed), machines.check_alive, every_seconds=1)
    print(f"{machines.breaks.total()} breaks after {len(machines.breaks)} kinds of messages")
    assert machines.breaks
