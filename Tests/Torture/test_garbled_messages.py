"""Peers that say wrong things: well-formed messages with changed fields, between nodes or on their way to a Swift client.

Their receiver may believe them, refuse them or give up, but must not trap.
NEWSWIRE_REQUESTS_SECONDS sets the duration, and NEWSWIRE_TORTURE_SEED the choices.
"""

import random
import signal
import subprocess

from Harness.records import COMPACT
from Torture.callers import THREADS, UPKEEP, Callers, run_threads
from Torture.garbling import GarbledMachines
from Torture.machines import MACHINES
from Torture.relays import CLIENT

LINES = b"".join(b"%d:%s\n" % (number % 50, b"x" * (number % 7) ** 4) for number in range(300))
CLIENTS = [
    "produce news",
    "produce prices --key-separator : --compression lz4",
    "produce news --idempotence off --batch-bytes 1KiB",
    "produce news --partition 0 --batch-bytes 1KiB",
    "consume news --from beginning --until-end",
    "consume news --from 2s --max-records 400 --format json",
    "consume news --from end --max-records 100",
    "consume news --group readers --until-end",
    "consume news --group others --max-records 500",
]
ADMINISTRATION = [
    "topics list", "topics describe news", "topics create other --partitions 2", "topics delete other",
    "topics alter news --config segment.bytes=20000",
    "partitions list news", "partitions list --unhealthy", "partitions describe news", "partitions verify news",
    "partitions describe prices", "partitions verify prices",
    "partitions delete-records news --before 3s", "partitions delete-records news:0 --before end --dry-run",
    "partitions reassign news:0=2,3,1", "partitions reassign news:0=1,2",
    "partitions elect", "partitions elect --unclean news:1",
    "groups list", "groups describe readers", "groups reset-offsets readers --topic news --shift=-10",
    "groups delete others",
    "cluster describe", "brokers list", "brokers drain 3 --dry-run",
]  # fmt: skip


def run_command(cluster, words):
    """Returns its status. One that has been misled into waiting is asked to end."""
    command, environment = cluster.command(*words, "--timeout", "1s")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
    with subprocess.Popen(command, env=environment, **pipes) as process:
        try:
            errors = process.communicate(LINES, timeout=2)[1]
        except subprocess.TimeoutExpired:
            process.terminate()
            errors = process.communicate(timeout=60)[1]
        finally:
            process.kill()
    assert process.returncode >= 0 or process.returncode == -signal.SIGTERM, f"{words}: {errors.decode(errors='replace')}"
    return process.returncode


def test_a_client_survives_wrong_answers(scratch, seed):
    statuses = set()

    def run_commands(is_over, seed):
        chance = random.Random(seed)
        while not is_over():
            command = f"{chance.choice(ADMINISTRATION)} --output {chance.choice(['table', 'json'])}"
            statuses.add(run_command(cluster, chance.choice([command, chance.choice(CLIENTS)]).split()))

    with GarbledMachines(scratch, seed, environment={**UPKEEP, "NEWSWIRE_SCRUB_INTERVAL": "5s"}) as cluster:
        assert cluster.create_topic("news", 3, 3) is None
        assert cluster.create_topic("prices", 1, 3, **COMPACT) is None
        cluster.is_garbled = lambda sender, receiver: receiver == CLIENT
        run_threads(run_commands, 12, random.Random(seed), cluster.choose_shares, every_seconds=2)
        cluster.check_alive()
    print(f"{cluster.changes.total()} changes of {len(cluster.changes)} fields")
    assert cluster.changes and 0 in statuses


def test_a_node_survives_wrong_messages_of_others(scratch, seed):
    chance = random.Random(seed)

    def restart_those_that_gave_up():
        for machine, process in list(cluster.processes.items()):
            if process.poll() is not None:
                assert process.returncode == 1, cluster.last_words(machine, f"ended with {process.returncode}")
                cluster.start(machine)

    def disturb():
        cluster.choose_shares()
        restart_those_that_gave_up()
        # Some messages are sent only after a start.
        if chance.random() < 0.3:
            process = cluster.processes[machine := chance.choice(MACHINES)]
            process.kill()
            assert process.wait() in (1, -signal.SIGKILL), cluster.last_words(machine, "has crashed")
            cluster.start(machine)

    with GarbledMachines(scratch, seed, environment=UPKEEP) as cluster:
        cluster.is_garbled = lambda sender, receiver: CLIENT not in (sender, receiver)
        run_threads(Callers(cluster, patience_seconds=0.5).call_until, THREADS, chance, disturb, every_seconds=2)
        restart_those_that_gave_up()
    print(f"{cluster.changes.total()} changes of {len(cluster.changes)} fields")
    assert cluster.changes
