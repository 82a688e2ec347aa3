"""`newswire dev` as a new user sees it."""

import contextlib
import os
import re
import signal
import socket
import subprocess
import time
from pathlib import Path

import pytest

from Harness.cluster import ROOT, Cluster, free_port_base, programs, until
from Harness.stubs import metadata, types


class Dev:
    """A `newswire dev` in its own terminal, as `make dev` starts it, and its output."""

    def __init__(self, data, port_base, *arguments):
        self.data = data
        self.log = data.parent / "dev.log"
        self.log.write_text("")
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [programs() / "newswire", "dev", "--data", data, "--port-base", str(port_base), *arguments],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                env=shell_environment(),
                start_new_session=True,
            )

    def text(self):
        return self.log.read_text()

    def until_ready(self):
        def check():
            assert self.process.poll() is None, self.text()
            return "Ctrl-C stops it" in self.text()

        until("a cluster", check, 60)
        return self

    def nodes(self):
        return [int(file.read_text()) for file in (self.data / "run").glob("*.pid")]

    def interrupt(self):
        """Simulates Ctrl-C: the terminal sends SIGINT to all its processes."""
        os.killpg(self.process.pid, signal.SIGINT)
        return self.process.wait(30)

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        for pid in self.nodes():
            if is_alive(pid):
                # The nodes end with the command, so this one may have just ended.
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)


def shell_environment():
    """The environment of a shell whose PATH does not contain the programs."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("NEWSWIRE_")}
    return {**kept, "PATH": "/usr/local/bin:/usr/bin:/bin"}


def is_alive(pid):
    try:
        return "newswire" in Path(f"/proc/{pid}/exe").readlink().name
    except OSError:
        return False


def typed(lines):
    """The output of a shell for these lines."""
    ended = subprocess.run(
        ["bash", "-euo", "pipefail", "-c", lines],
        env=shell_environment(),
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert ended.returncode == 0, ended.stderr
    return ended.stdout


@pytest.fixture
def dev(tmp_path):
    started = []

    def start(port_base=None, arguments=()):
        started.append(Dev(tmp_path / "data", port_base or free_port_base(), *arguments))
        return started[-1]

    yield start
    for one in started:
        one.kill()


def what_to_type(text):
    block = re.search(r"In another shell:\n((?:  .*\n)+)", text).group(1)
    return "\n".join(line.strip() for line in block.splitlines())


def test_what_it_says_to_type_works_also_after_a_second_start(dev):
    first = dev().until_ready()
    lines = what_to_type(first.text())
    assert typed(lines).splitlines()[-1] == "hello"
    nodes = first.nodes()
    assert len(nodes) == 3 and all(map(is_alive, nodes))
    assert first.interrupt() == 0
    assert not any(map(is_alive, nodes)), "Ctrl-C ends every node"
    assert "the data remains in" in first.text()
    second = dev().until_ready()
    assert typed(what_to_type(second.text())).splitlines()[-2:] == ["hello", "hello"]
    assert second.interrupt() == 0


def test_a_signal_that_comes_twice_at_once_stops_it_in_order(dev):
    """`timeout` signals both the process and its group."""
    run = dev().until_ready()
    run.process.send_signal(signal.SIGTERM)
    assert run.interrupt() == 0
    assert all("stopped" in log.read_text() for log in run.data.glob("run/*.log"))
    assert not (run.data / "client.env").exists()


def test_authorities_are_kept_if_a_key_has_been_put_away(dev):
    first = dev().until_ready()
    assert first.interrupt() == 0
    (first.data / "tls/node-ca-key.pem").unlink()
    before = {file: file.read_bytes() for file in (first.data / "tls").iterdir()}
    dev().until_ready()
    assert all(file.read_bytes() == contents for file, contents in before.items())


def test_a_port_in_use_is_a_plain_error(dev):
    base = free_port_base()
    with socket.create_server(("127.0.0.1", base + 1)):
        ended = dev(base)
        assert ended.process.wait(30) == 1
    expected = f"newswire dev: port {base + 1} is in use: stop the program that uses it, or choose other ports"
    assert expected in ended.text()


def test_a_folder_in_use_is_a_plain_error(dev):
    dev().until_ready()
    ended = dev()
    assert ended.process.wait(30) == 1
    assert "another 'newswire dev' is using" in ended.text()


def test_a_node_that_cannot_start_is_a_plain_error(dev, tmp_path):
    (tmp_path / "data/coordinator-1").mkdir(parents=True)
    (tmp_path / "data/coordinator-1/data").touch()
    # It is a race whether a health check is still open at the end.
    for _ in range(5):
        ended = dev(arguments=("--brokers", "3", "--no-restart"))
        assert ended.process.wait(60) == 1
        assert "see its log" in ended.text() and "CONTINUATION MISUSE" not in ended.text()


def test_a_node_that_dies_is_started_again(dev):
    cluster = dev().until_ready()
    before = int((cluster.data / "run/broker-1.pid").read_text())
    os.kill(before, signal.SIGKILL)

    def is_back():
        try:
            return int((cluster.data / "run/broker-1.pid").read_text()) != before
        except (OSError, ValueError):
            return False

    until("another broker", is_back)
    until("a word about it", lambda: re.search("broker-1 .*restarting it", cluster.text()))
    time.sleep(0.2)
    assert cluster.interrupt() == 0


def test_the_lines_of_the_readme_work(dev):
    base = free_port_base()
    cluster = dev(base).until_ready()
    page = (ROOT / "README.md").read_text()
    block = re.search(r"```sh\nmake dev .*?\n(.*?)```", page, re.DOTALL).group(1)
    lines = block.replace("$PWD/.build/release", str(programs())).replace(
        ".build/dev/client.env", str(cluster.data / "client.env")
    )
    assert typed(lines).splitlines()[-1] == "1:0"


def test_a_folder_keeps_its_brokers(tmp_path):
    for arguments, numbers, missing in ((["--brokers", "3"], 3, False), ([], 3, False), (["--brokers", "1"], 1, True)):
        dev = Dev(tmp_path / "data", free_port_base(), *arguments)
        try:
            dev.until_ready()
            assert len(list((tmp_path / "data" / "run").glob("broker-*.pid"))) == numbers
            assert ("that are not running: broker-2, broker-3." in dev.text()) == missing
            dev.interrupt()
        finally:
            dev.kill()


def test_a_new_cluster_has_nothing_to_move(tmp_path):
    """The topic of the groups' offsets is on all brokers from its beginning."""
    with Cluster(tmp_path, "--brokers", "3") as cluster:
        request = metadata.DescribeTopicsRequest(topics=[types.TopicReference(topic="__consumer_offsets")])
        partitions = until("the topic", lambda: cluster.metadata().DescribeTopics(request, timeout=10).topics[0].partitions)
        assert {(len(partition.replicas), partition.partition_epoch) for partition in partitions} == {(3, 0)}
