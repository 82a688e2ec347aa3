"""Output that is shown only on a terminal."""

import os
import pty
import re
import subprocess
import time

from Harness.cluster import Cluster


def shown_at_a_terminal(command, environment, stdin, stdout, feeder=None, words=None):
    """Runs a command whose standard error is a terminal, and returns what was written there.

    The process that feeds it is ended once the words have appeared."""
    controller, terminal = pty.openpty()
    process = subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=terminal, env=environment)
    os.close(terminal)
    shown = b""
    try:
        while True:
            part = os.read(controller, 4096)
            if not part:
                break
            shown += part
            if feeder and words in shown:
                feeder.terminate()
    except OSError:  # the last process that used the terminal has ended
        pass
    os.close(controller)
    return process.wait(20), shown


def test_progress_is_shown_at_a_terminal_and_wiped_away(cluster, topic):
    reader, writer = os.pipe()
    feeder = subprocess.Popen(["sh", "-c", "for n in $(seq 300); do echo $n; sleep 0.1; done"], stdout=writer)
    os.close(writer)
    status, shown = shown_at_a_terminal(
        [cluster.binaries / "newswire", "produce", topic],
        {**os.environ, **cluster.settings},
        reader,
        subprocess.DEVNULL,
        feeder,
        b"records written",
    )
    os.close(reader)
    feeder.wait()
    assert status == 0
    assert b"records written" in shown
    assert shown.endswith(b"\r\x1b[K")


def test_a_verification_shows_how_far_it_has_come(tmp_path):
    with Cluster(tmp_path) as own:
        own.create_topic("wide", 3000)
        command = [own.binaries / "newswire", "partitions", "verify", "wide"]
        _, shown = shown_at_a_terminal(command, {**os.environ, **own.settings}, subprocess.DEVNULL, subprocess.DEVNULL)
    assert re.search(rb"\r[\d ]+ of 3 000 partitions verified, [^\r]+ read\x1b\[K\r\x1b\[K", shown)


def test_progress_is_not_shown_to_a_program(newswire, topic):
    status, _, complaint = newswire("produce", topic, stdin="a\n")
    assert (status, complaint) == (0, "")


def test_records_at_a_terminal_are_not_mixed_with_progress(cluster, newswire, topic):
    newswire("produce", topic, stdin="".join(f"{n}\n" for n in range(1000)))
    controller, terminal = pty.openpty()
    process = subprocess.Popen(
        [cluster.binaries / "newswire", "consume", topic],
        stdin=subprocess.DEVNULL,
        stdout=terminal,
        stderr=terminal,
        env={**os.environ, **cluster.settings},
    )
    os.close(terminal)
    shown = b""
    while shown.count(b"\n") < 1000:
        shown += os.read(controller, 65536)
    time.sleep(0.5)
    process.terminate()
    try:
        while part := os.read(controller, 65536):
            shown += part
    except OSError:
        pass
    os.close(controller)
    assert process.wait(10) == 0
    assert sorted(map(int, shown.split())) == list(range(1000))
