"""A small disk for a folder, which a test can fill and empty. Creating one requires root."""

import fcntl
import os
import struct
import subprocess

from Harness.cluster import until

OPTIONS = "loop,errors=remount-ro"


class Disk:
    """A file system in a file. If none can be created, `why_not` is the reason, and the folder is on the common
    disk."""

    def __init__(self, folder, megabytes):
        self.folder = folder
        self.image = folder.with_name(folder.name + ".image")
        self.megabytes = megabytes
        self.why_not = None
        self.is_mounted = False

    def mount(self):
        self.folder.mkdir(parents=True, exist_ok=True)
        try:
            with open(self.image, "wb") as image:
                image.truncate(self.megabytes << 20)
            subprocess.run(["mkfs.ext4", "-q", "-m", "0", self.image], check=True, capture_output=True, text=True)
            subprocess.run(
                ["mount", "-o", OPTIONS, self.image, self.folder], check=True, capture_output=True, text=True
            )
            self.is_mounted = True
            (self.folder / "lost+found").rmdir()
        except (OSError, subprocess.CalledProcessError) as error:
            self.why_not = (getattr(error, "stderr", None) or str(error)).strip()
        return self

    @property
    def ballast(self):
        return self.folder / "ballast"

    def fill(self):
        """Fills the disk completely."""
        assert self.is_mounted, "this would fill the machine's own disk"
        free = os.statvfs(self.folder)
        with open(self.ballast, "ab") as ballast:
            try:
                os.posix_fallocate(ballast.fileno(), 0, free.f_bavail * free.f_frsize)
            except OSError:
                pass
            try:
                while True:
                    os.write(ballast.fileno(), bytes(4096))
            except OSError:
                pass

    def empty(self):
        self.ballast.unlink(missing_ok=True)

    def break_down(self):
        """Makes the kernel treat the file system as damaged: it becomes read-only."""
        device = subprocess.run(
            ["findmnt", "-n", "-o", "SOURCE", self.folder], check=True, capture_output=True, text=True
        ).stdout.strip()
        trigger = f"/sys/fs/ext4/{os.path.basename(device)}/trigger_fs_error"
        with open(trigger, "w", encoding="ascii") as file:
            file.write("a test")

    def lose_cache(self):
        """Shuts the file system down without writing anything back."""
        shutdown, without_flush = 0x8004587D, 2
        descriptor = os.open(self.folder, os.O_RDONLY)
        fcntl.ioctl(descriptor, shutdown, struct.pack("I", without_flush))
        os.close(descriptor)

    def repair(self):
        """Repairs the file system as an operator would. The folder must not be in use."""
        subprocess.run(["umount", self.folder], check=True, capture_output=True)
        # The namespace of a process that has just ended may still have it mounted.
        devices = ["losetup", "--associated", self.image]
        until("a free image", lambda: not subprocess.run(devices, check=True, capture_output=True).stdout)
        # One pass does not always mend everything. From 4 on, the status says that errors are left.
        until("a mended image", lambda: subprocess.run(["e2fsck", "-fy", self.image], capture_output=True).returncode < 4)
        subprocess.run(["mount", "-o", OPTIONS, self.image, self.folder], check=True, capture_output=True)

    def unmount(self, keeps=False):
        """Unmounts the disk. With `keeps`, its image is kept and can be mounted to inspect it."""
        if self.is_mounted:
            subprocess.run(["umount", "-l", self.folder], check=False, capture_output=True)
            self.is_mounted = False
        if not keeps:
            self.image.unlink(missing_ok=True)
