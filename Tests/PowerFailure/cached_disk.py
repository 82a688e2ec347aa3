"""The kernel's own file systems on a disk that loses its write cache with its power.

The shim believes what the manual promises of each system call. This shows what the file systems really do.
"""

import os
import subprocess
from pathlib import Path

import pytest

from Harness.cluster import until
from Harness.preloading import program
from Harness.tools import run, succeeds

FILE_SYSTEMS = {
    "ext4": ("ext4",),
    "ext4-without-journal": ("ext4", "-O", "^has_journal"),
    "xfs": ("xfs",),
    "btrfs": ("btrfs",),
}


class CachedDisk:
    """One of the `FILE_SYSTEMS`, mounted as `folder`. Its disk is in memory, and takes only as much as is written."""

    def __init__(self, folder, file_system, seed, size=2 << 30):
        self.folder, self.seed, self.size = folder, seed, size
        self.kind, *self.options = FILE_SYSTEMS[file_system]
        self.has_journal = "^has_journal" not in self.options
        self.device = folder.with_suffix(".disk")
        self.server = None

    def __enter__(self):
        if not os.access("/dev/fuse", os.W_OK) or not can_mount_loop_devices():
            pytest.skip("a disk that loses power needs root, FUSE and loop devices")
        if self.kind not in Path("/proc/filesystems").read_text().split():
            pytest.skip(f"the kernel has not loaded {self.kind}")
        self.memory = os.memfd_create("disk")
        os.ftruncate(self.memory, self.size)
        self.image = f"/proc/{os.getpid()}/fd/{self.memory}"
        # mkfs.btrfs looks at all loop devices, and fails if another test's goes away meanwhile.
        until("a new file system", lambda: succeeds(f"mkfs.{self.kind}", *self.options, self.image))
        self.folder.mkdir(exist_ok=True)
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
        run("mount", "-t", self.kind, "-o", "loop", self.device, self.folder)
        # Otherwise, the loop device passes on one request at a time.
        run("losetup", "--direct-io=on", run("findmnt", "--noheadings", "--output", "SOURCE", self.folder).strip())

    def unmount(self):
        if not self.server:
            return
        self.release()
        try:
            succeeds("umount", "--lazy", self.folder)
            # The loop device lets go of its file a moment after the file system has gone.
            until("the disk's end", lambda: succeeds("umount", self.device))
        finally:
            self.server.kill()
            self.server.wait()
            self.server = None


def can_mount_loop_devices():
    return succeeds("unshare", "--mount", "sh", "-c", 'test -w "$(losetup --find)"')
