"""Builds the shim and provides the environment for running a process with it."""

import os
from pathlib import Path

from Harness.preloading import library

HERE = Path(__file__).resolve().parent


def preload(root, journal, sync="honest"):
    """The environment of a process whose changes below `root` are recorded in the folder `journal`."""
    return os.environ | {
        "LD_PRELOAD": library(HERE / "shim.c", HERE / "journal.c", HERE / "journal.h"),
        "POWERFAIL_ROOT": str(root),
        "POWERFAIL_JOURNAL": str(journal),
        "POWERFAIL_SYNC": sync,
    }
