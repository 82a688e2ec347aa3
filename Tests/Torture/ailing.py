"""Disks that fail on demand: a process gets I/O errors in its folder while a test wants it to."""

import os
import threading
from pathlib import Path

from Harness.preloading import library

SOURCE = Path(__file__).resolve().parent / "ailing.c"


class AilingDisk:
    """The disk of a folder, which fails while it is told to."""

    def __init__(self, folder):
        self.control = Path(f"{folder}.ailing")
        self.environment = {
            "LD_PRELOAD": library(SOURCE),
            "AILING_ROOT": str(folder),
            "AILING_CONTROL": str(self.control),
        }

    def fail(self, words):
        """Makes calls fail from now on, such as "sync" or "write read once". `ailing.c` lists the words."""
        beside = self.control.with_suffix(".new")
        beside.write_text(words)
        os.replace(beside, self.control)

    def spoil(self, file, seconds=0):
        """Makes one file unreadable, as bad sectors do. The disk tries for `seconds` each time."""
        self.fail(f"read inode={file.stat().st_ino} late={seconds * 1000}")

    def stall(self, seconds):
        """Makes syncs wait for a while from now on."""
        self.fail("sync hang")
        threading.Timer(seconds, self.work).start()

    def work(self):
        self.control.unlink(missing_ok=True)
