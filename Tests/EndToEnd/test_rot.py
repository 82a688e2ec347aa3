"""Flips bits in the files of three real brokers, running or stopped: no wrong data is read, and everything is
repaired."""

import json
import os
import random
import shutil
import signal
import time
import uuid
from pathlib import Path

import grpc
import pytest

from Harness import kafka, stubs
from Harness.admin import command, is_settled, partition
from Harness.cluster import Cluster, suspend, until
from Harness.records import Numbered, read_records
from Harness.stubs import broker, types

TOPIC = "rotting"
BROKERS = (1, 2, 3)
KINDS = (".log", ".index", ".timeindex", "manifest")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    settings = {"NEWSWIRE_SCRUB_INTERVAL": "1s", "NEWSWIRE_BALANCE_ENABLED": "false"}
    with Cluster(tmp_path_factory.mktemp("rot"), "--brokers", "3", environment=settings) as running:
        running.create_topic(TOPIC, 1, 3, **{"segment.bytes": "1048576", "index.interval.bytes": "1024"})
        running.written = []
        running.producer = Numbered(running, TOPIC)
        write(running, 3000)
        yield running


def state(cluster):
    request = stubs.metadata.DescribeTopicsRequest(topics=[stubs.types.TopicReference(topic=TOPIC)])
    described = cluster.metadata().DescribeTopics(request, timeout=5).topics[0]
    return described, described.partitions[0]


def write(cluster, count):
    """Writes acknowledged records of different sizes and unique content."""
    for _ in range(0, count, 100):
        values = [f"{len(cluster.written) + n}:".encode() + os.urandom(random.randrange(2000)) for n in range(100)]
        # Uses sequence numbers, so that a write whose answer was lost can be repeated.
        request = cluster.producer.next(*values, acks=broker.ACKS_ALL)
        until("a write", lambda request=request: wrote(cluster, request))
        cluster.written += values


def wrote(cluster, request):
    try:
        return not cluster.broker(1).Produce(request, timeout=10, wait_for_ready=True).partitions[0].HasField("error")
    except grpc.RpcError:
        return False


def read(cluster, through, form=types.RECORDS_FORM_STRUCTURED):
    """Reads all records and checks them against those written. Returns None after an error that reports damage."""
    place = broker.ConsumePartition(topic=TOPIC, partition=0, beginning=True)
    request = broker.ConsumeRequest(partitions=[place], until_end=True, form=form)
    found = []
    try:
        for answer in cluster.broker(through).Consume(request, timeout=60, wait_for_ready=True):
            for record in answer.records:
                assert record.offset == len(found)
                assert record.value == cluster.written[record.offset]
                found.append(record.value)
    except grpc.RpcError as error:
        assert error.code() in (grpc.StatusCode.DATA_LOSS, grpc.StatusCode.UNAVAILABLE), error
        return None
    return found


def folder(cluster, number):
    topic = state(cluster)[0]
    name = f"{uuid.UUID(bytes=bytes(topic.topic_id))}-0"
    found = list(Path(cluster.data, f"broker-{number}").rglob(name))
    return found[0] if found else None


def flip(replica, kind, dice):
    """Flips one bit of a file of this kind in place."""
    files = [file for file in sorted(replica.iterdir()) if file.name.endswith(kind) and file.stat().st_size]
    file = dice.choice(files)
    at = dice.randrange(file.stat().st_size)
    with open(file, "r+b") as opened:
        opened.seek(at)
        byte = opened.read(1)[0] ^ (1 << dice.randrange(8))
        opened.seek(at)
        opened.write(bytes([byte]))
        opened.flush()
        os.fsync(opened.fileno())
    return f"byte {at} of {file.name}"


def is_whole(cluster):
    return sorted(state(cluster)[1].in_sync_replicas) == list(BROKERS)


def scrub_times(cluster):
    """When each replica was last scrubbed, according to `partitions describe`."""
    done = cluster.run("partitions", "describe", TOPIC, "--output", "json")
    assert done.returncode == 0, done.stderr
    scrubs = json.loads(done.stdout)["partitions"][0]["scrub"]
    return {scrub["broker"]: scrub["ended_ms"] or 0 for scrub in scrubs}


def read_through(cluster, number, since):
    return is_whole(cluster) and scrub_times(cluster).get(number, 0) > since


def verify(cluster):
    done = cluster.run("partitions", "verify", TOPIC)
    assert b"repaired" not in done.stdout, "the scrub has left a damaged file"
    return done.returncode == 0


def is_mended(cluster, number):
    """Waits for three more scrubs: one may have begun before the bit was flipped, and the next one's repair takes time."""
    for _ in range(3):
        since = time.time() * 1000
        until(f"broker {number} has read everything through", lambda: read_through(cluster, number, since), 60)
    until("all replicas are equal", lambda: verify(cluster), 60)


