"""Promises hold while random file operations of brokers and coordinator fail or are slow, also during starts and shutdowns.

The Swift tests fail each call of one log in turn. Here, it is the services that have to cope, with many logs at once.
"""

import errno
import json
import random
import re
import signal
import time
from concurrent import futures
from typing import NamedTuple

import pytest

from Harness.cluster import until
from Harness.records import COMPACT
from Torture.ailing import AilingDisk
from Torture.callers import SECONDS, UPKEEP
from Torture.chores import live_once
from Torture.load import IN_SYNC_WITHIN, PARTITIONS, TOPIC, Torture
from Torture.machines import BROKERS, Machines

KEEPERS = ("coordinator-1", *BROKERS)
LINES = "".join(f"{key}:{'x' * 500}\n" for key in range(40))


class Ailment(NamedTuple):
    """What happens to which calls, in the words of `ailing.c`."""

    how: str
    calls: str = "sync write read cut open make rename remove list look"
    fails_disk: bool = False


AILMENTS = {
    "full": Ailment(f"error={errno.ENOSPC}", "write cut make rename"),
    "descriptors": Ailment(f"error={errno.EMFILE}", "open list"),
    "broken": Ailment(f"error={errno.EIO}", fails_disk=True),
    # Threads overtake each other in unusual places.
    "slow": Ailment("slow=200"),
}


class AilingMachines(Machines):
    def __init__(self, folder):
        super().__init__(folder)
        self.ailing = {machine: AilingDisk(self.folder(machine) / "data") for machine in KEEPERS}
        # The size of each log when its machine was last restarted.
        self.log_sizes = {}

    def start(self, machine):
        disk = self.ailing[machine].environment if machine in KEEPERS else {}
        self.environment = UPKEEP | {"NEWSWIRE_SCRUB_INTERVAL": "10s"} | disk
        if machine == "broker-3":
            # It goes on when one of them fails. Both are ailing, as their names begin alike.
            self.environment["NEWSWIRE_DATA_FOLDERS"] = "{0}/data,{0}/data-2".format(self.folder(machine))
        super().start(machine)

    def restart(self, machine, how):
        """A process may give up because of its disk, but must not trap."""
        process = self.processes[machine]
        process.send_signal(how)
        assert process.wait(60) in (0, 1, -how), self.last_words(machine, f"ended with {process.returncode}")
        self.log_sizes[machine] = self.log(machine).stat().st_size
        self.start(machine)

    def has_started_badly(self, machine):
        """True if it has given up, or serves without one of its folders."""
        process = self.processes[machine]

        def logged():
            return self.log(machine).read_bytes()[self.log_sizes[machine] :]

        until(f"the end of {machine}'s start", lambda: process.poll() is not None or b'"ready"' in logged())
        return process.poll() is not None or b"disk folder left out" in logged()

    def is_healthy(self):
        done = self.run("partitions", "list", "--unhealthy", "--output", "json")
        return done.returncode == 0 and json.loads(done.stdout) == []

    def reports_of_damage(self):
        return [line for machine in KEEPERS for line in self.log(machine).open() if re.search("rotted|damaged", line)]

    def suffer(self, ailment, chance, say):
        """Makes some calls of some machines fail for a few seconds, and then does what an operator has to."""
        victims = chance.sample(KEEPERS, chance.choice([1, 1, 2, 4]))
        restarted = [machine for machine in victims if chance.random() < 0.4]
        for machine in victims:
            calls = ailment.calls if chance.random() < 0.4 else chance.choice(ailment.calls.split())
            words = f"{calls} {ailment.how} one-in={chance.choice([2, 5, 20, 100])}"
            say(f"{machine}: {words}{', restarted' if machine in restarted else ''}")
            self.ailing[machine].fail(words)
        for machine in restarted:
            time.sleep(chance.random())
            self.restart(machine, chance.choice([signal.SIGKILL, signal.SIGTERM]))
        time.sleep(chance.uniform(0.5, 3))
        for machine in victims:
            self.ailing[machine].work()
        for machine in victims:
            if ailment.fails_disk or (machine in restarted and self.has_started_badly(machine)):
                self.restart(machine, chance.choice([signal.SIGKILL, signal.SIGTERM]))


class Churn:
    """Keeps logs being created, compacted, moved, trimmed and deleted. Its commands may fail."""

    def __init__(self, machines, seed):
        self.machines, self.chance = machines, random.Random(seed)
        self.is_over = False
        self.kept_keys = set()
        assert machines.create_topic("prices", 2, 3, **COMPACT) is None
        until("a first write", self.write_prices)

    def run(self, command, stdin=None):
        done = self.machines.run(*command.split(), "--timeout", "2s", stdin=stdin)
        assert done.returncode >= 0, f"{command}: {done.stderr}"
        return done.returncode == 0

    def write_prices(self):
        """Writes a key that compaction must keep, among others that are written again and again."""
        key = f"key-{self.chance.randrange(10**9)}"
        is_written = self.run("produce prices --key-separator :", f"{key}:1\n{LINES}")
        if is_written:
            self.kept_keys.add(key)
        return is_written

    def go_on(self):
        while not self.is_over:
            self.write_prices()
            topic = f"short-{self.chance.randrange(3)}"
            self.run(f"topics create {topic} --partitions 3 --config segment.bytes=4096 --config retention.ms=2000")
            self.run(f"produce {topic} --batch-bytes 2KiB", LINES)
            moved = f"{self.chance.choice([TOPIC, 'prices', topic])}:{self.chance.randrange(2)}"
            replicas = self.chance.sample("123", self.chance.choice([2, 3, 3]))
            self.run(f"partitions reassign {moved}={','.join(replicas)}")
            self.run(self.chance.choice([f"topics delete {topic}", f"partitions delete-records {topic} --before end"]))

    def verify(self):
        done = self.machines.run(*"consume prices --from beginning --until-end --key-separator :".split())
        assert done.returncode == 0, done.stderr
        assert self.kept_keys <= {line.partition(":")[0] for line in done.stdout.splitlines()}


@pytest.mark.parametrize("ailment", AILMENTS.values(), ids=AILMENTS)
def test_nothing_acknowledged_is_lost_when_random_file_operations_fail(scratch, seed, ailment):
    chance = random.Random(seed)
    with AilingMachines(scratch) as machines, futures.ThreadPoolExecutor() as pool:
        assert machines.create_topic(TOPIC, PARTITIONS, 3, **{"segment.bytes": "16384"}) is None
        torture, churn = Torture(machines, seed), Churn(machines, seed)
        try:
            torture.start()
            churning, end = [pool.submit(churn.go_on) for _ in range(2)], time.monotonic() + SECONDS
            while time.monotonic() < end:
                machines.suffer(ailment, chance, torture.say)
                torture.wait_for_progress()
            churn.is_over = True
            for thread in churning:
                thread.result()
            torture.finish()
            torture.verify()
            torture.verify_replicas()
            torture.verify_replicas("prices")
            churn.verify()
            until("the health of all partitions", machines.is_healthy, IN_SYNC_WITHIN)
            live_once(machines, "afterwards")
            # A file that cannot be read twice in a row counts as damaged.
            assert ailment.fails_disk or machines.reports_of_damage() == []
        finally:
            churn.is_over = True
            torture.end()
