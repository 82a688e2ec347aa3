"""Local clusters for measurements, and the resource usage of their processes. Uses only Python's standard library."""

import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Failed(Exception):
    """A measurement failed."""


def say(text):
    print(text, file=sys.stderr, flush=True)


def add_data_option(parser, name):
    """Adds `--data`. Its value is a folder of this name within the given one, because it is going to be deleted."""
    parser.add_argument("--data", type=lambda given: Path(given).resolve() / f"newswire-{name}", default=str(ROOT / ".build"),
                        help=f"a folder on the disk to measure; newswire-{name} is made in it, and deleted")


def until(what, condition, seconds=30.0, pause=0.05):
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise SystemExit(f"bench: {what} did not happen within {seconds:.0f} s")
        time.sleep(pause)


def is_free(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


def free_port_base():
    for base in range(10_090, 30_000, 200):
        if all(is_free(base + n) for n in (*range(9), *range(100, 109))):
            return base
    raise SystemExit("bench: no free ports")


# ---- processes


def processor_seconds(pid):
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def thread_seconds(pid):
    """The processor time of each thread of a process, by name."""
    seconds = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        name = (task / "comm").read_text().strip()
        seconds[name] = seconds.get(name, 0) + int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def memory_megabytes(pid, field="RssAnon"):
    """The memory of a process in MB: RssAnon is its own, without the page cache (including its program file); VmRSS
    is all."""
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(f"{field}:"):
            return int(line.split()[1]) * 1024 / 1e6
    raise SystemExit(f"bench: process {pid} has no memory")


class MemoryWatch:
    """Tracks the peak of a process's own memory."""

    def __init__(self, pid):
        self.pid = pid
        self.greatest = 0.0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.ended.wait(0.1):
            try:
                self.greatest = max(self.greatest, memory_megabytes(self.pid))
            except OSError:
                return

    def end(self):
        self.ended.set()
        self.thread.join()
        return self.greatest


def end(process):
    if process.poll() is None:
        process.send_signal(signal.SIGTERM)
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def is_healthy(port):
    try:
        with socket.create_connection(("127.0.0.1", port), 1) as connection:
            connection.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            return connection.recv(64).split(b" ")[1:2] == [b"200"]
    except OSError:
        return False


class Measurement:
    """A running `newswire bench`. Its output goes to a file, because a pipe that nobody reads would block it."""

    def __init__(self, command, environment):
        self.output = tempfile.TemporaryFile()
        self.process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=self.output)

    def is_running(self):
        return self.process.poll() is None

    def results(self, seconds=300):
        try:
            status = self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise Failed(f"it took more than {seconds} s") from None
        if status != 0:
            raise Failed(f"newswire bench ended with {status}")
        self.output.seek(0)
        return json.loads(self.output.read())["results"]


# The arguments of `newswire bench` that provide the results for `limit_of_three`.
THREE = ("limit", "--batch-bytes", "1MiB", "--only", "synced", "--only", "consumed")


def limit_of_three(results):
    """The minimum processor time of three replicas in seconds per GB: all three receive and sync, and the leader
    sends twice."""
    received, sent = (result["broker_cpu_seconds_per_gb"] for result in results)
    return 3 * received + 2 * sent


def sync_latencies(folder, per_second, count, files=3):
    """How long it takes the disk to make `count` small writes durable in each of several files at once, at a steady
    rate: in ms, each counted from when the write was due. The minimum for a record on as many replicas."""
    block, file_bytes = bytes(4096), 8 << 20
    latencies = []

    def write(path):
        with open(path, "wb", buffering=0) as file:
            file.write(bytes(file_bytes))
            os.fsync(file.fileno())
            began = time.monotonic()
            for number in range(count):
                due = began + number / per_second
                time.sleep(max(0, due - time.monotonic()))
                os.pwrite(file.fileno(), block, number * len(block) % file_bytes)
                os.fdatasync(file.fileno())
                latencies.append((time.monotonic() - due) * 1000)
        path.unlink()

    threads = [threading.Thread(target=write, args=(folder / f"latency-{number}",)) for number in range(files)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return latencies


class Cluster:
    """A `newswire dev` with its own folder."""

    def __init__(self, binaries, data, brokers=1, loops=None):
        self.binaries = binaries
        self.data = data
        self.brokers = brokers
        self.environment = dict(os.environ)
        if loops:
            self.environment["NEWSWIRE_LOOPS"] = str(loops)
        self.port_base = free_port_base()

    def __enter__(self):
        shutil.rmtree(self.data, ignore_errors=True)
        self.data.mkdir(parents=True)
        command = [self.binaries / "newswire", "dev", "--no-restart", "--brokers", self.brokers, "--data", self.data]
        with open(self.data / "dev.log", "wb") as log:
            self.process = subprocess.Popen(
                [*map(str, command), "--port-base", str(self.port_base)], env=self.environment,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        try:
            until("the cluster's start", lambda: (self.data / "client.env").exists() or self.process.poll())
            time.sleep(0.1)
            for word in shlex.split((self.data / "client.env").read_text(), comments=True):
                name, equals, value = word.partition("=")
                if equals:
                    self.environment[name] = value
            until("an answer of every node", self.is_up)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        end(self.process)
        shutil.rmtree(self.data, ignore_errors=True)

    def is_up(self):
        if self.process.poll() is not None:
            raise SystemExit(f"bench: the cluster has ended:\n{(self.data / 'dev.log').read_text()[-2000:]}")
        ports = [0, 2, *(1 + 3 * number for number in range(self.brokers))]
        return all(is_healthy(self.port_base + 100 + port) for port in ports)

    def pid(self, node):
        return int((self.data / "run" / f"{node}.pid").read_text())

    # ---- measurements

    def begin(self, *arguments):
        """Starts a measurement and prints its command."""
        say("newswire bench " + " ".join(map(str, arguments)))
        command = [self.binaries / "newswire", "bench", *arguments, "--data", self.data, "--output", "json"]
        return Measurement([*map(str, command)], self.environment)

    def bench(self, *arguments):
        """Runs a measurement and returns its first result."""
        return self.begin(*arguments).results()[0]

    def bench_by_thread(self, *arguments):
        """Runs a measurement and adds the processor time of each of the broker's threads."""
        before = thread_seconds(self.pid("broker-1"))
        result = self.bench(*arguments)
        after = thread_seconds(self.pid("broker-1"))
        return result, {name: after[name] - before.get(name, 0) for name in after}

    def create_topic(self, name, partitions):
        """Creates a topic and waits for its files, which are created after the answer."""
        command = [self.binaries / "newswire", "topics", "create", name, "--partitions", partitions]
        done = subprocess.run([*map(str, command)], env=self.environment, stdout=subprocess.DEVNULL, timeout=120)
        if done.returncode != 0:
            raise Failed(f"topic {name} could not be made")
        until("the broker's rest", self.is_at_rest, 120, pause=0)

    def is_at_rest(self):
        before = processor_seconds(self.pid("broker-1"))
        time.sleep(1)
        return processor_seconds(self.pid("broker-1")) - before < 0.05

    def forget_pages(self):
        """Drops the brokers' files from the page cache, so that they are read from the disk again."""
        files = [
            os.path.join(folder, name)
            for broker in self.data.glob("broker-*") for folder, _, names in os.walk(broker / "data") for name in names]
        for file in files:
            try:
                descriptor = os.open(file, os.O_RDONLY)
            except FileNotFoundError:  # the topic has been deleted
                continue
            try:
                os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
            finally:
                os.close(descriptor)
