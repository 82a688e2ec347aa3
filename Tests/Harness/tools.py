"""Runs other people's programs."""

import os
import subprocess


def run(*command, cwd=None, seconds=600, environment=()):
    """Returns what a command prints. It must succeed."""
    words = [*map(str, command)]
    ended = subprocess.run(
        words, cwd=cwd, env={**os.environ, **dict(environment)}, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        timeout=seconds, check=False,
    )  # fmt: skip
    assert ended.returncode == 0, f"{' '.join(words)}:\n{ended.stdout[-3000:]}{ended.stderr[-3000:]}"
    return ended.stdout


def succeeds(*command):
    """Runs a command that may fail, and returns true if it has not."""
    return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=False).returncode == 0
