"""The kernel's own file systems on a disk that loses its write cache with its power.

The shim believes what the manual promises of each system call. This shows what the file systems really do.
"""

import os
import signal
import subprocess
import time
from dataclasses import astuple, dataclass
from pathlib import Path

import pytest

from Harness.cluster import until
from Harness.preloading import program
from Harness.tools import run, succeeds

FRAGILE = b"!"


@dataclass(frozen=True)
class FileSystem:
    kind: str
    has_journal: bool = True
    # Another file system that is mounted on top of it.
    layer: str | None = None


FILE_SYSTEMS = {
    "ext4": FileSystem("ext4"),
    "ext4-without-journal": FileSystem("ext4", has_journal=False),
    "xfs": FileSystem("xfs"),
    "btrfs": FileSystem("btrfs"),
    "overlay": FileSystem("ext4", has_journal=False, layer="overlay"),
    "fuse": FileSystem("ext4", layer="fuse"),
}


class CachedDisk:
    """One of the `FILE_SYSTEMS`, mounted as `folder`. Its disk is in memory, and takes only as much as is written."""

    def __init__(self, folder, file_system, seed, size=2 << 30):
        self.folder, self.seed, self.size = folder, seed, size
        self.kind, self.has_journal, self.layer = astuple(FILE_SYSTEMS[file_system])
        self.below = folder.with_suffix(".below") if self.layer else folder
        self.device = folder.with_suffix(".disk")
        self.server = None

    def __enter__(self):
        if not os.access("/dev/fuse", os.W_OK) or not can_mount_loop_devices():
            pytest.skip("a disk that loses power needs root, FUSE and loop devices")
        for kind in filter(None, (self.kind, self.layer)):
            if kind not in Path("/proc/filesystems").read_text().split():
                pytest.skip(f"the kernel has not loaded {kind}")
        self.memory = os.memfd_create("disk")
        os.ftruncate(self.memory, self.size)
        self.image = f"/proc/{os.getpid()}/fd/{self.memory}"
        make_file_system(self.kind, self.image, *(() if self.has_journal else ("-O", "^has_journal")))
        self.folder.mkdir(exist_ok=True)
        self.below.mkdir(exist_ok=True)
        self.device.touch()
        try:
            self.mount()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.unmount()
        os.close(self.memory)

    def cut_power(self, kept_percentage):
        """From now on, no sync returns. That much of what is in the disk's cache survives."""
        self.server.stdin.write(bytes([kept_percentage]))

    def fail_a_write(self):
        """One of the next writes that contain a run of `FRAGILE` fails with EIO."""
        self.server.send_signal(signal.SIGUSR1)

    def release(self):
        """Lets the syncs return after all. A process that was killed in one cannot end before."""
        self.server.stdin.close()

    def reboot(self):
        """Mounts what has survived. Nobody may be using the folder."""
        self.unmount()
        if not self.has_journal:
            checked = subprocess.run(["e2fsck", "-fy", self.image], capture_output=True, text=True, check=False)
            assert checked.returncode in (0, 1), checked.stdout
        self.mount()

    def mount(self):
        server = program(Path(__file__).with_suffix(".c"), linked=["fuse3"])
        self.seed += 1
        # Ctrl-C must not end it before its file system.
        self.server = subprocess.Popen(
            [server, self.image, self.device, str(self.seed)], stdin=subprocess.PIPE, bufsize=0, start_new_session=True
        )
        until("the disk", lambda: self.device.stat().st_size == self.size)
        run("mount", "-t", self.kind, "-o", "loop", self.device, self.below)
        # Otherwise, the loop device passes on one request at a time.
        run("losetup", "--direct-io=on", run("findmnt", "--noheadings", "--output", "SOURCE", self.below).strip())
        if self.layer == "fuse":
            run("bindfs", self.below, self.folder)
        elif self.layer == "overlay":
            self.mount_overlay()

    def mount_overlay(self):
        parts = {name: self.below / name for name in ("lowerdir", "upperdir", "workdir")}
        for part in parts.values():
            part.mkdir(exist_ok=True)
        run("sync", *parts.values(), self.below)
        run("mount", "-t", "overlay", "-o", ",".join(f"{name}={part}" for name, part in parts.items()), "none", self.folder)

    def unmount(self):
        if not self.server:
            return
        self.release()
        try:
            if self.layer:
                succeeds("umount", "--lazy", self.folder)
            succeeds("umount", "--lazy", self.below)
            # The loop device lets go of its file a moment after the file system has gone.
            until("the disk's end", lambda: succeeds("umount", self.device))
        finally:
            self.server.kill()
            self.server.wait()
            self.server = None


def make_file_system(kind, image, *options):
    # mkfs.btrfs looks at all loop devices, and fails if another test's goes away meanwhile.
    until("a new file system", lambda: succeeds(f"mkfs.{kind}", *options, image))


def cut_power(disks, kept_percentage):
    """Kills processes by a power failure. `disks` has the disk of each."""
    for disk in disks.values():
        disk.cut_power(kept_percentage)
    try:
        # Whatever they still acknowledge has to be on the disks too.
        time.sleep(0.1)
        for process in disks:
            process.kill()
    finally:
        for disk in disks.values():
            disk.release()


def can_mount_loop_devices():
    return succeeds("unshare", "--mount", "sh", "-c", 'test -w "$(losetup --find)"')
