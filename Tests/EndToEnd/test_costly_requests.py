"""Small requests that ask for much work. However they are answered, other clients must still be served."""

import contextlib
import gzip
import os
import random
import select
import signal
import socket
import ssl
import threading
import time

import grpc
import pytest

from Harness import kafka
from Harness.bombs import MIB, bomb, empty_gzip, zstd
from Harness.cluster import Cluster, peak_bytes, until
from Harness.http2 import HEADERS_OF_CALL, PREFACE, SETTINGS, Peer, data, frame, prefix
from Harness.records import is_written, produce_batches
from Harness.stubs import broker, coordinator, groups, metadata, types

WIDE = 2000
HEADERS_OF_GZIP = HEADERS_OF_CALL + b"\0\x0dgrpc-encoding\4gzip"

pytestmark = pytest.mark.timed


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Its services have one loop each, so whatever holds up a loop holds up everybody."""
    with Cluster(tmp_path_factory.mktemp("cluster"), environment={"NEWSWIRE_LOOPS": "1"}) as running:
        # Logs are made in the order of their topics.
        running.create_topic("calm")
        running.create_topic("wide", WIDE)
        yield running


@contextlib.contextmanager
def others_are_served(cluster):
    """Asks the broker again and again over another connection. No answer may take as long as a third of its lease."""
    request = broker.FetchRequest(partitions=[broker.FetchPartition(topic="calm")])
    is_over, waits = threading.Event(), []

    def ask(fetch):
        while not is_over.wait(0.01):
            began = time.monotonic()
            with contextlib.suppress(grpc.RpcError):
                fetch(request, timeout=10)
            waits.append(time.monotonic() - began)

    with cluster.connect() as channel:
        fetch = channel.unary_unary("/newswire.v1.Broker/Fetch", broker.FetchRequest.SerializeToString)
        fetch(request, timeout=10)
        asking = threading.Thread(target=ask, args=(fetch,))
        asking.start()
        try:
            yield
        finally:
            is_over.set()
            asking.join()
    assert max(waits, default=0) < 1.6
    assert peak_bytes(cluster.pid("broker-1")) < 500 * MIB


def test_consuming_a_topic_thousands_of_times_is_refused_before_it_is_planned(cluster, refused):
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="wide")] * 10_000)
    with others_are_served(cluster):
        assert refused(lambda: next(cluster.broker().Consume(request, timeout=30)))[1] == "INVALID_REQUEST"


def test_the_logs_of_a_topic_that_is_named_thousands_of_times_are_described_once(cluster):
    first = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic="wide", partitions=range(10))])
    until("the first ten logs", lambda: len(cluster.broker().DescribeLogs(first, timeout=30).logs) == 10, 60)
    request = broker.DescribeLogsRequest(topics=[types.TopicPartitions(topic="wide")] * 50_000, page_size=10)
    with others_are_served(cluster):
        assert [log.partition for log in cluster.broker().DescribeLogs(request, timeout=30).logs] == list(range(10))


ALL_OF_WIDE = [{"topic": "wide", "partition": number} for number in range(WIDE)]
FOR_MANY_PARTITIONS = {
    "Consume": broker.ConsumeRequest(partitions=[{"topic": "wide"}]),
    "ListOffsets": broker.ListOffsetsRequest(partitions=[{**each, "timestamp_ms": 1} for each in ALL_OF_WIDE]),
}


@pytest.mark.parametrize("method", FOR_MANY_PARTITIONS)
def test_hundreds_of_calls_for_thousands_of_partitions_each(tmp_path, method):
    with Cluster(tmp_path, environment={"NEWSWIRE_LOOPS": "1"}) as cluster:
        cluster.create_topic("calm")
        cluster.create_topic("wide", WIDE)
        # Waits for the logs.
        cluster.broker().ListOffsets(broker.ListOffsetsRequest(partitions=ALL_OF_WIDE), timeout=60)
        with Peer(cluster) as peer, others_are_served(cluster):
            peer.call_without_reading(f"Broker/{method}", FOR_MANY_PARTITIONS[method], 250)
            peer.await_headers(250)


def test_thousands_of_readers_stop_waiting_for_one_partition(cluster, topic):
    request = broker.FetchRequest(partitions=[broker.FetchPartition(topic=topic)] * 10_000)
    request.max_wait.seconds = 1
    with others_are_served(cluster):
        calls = [cluster.broker().Fetch.future(request, timeout=60) for _ in range(6)]
        assert all(len(call.result().partitions) == 10_000 for call in calls)


def test_a_topic_that_is_named_many_times_is_not_described_many_times(cluster, refused):
    node, named = cluster.metadata("broker"), [types.TopicReference(topic="wide")] * 1000
    with others_are_served(cluster):
        assert refused(lambda: node.DescribeTopics(metadata.DescribeTopicsRequest(topics=named), timeout=30))[1] == "INVALID_REQUEST"
        watch = node.WatchTopics(metadata.WatchTopicsRequest(topics=named), timeout=30)
        first = next(watch)
        watch.cancel()
    assert first.complete and [topic.topic for topic in first.topics] == ["wide"]


def test_records_with_millions_of_empty_headers_are_decoded_a_few_at_a_time(cluster, topic):
    count, headers = 3000, 10_000

    def record(delta):
        head = b"\0" + b"".join(map(kafka.varint, (0, delta, -1, -1, headers)))
        # A header without a name or a value is two zeros.
        return kafka.varint(len(head) + 2 * headers) + head, 2 * headers

    packed = zstd([part for delta in range(count) for part in record(delta)])
    produce_batches(cluster, topic, kafka.encode([kafka.Record(b"")] * count, codec=4, compress=lambda _: packed))
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic, beginning=True)])
    with others_are_served(cluster):
        answers = cluster.broker().Consume(request, timeout=60)
        records = (record for answer in answers for record in answer.records)
        assert [(record.offset, len(record.headers)) for _, record in zip(range(100), records)] == [
            (offset, headers) for offset in range(100)]
        answers.cancel()


def test_a_large_batch_is_read_one_record_at_a_time(cluster, topic):
    produce_batches(cluster, topic, bomb("gzip", 300_000, 0))
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic, beginning=True)], max_bytes=1)
    with others_are_served(cluster):
        answers = cluster.broker().Consume(request, timeout=60)
        offsets = (record.offset for answer in answers for record in answer.records)
        assert [offset for _, offset in zip(range(10_000), offsets)] == list(range(10_000))
        answers.cancel()


def test_requests_that_are_given_up_are_not_decompressed(cluster, topic):
    request = broker.ProduceRequest(topic=topic, partition=0, batches=bomb("zstd", 20, 3 * MIB), unordered=True)
    request.timeout.FromMilliseconds(1)
    assert len(list(cluster.broker().ProduceStream(iter([request] * 2000), timeout=60))) == 2000
    began = time.monotonic()
    produce_batches(cluster, topic, bomb("zstd", 1, 3 * MIB))
    assert time.monotonic() - began < 5


def test_a_long_rack_is_refused(cluster, refused):
    request = broker.FetchRequest(partitions=[broker.FetchPartition(topic="calm")], rack="r" * 256)
    assert refused(lambda: cluster.broker().Fetch(request, timeout=30))[1] == "INVALID_REQUEST"


@pytest.mark.parametrize("long", ["n" * 3_000_000, ("a" + "\u0301" * 30) * 50_000], ids=["plain", "with accents"])
def test_a_long_name_is_not_repeated_for_each_partition(cluster, name, long):
    named = [types.TopicPartitions(topic=long, partitions=range(2000))]
    answer = cluster.groups().FetchOffsets(groups.FetchOffsetsRequest(group=name, topics=named), timeout=10)
    assert len(answer.offsets) == 2000 and answer.offsets[0].error.reason == "UNKNOWN_TOPIC"
    assert answer.ByteSize() < 2 * MIB


def test_a_pile_of_accents_is_refused_before_it_is_hashed_unless_it_names_a_header(cluster, topic, refused):
    pile = "a" + "\u0301" * 200_000 + "\u0316" * 200_000
    request = metadata.WatchTopicsRequest(topics=[types.TopicReference(topic=pile)])
    record = types.Record(headers=[types.Header(key=pile)])
    with others_are_served(cluster):
        assert refused(lambda: next(cluster.metadata("broker").WatchTopics(request, timeout=10)))[1] == "INVALID_REQUEST"
        cluster.broker().Produce(broker.ProduceRequest(topic=topic, records=[record]), timeout=10)
        answers = cluster.broker().Consume(broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic)], until_end=True))
        assert [header.key for answer in answers for read in answer.records for header in read.headers] == [pile]


def test_an_offset_or_a_group_that_is_named_many_times_is_not_sent_many_times(cluster, name, refused):
    named = [types.TopicPartitions(topic="calm", partitions=[0] * 1000)]
    assert len(cluster.groups().FetchOffsets(groups.FetchOffsetsRequest(group=name, topics=named), timeout=10).offsets) == 1
    twice = groups.DescribeGroupsRequest(groups=[name, name])
    assert refused(lambda: cluster.groups().DescribeGroups(twice, timeout=10))[1] == "INVALID_REQUEST"


def test_validated_topics_count_towards_the_limit_of_the_cluster_until_their_request_ends(cluster):
    wished = [coordinator.NewTopic(name=f"tried-{number}", partitions=10_000) for number in range(1000)]
    request = coordinator.CreateTopicsRequest(topics=wished, validate_only=True)
    for _ in range(2):
        answers = cluster.coordinator().CreateTopics(request, timeout=10).topics
        assert [answer.error.reason for answer in answers] == [""] * 19 + ["RESOURCE_EXHAUSTED"] * 981


def test_a_series_of_small_batches_that_hold_much_is_compressed_again_off_the_loop(cluster, name):
    cluster.create_topic(name, **{"compression.type": "gzip"})
    request = broker.ProduceRequest(topic=name, partition=0, batches=bomb("zstd", 1, MIB - 100), unordered=True)
    with others_are_served(cluster):
        answers = list(cluster.broker().ProduceStream(iter([request] * 600), timeout=120))
    assert sorted(answer.partitions[0].base_offset for answer in answers) == list(range(600))


def test_compressed_messages_keep_their_order_whether_they_hold_much_or_little(cluster, topic):
    sizes = [10, 900_000, 900_000, 20, 3000, 500_000, 30] * 20 + [900_000]
    requests = (broker.ProduceRequest(topic=topic, partition=0, records=[types.Record(value=bytes(size))]) for size in sizes)
    answers = cluster.broker().ProduceStream(requests, timeout=60, compression=grpc.Compression.Gzip)
    assert [answer.partitions[0].base_offset for answer in answers] == list(range(len(sizes)))
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic)], until_end=True)
    assert [len(r.value) for answer in cluster.broker().Consume(request, timeout=60) for r in answer.records] == sizes


def test_compressed_messages_that_hold_much_are_opened_one_at_a_time_and_may_be_cancelled(cluster):
    request = broker.ProduceRequest(topic="unknown", records=[types.Record(value=bytes(4_000_000))])
    with others_are_served(cluster):
        calls = [cluster.broker().Produce.future(request, timeout=60, compression=grpc.Compression.Gzip) for _ in range(100)]
        for call in calls[::3]:
            call.cancel()
        assert {call.code() for call in calls} <= {grpc.StatusCode.NOT_FOUND, grpc.StatusCode.CANCELLED}


def test_compressed_messages_of_one_connection_do_not_hold_up_those_of_another(cluster, topic):
    packed = gzip.compress(broker.ProduceRequest(topic="unknown", records=[types.Record(value=bytes(4_000_000))]).SerializeToString())
    calls = (frame(1, 4, n, HEADERS_OF_GZIP) + frame(0, 1, n, prefix(len(packed), True) + packed) for n in range(1, 800, 2))
    ordinary = broker.ProduceRequest(topic=topic, records=[types.Record(value=os.urandom(6000).hex().encode())])
    with Peer(cluster) as peer:
        peer.begin()
        peer.send(b"".join(calls))
        frames = peer.await_pong()
        cluster.broker().Produce(ordinary, timeout=60, compression=grpc.Compression.Gzip)
        assert len({stream for kind, _, stream, _ in frames + peer.await_pong() if kind == 1}) < 300


def test_callers_that_send_faster_than_their_messages_are_decompressed_are_slowed_down(tmp_path):
    # Empty blocks take long to decompress.
    packed = empty_gzip(200_000) + gzip.compress(os.urandom(700_000))
    with Cluster(tmp_path, environment={"NEWSWIRE_LOOPS": "1"}) as own, Peer(own) as peer:
        peer.begin()
        for n in range(1, 200, 2):
            assert peer.send(frame(1, 4, n, HEADERS_OF_GZIP) + data(n, prefix(len(packed), True) + packed) + frame(0, 1, n))
        peer.await_headers(100)
        assert peak_bytes(own.pid("broker-1")) < 80 * MIB


def test_compressed_messages_that_hold_nothing_are_not_opened_on_the_loop(cluster):
    packed = empty_gzip(2_000_000)
    assert gzip.decompress(packed) == b""
    streams = range(1, 24, 2)
    with others_are_served(cluster), Peer(cluster) as peer:
        peer.begin()
        for stream in streams:
            peer.send(frame(1, 4, stream, HEADERS_OF_GZIP) + data(stream, prefix(len(packed), True) + packed[:-1]))
        peer.send(b"".join(frame(0, 1, stream, packed[-1:]) for stream in streams))
        peer.await_headers(len(streams))


def test_a_fetch_of_many_batches_that_take_long_to_decompress(cluster, name):
    count = 400
    cluster.create_topic(name, count)
    batch = kafka.encode([kafka.Record(b"v")], codec=1, compress=lambda plain: empty_gzip(60_000) + gzip.compress(plain))
    writes = (broker.ProduceRequest(topic=name, partition=n, batches=batch) for n in range(count))
    with others_are_served(cluster):
        assert all(map(is_written, cluster.broker().ProduceStream(writes, timeout=120)))
    places = [broker.FetchPartition(topic=name, partition=n) for n in range(count)]
    with others_are_served(cluster):
        assert cluster.broker().Fetch(broker.FetchRequest(partitions=places), timeout=60).partitions[0].records


def test_batches_that_take_long_to_compress_again_leave_threads_for_others(cluster, topic, name):
    cluster.create_topic(f"{name}-gzip", **{"compression.type": "gzip"})
    slow = kafka.encode([kafka.Record(bytes(random.choices(b"ACGT", k=120_000)))], codec=4, compress=lambda b: zstd([b]))
    request = broker.ProduceRequest(topic=f"{name}-gzip", partition=0, batches=slow * 30)
    calls = [cluster.broker().Produce.future(request, timeout=60) for _ in range(8)]
    until("the first answer", lambda: any(call.done() for call in calls))
    ordinary = kafka.encode([kafka.Record(os.urandom(20_000))], codec=1, compress=gzip.compress)
    assert produce_batches(cluster, topic, ordinary).record_count == 1
    assert sum(call.done() for call in calls) < 5
    for call in calls:
        call.cancel()


def test_compressed_requests_that_never_end_count_towards_the_budget(tmp_path):
    packed = gzip.compress(bytes(4_000_000))
    calls = (frame(1, 4, n, HEADERS_OF_GZIP) + data(n, prefix(len(packed), True) + packed) for n in range(1, 400, 2))
    with Cluster(tmp_path) as own, Peer(own) as peer:
        peer.send(PREFACE + SETTINGS + b"".join(calls))
        # Only a refusal answers a request that has not ended.
        peer.frames_until(lambda received: received[0] == 1 and received[2] == 399)
        assert peak_bytes(own.pid("broker-1")) < 500 * MIB


def test_a_storm_of_connections_is_taken_a_few_at_a_time(cluster):
    """Counted in answers, not in seconds: what a handshake costs depends on the machine."""
    sent = ssl.MemoryBIO()
    with pytest.raises(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname="localhost").do_handshake()
    hello, request = sent.read(), broker.FetchRequest(partitions=[broker.FetchPartition(topic="calm")])
    cluster.broker().Fetch(request, timeout=10)
    with contextlib.ExitStack() as stack:
        os.kill(cluster.pid("broker-1"), signal.SIGSTOP)
        try:
            peers = [stack.enter_context(socket.create_connection(("127.0.0.1", cluster.port("broker")))) for _ in range(400)]
            for peer in peers:
                peer.send(hello)
        finally:
            os.kill(cluster.pid("broker-1"), signal.SIGCONT)
        waiting, answers = select.poll(), 0
        for peer in peers:
            waiting.register(peer, select.POLLIN)
        while len(waiting.poll(0)) < len(peers):
            cluster.broker().Fetch(request, timeout=30)
            answers += 1
    # With 64 connections at a time, there were 7 at most.
    assert answers > 12


def test_a_fetch_of_thousands_of_long_names_fits_into_a_message(cluster, name):
    topic = name.ljust(249, "x")
    cluster.create_topic(topic)
    for _ in range(40):
        cluster.broker().Produce(broker.ProduceRequest(topic=topic, records=[types.Record(value=bytes(100_000))]), timeout=30)
    request = broker.FetchRequest(
        partitions=[broker.FetchPartition(topic=topic)] * 3000, form=types.RECORDS_FORM_BATCHES, max_bytes=7 << 19
    )
    assert len(cluster.broker().Fetch(request, timeout=30).batches) > 2 << 20
