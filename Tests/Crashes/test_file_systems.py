"""Acknowledged data survives a power failure on the file systems that people use."""

import contextlib
import random
import time

import grpc
import pytest

from Crashes.load import Load
from Crashes.nodes import Nodes
from Crashes.rounds import ROUNDS, assert_stored_after_restart, crash_again_and_again, crash_while_writing, write_keys
from Harness.cluster import until
from PowerFailure.cached_disk import FILE_SYSTEMS, FRAGILE, CachedDisk, cut_power

REBOOTS = max(1, ROUNDS // 5)

on_all = pytest.mark.parametrize("file_system", FILE_SYSTEMS)
# Without a journal, ext4 itself may break if the power fails while it is being changed.
on_safe_ones = pytest.mark.parametrize("file_system", ["ext4", "xfs", "btrfs", "fuse"])


class Machine(Nodes):
    """The three services, of which coordinator and broker each have a `CachedDisk`."""

    def __init__(self, folder, file_system, seed):
        super().__init__(folder)
        self.chance = random.Random(seed)
        self.disks = {name: CachedDisk(self.folder(name) / "data", file_system, seed) for name in ("coordinator", "broker")}

    def __enter__(self):
        self.prepare()
        with contextlib.ExitStack() as stack:
            for disk in self.disks.values():
                stack.enter_context(disk)
            stack.callback(self.kill_all)
            self.start_nodes()
            self.exits = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.exits.close()

    def cut_power(self, service, kept_percentages=(0, 50, 90)):
        """Ends a service by a power failure, and returns a description of that."""
        disk, kept = self.disks[service], self.chance.choice(kept_percentages)
        cut_power({self.nodes[service]: disk}, kept)
        self.kill(service)
        disk.reboot()
        return f"power failure of the {service}, {kept}% of its disk's cache kept"


@pytest.fixture
def machine(file_system, scratch, seed):
    with Machine(scratch, file_system, seed) as running:
        yield running


@on_all
def test_only_an_unsuitable_file_system_is_warned_of(machine, file_system):
    causes = {"ext4-without-journal": "without a journal", "overlay": "use a volume", "fuse": "synced on its own"}
    cause = causes.get(file_system)
    for service in machine.disks:
        warnings = [line for line in machine.log(service).read_text().splitlines() if "unsuitable file system" in line]
        assert [cause in line for line in warnings] == ([True] if cause else [])


@on_all
@pytest.mark.parametrize(
    ("partitions", "segment_bytes", "requests", "count", "value_bytes"),
    [(12, 1 << 30, 1, 100, 16_000), (100, 4096, 300, 1, 3000)],
    ids=["whole-disk", "new-segments"],
)
def test_the_last_writes_survive_without_a_later_sync(machine, partitions, segment_bytes, requests, count, value_bytes):
    machine.create_topic("wide", partitions, **{"segment.bytes": str(segment_bytes)})
    # The group coordinator's first writes would hide a missing sync.
    time.sleep(1)
    keys = {key for _ in range(requests) for key in write_keys(machine, machine.chance, count, value_bytes)}
    machine.cut_power("broker", kept_percentages=[0])
    assert_stored_after_restart(machine, keys)


@on_safe_ones
def test_records_topics_and_offsets_survive(machine, seed):
    def crash():
        service = machine.chance.choice(["coordinator", "broker", "broker"])
        description = machine.cut_power(service)
        machine.revive(service)
        return description

    with Load(machine, seed) as load:
        crash_again_and_again(load, machine.chance, crash, REBOOTS)


@on_safe_ones
@pytest.mark.parametrize(
    ("segment_bytes", "value_bytes", "requests"),
    [(1 << 30, 16_000, 3), (4096, 400, 3), (1 << 30, 300, 40)],
    ids=["shared-syncs", "shared-checkpoints", "turns-of-the-journal"],
)
def test_writes_to_many_logs_survive(machine, segment_bytes, value_bytes, requests):
    def crash():
        print(machine.cut_power("broker"))

    machine.create_topic("wide", partitions=32, **{"segment.bytes": str(segment_bytes)})
    crash_while_writing(machine, machine.chance, crash, value_bytes, REBOOTS, requests)


# Through FUSE, a second page cache hides what is on the disk.
@pytest.mark.parametrize("file_system", ["ext4", "xfs", "btrfs"])
@pytest.mark.parametrize("value_bytes", [300, 16_000], ids=["journal", "shared-syncs"])
def test_a_write_that_the_disk_refuses_is_not_relied_on(machine, file_system, value_bytes):
    """The page cache goes on showing what the disk has refused, and the kernel reports the failure to the next process too."""
    acknowledged = set()

    def write():
        with contextlib.suppress(grpc.RpcError):
            keys = write_keys(machine, machine.chance, 200, value_bytes, FRAGILE)
            acknowledged.update(keys)
            return keys

    machine.create_topic("wide", partitions=32)
    for _ in range(REBOOTS):
        assert write()
        machine.disks["broker"].fail_a_write()
        until("a refusal", lambda: not write())
        # ext4 may be unable to read the refused blocks until it is mounted again.
        if file_system != "ext4":
            machine.kill("broker")
            assert_stored_after_restart(machine, acknowledged)
            assert write()
        print(machine.cut_power("broker"))
        assert_stored_after_restart(machine, acknowledged)
