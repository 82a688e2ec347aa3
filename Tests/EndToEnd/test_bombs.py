"""Decompression bombs must not cost the broker time or memory that other clients need."""

import gzip
import os
import struct
import threading
import time

import grpc
import pytest

from Harness import kafka
from Harness.bombs import CODECS, MIB, bomb, record
from Harness.cluster import Cluster, hanging, peak_bytes
from Harness.records import produce_batches, read_answers
from Harness.stubs import broker, types


@pytest.mark.parametrize("codec", CODECS)
def test_a_valid_batch_that_is_small_may_hold_much(cluster, topic, codec):
    batch = bomb(codec, 1, 3 * MIB)
    assert len(batch) < 3 * MIB // 18
    assert produce_batches(cluster, topic, batch).record_count == 1
    request = broker.ConsumeRequest(
        partitions=[broker.ConsumePartition(topic=topic, beginning=True)], until_end=True,
        form=types.RECORDS_FORM_STRUCTURED,
    )
    got = [r.value for answer in cluster.broker().Consume(request, timeout=30) for r in answer.records]
    assert got == [bytes(3 * MIB)]


# With snappy, this many zeros exceed the maximum request size.
@pytest.mark.parametrize("codec", sorted(CODECS.keys() - {"snappy"}))
def test_a_batch_that_holds_too_much_is_refused(cluster, topic, refused, codec):
    code, reason, _ = refused(lambda: produce_batches(cluster, topic, bomb(codec, 1, 65 * MIB)))
    assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "CORRUPT_RECORD_BATCH")


@pytest.mark.parametrize(
    ("codec", "claim"),
    [
        pytest.param("gzip", lambda packed: packed[:-4] + struct.pack("<I", 7), id="gzip: fewer"),
        pytest.param("gzip", lambda packed: packed[:-4] + b"\xff" * 4, id="gzip: four gigabytes"),
        pytest.param("snappy", lambda packed: b"\xff\xff\xff\xff\x0f" + packed[2:], id="snappy: four gigabytes"),
        pytest.param("snappy", lambda packed: b"\x07" + packed[2:], id="snappy: fewer"),
        pytest.param("zstd", lambda packed: packed[:4] + b"\x20\x07" + packed[6:], id="zstd: fewer"),
        pytest.param(
            "zstd", lambda packed: packed[:4] + b"\xe0" + b"\x7f" * 8 + packed[6:], id="zstd: more than there is"
        ),
        pytest.param("zstd", lambda packed: packed[:5] + b"\xf8" + packed[6:], id="zstd: a window of two terabytes"),
    ],
)
def test_a_size_that_is_only_claimed_is_refused(cluster, topic, refused, codec, claim):
    number, pack = CODECS[codec]
    packed = claim(pack(record(1000, 0)))
    batch = kafka.encode([kafka.Record(b"")], codec=number, compress=lambda _: packed)
    code, reason, _ = refused(lambda: produce_batches(cluster, topic, batch))
    assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "CORRUPT_RECORD_BATCH")


@pytest.mark.parametrize(
    "broken",
    [
        pytest.param(lambda packed: packed + b"\0", id="a byte behind the end"),
        pytest.param(lambda packed: packed + packed, id="everything twice"),
        pytest.param(lambda packed: packed[:-3], id="cut off"),
        pytest.param(lambda packed: b"", id="nothing"),
    ],
)
@pytest.mark.parametrize("codec", CODECS)
def test_what_no_codec_writes_is_refused(cluster, topic, refused, codec, broken):
    number, pack = CODECS[codec]
    packed = broken(pack(record(1000, 0)))
    batch = kafka.encode([kafka.Record(b"")], codec=number, compress=lambda _: packed)
    code, reason, _ = refused(lambda: produce_batches(cluster, topic, batch))
    assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "CORRUPT_RECORD_BATCH")


def test_many_batches_that_hold_much_are_refused_together(cluster, topic, refused):
    one = bomb("zstd", 20, 3 * MIB)
    assert len(one) < 3000
    # One request is small enough to be checked on the loop, the other has half a megabyte.
    for batches in (one * 4, one * 200):
        began = time.monotonic()
        code, reason, _ = refused(lambda batches=batches: produce_batches(cluster, topic, batches))
        assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "MESSAGE_TOO_LARGE")
        assert time.monotonic() - began < 10
    assert produce_batches(cluster, topic, one).base_offset == 0


