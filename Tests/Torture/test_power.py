"""Three replicas and compaction survive power failures of one machine or of all, below the kernel's own file systems."""

import contextlib
import os
import random
import time

from Harness.records import COMPACT, records_of
from Harness.stubs import broker, types
from PowerFailure.cached_disk import CachedDisk, cut_power
from Torture.load import PARTITIONS, PROGRESS_WITHIN, TOPIC, Torture
from Torture.machines import Machines
from Torture.producers import PlainProducer

SECONDS = float(os.environ.get("NEWSWIRE_POWER_SECONDS", "20"))
FILE_SYSTEMS = {"coordinator-1": "ext4", "broker-1": "ext4", "broker-2": "xfs", "broker-3": "btrfs"}
TABLE = "table"


class PoweredMachines(Machines):
    """Coordinator and brokers each have a `CachedDisk`."""

    def __init__(self, folder, seed):
        super().__init__(folder, environment={"NEWSWIRE_COMPACTION_CHECK_INTERVAL": "100ms"})
        self.seed = seed
        self.cached_disks = {}
        self.mounts = contextlib.ExitStack()

    def mount_disk(self, machine):
        if machine in FILE_SYSTEMS:
            disk = CachedDisk(self.folder(machine) / "data", FILE_SYSTEMS[machine], self.seed)
            self.cached_disks[machine] = self.mounts.enter_context(disk)

    def __exit__(self, *error):
        with self.mounts:
            super().__exit__(*error)

    def cut_power(self, victims, kept_percentage):
        disks = {self.processes[victim]: self.cached_disks[victim] for victim in victims}
        cut_power(disks, kept_percentage)
        self.kill(*victims)
        for disk in disks.values():
            disk.reboot()


class TableWriter(PlainProducer):
    """Overwrites a few keys all the time. Of its other keys, it writes each only once, and deletes every second one."""

    def record(self, number, value):
        if number % 4 == 0:
            return types.Record(key=b"once %d" % number, value=value)
        if number % 8 == 1 and number > 200:
            return types.Record(key=b"once %d" % (number - 201))
        return types.Record(key=b"often %d" % (number % 13), value=value)

    def table(self, partition):
        return table_of(self.record(number, b"%s:%d:" % (self.name.encode(), number)) for number in range(self.sequences[partition]))


def table_of(records):
    """The last value of each key that has not been deleted, without its filling."""
    last = {record.key: record for record in records}
    return {key: record.value.rstrip(b".") for key, record in last.items() if record.HasField("value")}


def verify_table(machines, writer):
    kept = 0
    for partition in range(PARTITIONS):
        place = broker.ConsumePartition(topic=TABLE, partition=partition, beginning=True)
        request = broker.ConsumeRequest(partitions=[place], until_end=True)
        records = records_of(list(machines.broker("broker-1").Consume(request, timeout=30, wait_for_ready=True)))
        assert table_of(records) == writer.table(partition)
        kept += len(records)
    assert kept < sum(writer.sequences.values()), "nothing has been compacted"


def test_nothing_acknowledged_is_lost_and_nothing_deleted_returns(scratch, seed):
    chance = random.Random(seed)
    with PoweredMachines(scratch, seed) as machines:
        assert machines.create_topic(TOPIC, PARTITIONS, 3, **{"segment.bytes": "65536"}) is None
        assert machines.create_topic(TABLE, PARTITIONS, 3, **COMPACT, **{"delete.retention.ms": "500"}) is None
        torture = Torture(machines, seed)
        writer = TableWriter(machines, TABLE, PARTITIONS, 9, seed, rate=200)
        # Between power failures, a partition may get only some dozen records. They should fill a segment.
        writer.size = 1000
        try:
            torture.start()
            writer.start()
            end, victims = time.monotonic() + SECONDS, list(FILE_SYSTEMS)
            while time.monotonic() < end:
                torture.wait_for_progress()
                time.sleep(chance.uniform(0, 2))
                torture.say(f"power failure of {', '.join(victims)}")
                machines.cut_power(victims, chance.choice([0, 50, 90]))
                for victim in victims:
                    machines.start(victim)
                    time.sleep(chance.choice([0, 0.5]))
                victims = chance.sample(list(FILE_SYSTEMS), chance.randint(1, 4))
            writer.stopping.set()
            writer.join(PROGRESS_WITHIN)
            assert writer.broken is None and not writer.is_alive(), writer.broken or writer.last_failure
            torture.finish()
            torture.verify()
            torture.verify_replicas()
            torture.verify_replicas(TABLE)
            verify_table(machines, writer)
        finally:
            writer.abandon()
            torture.end()
        for machine in FILE_SYSTEMS:
            assert "damaged" not in machines.log(machine).read_text(), "the other replicas have hidden a loss"
