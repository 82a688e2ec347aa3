"""Disks that fail on demand: a process gets I/O errors in its folder while a test wants it to."""

import os
import subprocess
import threading
from pathlib import Path

from Harness.cluster import ROOT

SOURCE = Path(__file__).resolve().parent / "ailing.c"
LIBRARY = ROOT / ".build" / "torture" / "ailing.so"


def library():
    """The path of the preloadable library, which is built if it is missing or older than its source."""
    if not LIBRARY.exists() or SOURCE.stat().st_mtime > LIBRARY.stat().st_mtime:
        LIBRARY.parent.mkdir(parents=True, exist_ok=True)
        flags = ["-std=c11", "-O2", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC"]
        subprocess.run(["gcc", *flags, "-o", LIBRARY, SOURCE], check=True)
    return LIBRARY


class AilingDisk:
    """The disk of a folder, which fails while it is told to."""

    def __init__(self, folder):
        self.control = Path(f"{folder}.ailing")
        self.environment = {
            "LD_PRELOAD": str(library()),
            "AILING_ROOT": str(folder),
            "AILING_CONTROL": str(self.control),
        }

    def fail(self, words):
        """Makes calls fail from now on: "sync", "write" or "read"; with "once", only the first; with "hang", they wait."""
        beside = self.control.with_suffix(".new")
        beside.write_text(words)
        os.replace(beside, self.control)

    def stall(self, seconds):
        """Makes syncs wait for a while from now on."""
        self.fail("sync hang")
        threading.Timer(seconds, self.work).start()

    def work(self):
        self.control.unlink(missing_ok=True)
