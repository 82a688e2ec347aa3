"""Makes this folder importable for all Python tests."""

import os
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))

# Brokers that share few cores would have one event loop each, unlike those on machines of their own.
os.environ.setdefault("NEWSWIRE_LOOPS", "2")


def pytest_configure(config):
    config.addinivalue_line("markers", "timed: depends on what happens within a second or two, so few others run beside it")


def pytest_sessionfinish(session, exitstatus):
    """Deletes the gigabytes that clusters have written, unless something has failed.

    pytest's own policy for that would delete the logs of a cluster that has failed in a fixture.
    """
    if exitstatus == 0 and not hasattr(session.config, "workerinput"):
        shutil.rmtree(session.config._tmp_path_factory.getbasetemp(), ignore_errors=True)


def pytest_make_parametrize_id(val):
    """Names long bytes by their number: they may be random, or megabytes."""
    return f"{len(val)} bytes" if isinstance(val, bytes) and len(val) > 16 else None