def test_while_bombs_come_and_are_read_others_are_served_and_memory_is_bounded(cluster, topic, name):
    one = bomb("zstd", 56, MIB)
    assert len(one) < 3000
    for _ in range(40):
        produce_batches(cluster, topic, one)
    is_over = threading.Event()
    cluster.create_topic(f"{name}-calm")
    waits = []

    def write_calmly():
        while not is_over.is_set():
            began = time.monotonic()
            request = broker.ProduceRequest(topic=f"{name}-calm", partition=0, records=[types.Record(value=b"v")])
            cluster.broker().Produce(request, timeout=20)
            waits.append(time.monotonic() - began)

    calm = threading.Thread(target=write_calmly)
    calm.start()
    try:
        for _ in range(3):
            request = broker.ConsumeRequest(
                partitions=[broker.ConsumePartition(topic=topic, beginning=True)], until_end=True,
                form=types.RECORDS_FORM_STRUCTURED,
            )
            call = cluster.broker().Consume(request, timeout=60)
            offsets = []
            for answer in call:
                offsets += [r.offset for r in answer.records]
                if len(offsets) > 150:
                    break
            call.cancel()
            assert offsets == list(range(len(offsets)))
    finally:
        is_over.set()
        calm.join()
    assert waits and max(waits) < 5
    assert peak_bytes(cluster.pid("broker-1")) < 700 * MIB


def test_the_command_line_prints_an_answer_that_holds_much_piece_by_piece(cluster, topic):
    for _ in range(8):
        produce_batches(cluster, topic, bomb("zstd", 20, 3 * MIB))
    command = cluster.begin("consume", topic, "--from", "beginning", "--until-end")
    assert len(command.stdout.read(8 * 60 * MIB - 3 * MIB)) > 400 * MIB
    peak = peak_bytes(command.pid)
    command.communicate(timeout=30)
    assert peak < 300 * MIB


def test_what_is_decompressed_for_good_does_not_pile_up_while_it_waits(tmp_path, name):
    with Cluster(tmp_path / "data", "--brokers", "2", environment={"NEWSWIRE_LOOPS": "1"}) as cluster:
        cluster.create_topic(name, on=[2], **{"compression.type": "uncompressed"})
        request = broker.ProduceRequest(topic=name, partition=0, batches=bomb("zstd", 1, 1_000_000) * 16)
        with hanging(cluster.pid("broker-2")):
            calls = [cluster.broker().Produce.future(request, timeout=5) for _ in range(100)]
            assert grpc.StatusCode.RESOURCE_EXHAUSTED in {call.exception().code() for call in calls}
        assert peak_bytes(cluster.pid("broker-1")) < 800 * MIB


def test_a_bomb_for_an_uncompressed_topic_is_decompressed_only_once(tmp_path, name, refused):
    with Cluster(tmp_path / "data") as cluster:
        cluster.create_topic(name, **{"compression.type": "uncompressed"})
        before = peak_bytes(cluster.pid("broker-1"))
        assert refused(lambda: produce_batches(cluster, name, bomb("zstd", 60, MIB)))[1] == "MESSAGE_TOO_LARGE"
        assert peak_bytes(cluster.pid("broker-1")) - before < 110 * MIB


def test_a_batch_that_cannot_be_decoded_is_no_damage_if_its_checksum_is_right(tmp_path, refused):
    """Other replicas would have the same bytes, and be put aside one after the other."""
    records = [kafka.Record(b"first"), kafka.Record(b"second", timestamp_ms=1_700_000_000_001)]
    valid = kafka.encode(records, codec=1, compress=gzip.compress)
    invalid = kafka.encode(records, codec=1, compress=lambda plain: bytes(len(gzip.compress(plain))))
    with Cluster(tmp_path) as own:
        own.create_topic("t", **{"retention.ms": "-1"})
        produce_batches(own, "t", valid * 3)
        (file,) = (file for file in own.data.glob("broker-1/**/*.log") if file.stat().st_size == 3 * len(valid))
        with open(file, "r+b") as log:
            for place in 0, 2 * len(valid):
                os.pwrite(log.fileno(), invalid[16:], place + 16)
        for start in ({"offset": 0}, {"timestamp_ms": 1_700_000_000_001}):
            assert refused(lambda: read_answers(own, "t", **start))[1] == "CORRUPT_RECORD_BATCH"
        # What lies between two such batches is not withheld.
        answers = own.broker().Consume(broker.ConsumeRequest(partitions=[dict(topic="t", offset=2)]), timeout=20)
        assert [record.value for record in next(answers).records] == [b"first", b"second"]
        assert refused(lambda: list(answers))[1] == "CORRUPT_RECORD_BATCH"