@pytest.mark.parametrize(("seed", "kind"), list(enumerate(2 * KINDS)))
def test_rot_at_work(cluster, seed, kind):
    dice = random.Random(seed)
    number = dice.choice([state(cluster)[1].leader_id, *BROKERS])
    where = flip(folder(cluster, number), kind, dice)
    print(f"seed {seed}: {where} of broker {number}, leader {state(cluster)[1].leader_id}")
    through = dice.choice(BROKERS)
    read(cluster, through)
    done = cluster.run("consume", TOPIC, "--from", "beginning", "--until-end", "--format", "json", seconds=90)
    assert done.returncode == 0, done.stderr
    assert len(done.stdout.splitlines()) == len(cluster.written)
    write(cluster, 100)
    is_mended(cluster, number)
    until("every record is read", lambda: read(cluster, through) == cluster.written, 60)


def test_the_scrub_rewrites_the_manifest_of_a_log_that_is_not_written_to(cluster):
    flip(folder(cluster, 1), "manifest", random.Random(0))
    is_mended(cluster, 1)


@pytest.mark.parametrize(("seed", "kind"), list(enumerate((*KINDS, ".log", ".log"), 100)))
def test_rot_before_a_start(cluster, seed, kind):
    dice = random.Random(seed)
    number = dice.choice(BROKERS)
    replica = folder(cluster, number)
    pid = cluster.pid(f"broker-{number}")
    suspend(pid)
    where = flip(replica, kind, dice)
    print(f"seed {seed}: {where} of broker {number}")
    # `newswire dev` restarts the broker.
    os.kill(pid, signal.SIGKILL)
    until("the broker's end", lambda: cluster.pid(f"broker-{number}") != pid)
    write(cluster, 100)
    until("all are in sync", lambda: is_whole(cluster), 60)
    read(cluster, number)
    is_mended(cluster, number)
    until("every record is read", lambda: read(cluster, number) == cluster.written, 60)


@pytest.mark.parametrize("holders", [(1, 2), (1, 2, 3)])
def test_rot_in_every_replica_at_different_places(cluster, name, holders):
    topic = uuid.UUID(bytes=cluster.create_topic(name, on=holders).topic_id)
    values = [f"record {number}.".encode() * 100 for number in range(20)]
    for value in values:
        assert wrote(cluster, broker.ProduceRequest(topic=name, records=[types.Record(value=value)]))

    def logs():
        return {number: file for number in holders for file in cluster.data.glob(f"broker-{number}/**/{topic}-0/*.log")}

    for number, file in logs().items():
        with open(file, "r+b") as opened:
            opened.seek(opened.read().index(values[5 * number]))
            opened.write(b"R")

    def is_repaired():
        if cluster.run("partitions", "verify", name).returncode != 0:
            return False
        return sum(all(value in file.read_bytes() for value in values) for file in logs().values()) == len(holders)

    until("all replicas are whole", is_repaired, 40)
    until("a write", lambda: wrote(cluster, broker.ProduceRequest(topic=name, records=[types.Record(value=b"more")])))


def test_hundreds_of_batches_are_salvaged_from_behind_zeros(cluster, name):
    topic = uuid.UUID(bytes=cluster.create_topic(name, on=(1, 2)).topic_id)
    batch = kafka.encode([kafka.Record(b"v" * 200)])
    for _ in range(6):
        cluster.broker().Produce(broker.ProduceRequest(topic=name, partition=0, batches=batch * 100), timeout=20)
    for number, first in [(1, 350), (2, 50)]:
        (file,) = cluster.data.glob(f"broker-{number}/**/{topic}-0/*.log")
        with open(file, "r+b") as log:
            os.pwrite(log.fileno(), bytes(200 * len(batch)), first * len(batch))

    def is_repaired():
        return cluster.run("partitions", "verify", name).returncode == 0 and is_settled(cluster, name, [[1, 2]])

    until("both replicas are whole", is_repaired, 60)
    assert len(read_records(cluster, name)) == 600


def test_an_unclean_election_counts_a_replica_with_a_rotten_batch(tmp_path, name):
    with Cluster(tmp_path, "--brokers", "2", "--no-restart") as cluster:
        spoil_second_of_three(cluster, name, 50_000, on=(1, 2))
        os.kill(cluster.pid("broker-2"), signal.SIGKILL)
        until("one replica in sync", lambda: list(partition(cluster, name).in_sync_replicas) == [1])
        cluster.run("partitions", "verify", name)
        until("no leader", lambda: not partition(cluster, name).HasField("leader_id"))
        elect = ("partitions", "elect", "--unclean", name)
        until("a candidate", lambda: b"broker 1 would lead with its log up to offset 3" in cluster.run(*elect).stdout)
        assert "broker 1 leads" in command(cluster, *elect, "--accept-loss")
        assert [record.offset for record in until("its last record", lambda: read_records(cluster, name, 2))] == [2]


def test_a_copy_that_was_set_aside_can_be_put_back_when_the_others_are_lost(tmp_path, name):
    with Cluster(tmp_path, "--brokers", "2") as cluster:
        spoil_second_of_three(cluster, name, 50_000, on=(1, 2))
        cluster.run("partitions", "verify", name)
        (aside,) = until("a copy", lambda: list(cluster.data.glob("broker-1/data/*.damaged")))
    shutil.rmtree(aside.with_suffix(""), ignore_errors=True)
    aside.rename(aside.with_suffix(""))
    shutil.rmtree(cluster.data / "broker-2" / "data" / aside.stem)
    with Cluster(tmp_path, "--brokers", "2") as cluster:
        elect = ("partitions", "elect", "--unclean", "--accept-loss", name)
        # If broker 1 was in sync again before the stop, the election has nothing to do.
        until("a leader", lambda: cluster.run(*elect).returncode == 0 and partition(cluster, name).leader_id == 1)
        assert [record.offset for record in until("its last record", lambda: read_records(cluster, name, 2))] == [2]


@pytest.fixture(scope="module")
def alone(tmp_path_factory):
    """One broker, whose scrub comes too late."""
    with Cluster(tmp_path_factory.mktemp("alone"), environment={"NEWSWIRE_RETENTION_CHECK_INTERVAL": "1d"}) as running:
        yield running


PLACES = pytest.mark.parametrize("place", [7, 15, 40, 50_000], ids=["offset", "leader epoch", "header", "value"])


def spoil_second_of_three(cluster, name, place, on=(1,)):
    """Creates a topic of three batches, flips a bit in broker 1's second one, and returns a batch."""
    topic = uuid.UUID(bytes=cluster.create_topic(name, on=on).topic_id)
    batch = kafka.encode([kafka.Record(bytes(100_000))])
    for _ in range(3):
        cluster.broker().Produce(broker.ProduceRequest(topic=name, partition=0, batches=batch), timeout=20)
    (file,) = Path(cluster.data, "broker-1").rglob(f"{topic}-0/*.log")
    with open(file, "r+b") as log:
        os.pwrite(log.fileno(), bytes([os.pread(log.fileno(), 1, len(batch) + place)[0] ^ 2]), len(batch) + place)
    return batch


@pytest.mark.parametrize("is_emptied", [False, True])
def test_verify_says_that_it_has_repaired_a_file(alone, name, is_emptied):
    topic = uuid.UUID(bytes=alone.create_topic(name).topic_id)
    alone.broker().Produce(broker.ProduceRequest(topic=name, batches=kafka.encode([kafka.Record(b"v")]), partition=0), timeout=20)
    if is_emptied:
        place = broker.DeleteRecordsPartition(topic=name, partition=0, before_offset=1)
        alone.broker().DeleteRecords(broker.DeleteRecordsRequest(partitions=[place]), timeout=20)
    (manifest,) = Path(alone.data).rglob(f"{topic}-0/manifest")
    manifest.write_bytes(b"rot")
    first, second = (alone.run("partitions", "verify", name) for _ in range(2))
    assert first.returncode == 0 and b"equal; 1 files repaired" in first.stdout, first
    assert b"repaired" not in second.stdout


@pytest.mark.parametrize("number", [1, 2], ids=["leader", "follower"])
def test_verify_finds_bytes_behind_a_closed_segment(tmp_path, name, number):
    with Cluster(tmp_path, "--brokers", "2") as cluster:
        topic = uuid.UUID(bytes=cluster.create_topic(name, on=(1, 2), **{"segment.bytes": "1048576"}).topic_id)
        batch = kafka.encode([kafka.Record(bytes(600_000))])
        for _ in range(3):
            cluster.broker().Produce(broker.ProduceRequest(topic=name, partition=0, batches=batch), timeout=20)
        with open(min(cluster.data.glob(f"broker-{number}/**/{topic}-0/*.log")), "ab") as log:
            log.write(b"x")
        done = cluster.run("partitions", "verify", name)
        assert done.returncode == 1 and done.stdout.count(b"DAMAGED at offset 0") == 1, done
        assert b"follow the end of a closed segment" in done.stdout
        until("a repair", lambda: cluster.run("partitions", "verify", name).returncode == 0, 40)


@PLACES
def test_verify_finds_a_batch_that_has_rotted_in_the_page_cache(alone, name, place):
    spoil_second_of_three(alone, name, place)
    done = alone.run("partitions", "verify", name)
    assert done.returncode == 1 and b"damaged" in done.stdout.lower(), done


@PLACES
def test_a_batch_that_has_rotted_in_the_page_cache_is_not_served(alone, name, refused, place):
    batch = spoil_second_of_three(alone, name, place)
    start = broker.ConsumePartition(topic=name, beginning=True)
    request = broker.ConsumeRequest(partitions=[start], until_end=True, form=types.RECORDS_FORM_BATCHES)
    served = []
    _, reason, _ = refused(lambda: served.extend(answer.batches for answer in alone.broker().Consume(request, timeout=20)))
    assert reason == "DATA_CORRUPT"
    assert len(b"".join(served)) == len(batch)
