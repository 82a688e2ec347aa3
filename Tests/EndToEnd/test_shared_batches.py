"""Small produce requests that arrive together share a batch. Each caller still gets the answer for its own records."""

import contextlib
import random
import threading
import time
from collections import Counter

import grpc
import pytest

from Harness import stubs
from Harness.admin import active, partition
from Harness.cluster import Cluster, hanging, until
from Harness.http2 import HEADERS_OF_STREAM, PREFACE, Peer, frame
from Harness.records import read_answers, record
from Harness.stubs import broker, types


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """All calls go to the first broker."""
    with Cluster(tmp_path_factory.mktemp("shared"), "--brokers", "2") as running:
        until("two brokers", lambda: len(active(running, timeout=10)) == 2)
        yield running


@pytest.fixture(params=[[1], [2]], ids=["at the leader", "through another broker"])
def leader(request):
    return request.param


@pytest.fixture
def three_brokers(tmp_path):
    with Cluster(tmp_path, "--brokers", "3") as running:
        until("three brokers", lambda: len(active(running, timeout=10)) == 3)
        yield running


@contextlib.contextmanager
def held(cluster, node="broker-1"):
    """Suspends the broker, so that it finds all calls made meanwhile at once."""
    with hanging(cluster.pid(node)):
        yield
        time.sleep(0.1)


def at_once(cluster, requests):
    """Makes the calls, 500 at a time. Returns the answer or the error of each."""
    stub, outcomes = cluster.broker(), []
    for start in range(0, len(requests), 500):
        with held(cluster):
            calls = [stub.Produce.future(request, timeout=30) for request in requests[start : start + 500]]
        outcomes += [call.exception() or call.result() for call in calls]
    return outcomes


def streamed(cluster, requests):
    """Sends the requests in one stream, 200 at a time. Returns the answers."""

    def give():
        for start in range(0, len(requests), 200):
            with held(cluster):
                yield from requests[start : start + 200]
            until("the answers", lambda start=start: len(answers) >= min(start + 200, len(requests)))

    stub, answers = cluster.broker(), []
    # A suspended broker would not finish the handshake.
    list(stub.ProduceStream(iter([]), timeout=30))
    for answer in stub.ProduceStream(give(), timeout=60):
        answers.append(answer)
    return answers


@pytest.fixture(params=[at_once, streamed])
def send(request):
    return request.param


def reason(outcome):
    """Why a call or a request in a stream was refused; empty if it was not."""
    return stubs.reason(outcome) if isinstance(outcome, grpc.RpcError) else outcome.error.reason


def by_place(cluster, topic):
    return {(answer.partition, r.offset): r for answer in read_answers(cluster, topic) for r in answer.records}


def batch_sizes(cluster, topic):
    data = b"".join(answer.batches for answer in read_answers(cluster, topic, types.RECORDS_FORM_BATCHES))
    sizes = []
    while sum(sizes) < len(data):
        sizes.append(12 + int.from_bytes(data[sum(sizes) + 8 : sum(sizes) + 12], "big"))
    return sizes


@pytest.mark.parametrize("codec, attributes", [("producer", 0), ("zstd", 4)])
def test_each_caller_is_told_where_its_own_records_are(cluster, name, leader, send, codec, attributes):
    cluster.create_topic(name, partitions=3, on=leader, **{"compression.type": codec})

    def request(n):
        headers = [types.Header(key="n", value=b"%d" % n)] * (n % 2)
        key = b"key %d" % n if n % 3 == 0 else None
        records = [record(b"%d.%d" % (n, i), key, timestamp_ms=1000 + 7 * n - i, headers=headers) for i in range(1 + n % 4)]
        acks = broker.ACKS_LEADER if n % 50 == 0 else broker.ACKS_ALL
        return broker.ProduceRequest(
            topic=name, partition=n % 3 if n % 5 == 0 else None, records=records, correlation_id=n, acks=acks
        )

    requests = [request(n) for n in range(2000)]
    answers = send(cluster, requests)
    found = by_place(cluster, name)
    assert len(found) == sum(len(request.records) for request in requests)
    assert len(batch_sizes(cluster, name)) < len(requests) / 2
    assert {a.batches[22] for a in read_answers(cluster, name, types.RECORDS_FORM_BATCHES) if a.batches} == {attributes}
    for request, answer in zip(requests, answers, strict=True):
        (part,) = answer.partitions
        assert (answer.correlation_id, answer.topic, part.record_count) == (request.correlation_id, name, len(request.records))
        assert part.timestamp_ms == request.records[0].timestamp_ms
        assert part.partition == request.partition or not request.HasField("partition")
        assert part.replicas_synced == 1 or request.acks == broker.ACKS_LEADER
        for offset, written in enumerate(request.records, part.base_offset):
            written.offset = offset
            assert found[part.partition, offset] == written


@pytest.mark.parametrize("codec", ["producer", "gzip", "snappy"])
def test_calls_share_batches_within_the_limit_of_the_topic(cluster, name, leader, codec):
    cluster.create_topic(name, on=leader, **{"max.message.bytes": "2000", "compression.type": codec})
    done = cluster.run("bench", "calls", "--call", "produce", "--topic", name, "--records", "3000", "--warm-up", "0")
    assert done.returncode == 0, done.stderr
    sizes = batch_sizes(cluster, name)
    assert len(by_place(cluster, name)) == 3000
    assert len(sizes) < 1500 and max(sizes) <= 2000


def test_calls_with_the_same_timeout_share_batches(cluster, name, leader):
    cluster.create_topic(name, on=leader)
    requests = [broker.ProduceRequest(topic=name, records=[record(b"v")], timeout={"seconds": 20})] * 2000
    at_once(cluster, requests)
    assert len(by_place(cluster, name)) == 2000 and len(batch_sizes(cluster, name)) < 1500


def test_a_call_that_is_refused_takes_no_other_with_it(cluster, name, leader, send):
    cluster.create_topic(name, on=leader, **{"cleanup.policy": "compact"})
    tomorrow = int(time.time() + 86_400) * 1000
    wrong = [record(b"no key"), record(b"", b"k", timestamp_ms=-5), record(b"", b"k", timestamp_ms=tomorrow)]
    records = [wrong[n % 3] if n % 7 == 0 else record(b"%d" % n, b"%d" % n) for n in range(1000)]
    answers = send(cluster, [broker.ProduceRequest(topic=name, records=[r]) for r in records])
    refused = {n: reason(answer) for n, answer in enumerate(answers) if reason(answer)}
    assert refused == dict.fromkeys(range(0, 1000, 7), "INVALID_REQUEST")
    assert sorted(int(r.value) for r in by_place(cluster, name).values()) == [n for n in range(1000) if n % 7]


def test_a_call_that_cannot_share_does_not_overtake_one_that_does(cluster, name, leader):
    cluster.create_topic(name, on=leader)
    stub, calls = cluster.broker(), []
    requests = [broker.ProduceRequest(topic=name, records=[record(bytes(size))]) for size in (1, 5000, 1, 5000)]
    stub.Produce(requests[0], timeout=30)
    with held(cluster):
        for request in requests:
            calls.append(stub.Produce.future(request, timeout=30))
            time.sleep(0.1)
    assert [call.result().partitions[0].base_offset for call in calls] == [1, 2, 3, 4]


def test_a_stream_keeps_the_order_of_each_partition_among_all_kinds_of_requests(cluster, name, leader):
    cluster.create_topic(name, partitions=3, on=leader)
    dice = random.Random(1)

    def request(n):
        kind = dice.choice(["large", "spread", "hasty", "patient", "keyed", "keyless"] + 10 * ["named"])
        keys = {"spread": [b"a", b"b", b"c", b"d"], "keyed": [b"%d" % n]}.get(kind, [None])
        return broker.ProduceRequest(
            topic=name, correlation_id=n, partition=None if kind in ("spread", "keyed", "keyless") else n % 3,
            acks=broker.ACKS_LEADER if kind == "hasty" else broker.ACKS_ALL,
            timeout={"seconds": 20} if kind == "patient" else None,
            records=[record(b"%d" % n + b" " * 5000 * (kind == "large"), key) for key in keys],
        )  # fmt: skip

    requests = [request(n) for n in range(1000)]
    answers = streamed(cluster, requests)
    found = {place: int(r.value) for place, r in by_place(cluster, name).items()}
    assert [answer.correlation_id for answer in answers] == list(range(1000))
    assert len(found) == sum(len(request.records) for request in requests)
    assert all(found[part.partition, part.base_offset] == a.correlation_id for a in answers for part in a.partitions)
    assert all(found.get((number, offset - 1), 0) <= n for (number, offset), n in found.items())


def test_each_request_of_a_stream_is_answered_and_counted_if_its_batch_is_refused(cluster, name):
    cluster.create_topic(name, on=[1])
    names = [f"newswire_broker_produce_{what}" for what in ("requests_total", "refusals_total", "seconds_count")]
    before = [cluster.metric(each) for each in names]
    requests = [
        broker.ProduceRequest(topic=name, records=[record(b"")], correlation_id=n, timeout={"seconds": 20 if n < 150 else -1})
        for n in range(200)
    ]
    answers = [(answer.correlation_id, reason(answer)) for answer in streamed(cluster, requests)]
    assert answers == list(enumerate(150 * [""] + 50 * ["INVALID_REQUEST"]))
    assert [cluster.metric(each) - count for each, count in zip(names, before, strict=True)] == [200, 50, 150]


def test_what_a_stream_has_sent_is_written_although_it_is_cancelled_at_once(cluster, name):
    cluster.create_topic(name, on=[1])
    # Waits for the log. A cancelled stream does not, and a busy disk takes a while to make it.
    assert not by_place(cluster, name)
    message = broker.ProduceRequest(topic=name, records=[record(b"last words")], acks=broker.ACKS_NONE).SerializeToString()
    begin = PREFACE + frame(4) + frame(1, 4, 1, HEADERS_OF_STREAM)
    cancel = frame(3, 0, 1, (8).to_bytes(4, "big"))
    with Peer(cluster) as peer:
        assert peer.send(begin + frame(0, 0, 1, 3 * (len(message).to_bytes(5, "big") + message)) + cancel)
        until("the records", lambda: len(by_place(cluster, name)) == 3)


def test_the_time_of_the_leader_is_reported_where_the_topic_uses_it(cluster, name, leader, send):
    cluster.create_topic(name, on=leader, **{"message.timestamp.type": "LogAppendTime"})
    requests = [broker.ProduceRequest(topic=name, records=[record(b"", timestamp_ms=5)])] * 200
    parts = [answer.partitions[0] for answer in send(cluster, requests)]
    found = by_place(cluster, name)
    assert all(5 < part.timestamp_ms == found[0, part.base_offset].timestamp_ms for part in parts)


@pytest.mark.parametrize("size", [1, 5000])
def test_records_without_a_key_go_to_all_partitions_whatever_is_written_between_them(cluster, name, size):
    topics, stub = [f"{name}-a", f"{name}-b"], cluster.broker()
    for topic in topics:
        cluster.create_topic(topic, partitions=4)
    chosen = {topic: [] for topic in topics}
    for topic in topics * 8:
        stub.Produce(broker.ProduceRequest(topic=topic, records=[record(bytes(size), b"key")]), timeout=30)
        answer = stub.Produce(broker.ProduceRequest(topic=topic, records=[record(bytes(size))]), timeout=30)
        chosen[topic].append(answer.partitions[0].partition)
    assert list(chosen.values()) == 2 * [[0, 1, 2, 3, 0, 1, 2, 3]]


def test_records_without_a_key_that_arrive_together_fill_one_batch_after_the_other(cluster, name, send):
    cluster.create_topic(name, partitions=1000, on=[1])
    request = broker.ProduceRequest(topic=name, records=[record(bytes(1000))])
    counts = Counter(answer.partitions[0].partition for answer in send(cluster, [request] * 200))
    assert len(counts) < 100 and max(counts.values()) <= 16


def test_forwarded_calls_keep_their_own_deadlines_and_wishes(cluster, name):
    cluster.create_topic(name, on=[2])
    stub, request = cluster.broker(), broker.ProduceRequest(topic=name, records=[record(b"")])
    stub.Produce(request, timeout=30)
    kinds = [dict(timeout=1), dict(timeout=30), dict(timeout=30, metadata=[("newswire-forward", "never")])]
    with held(cluster, "broker-2"):
        with held(cluster):
            calls = [stub.Produce.future(request, **kind) for kind in kinds * 20]
        hasty = {call.exception().code() for call in calls[0::3]}
    assert hasty <= {grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.UNKNOWN}
    assert len({call.result().partitions[0].base_offset for call in calls[1::3]}) == 20
    assert {dict(call.trailing_metadata())["newswire-node"] for call in calls[1::3]} == {"broker/2"}
    assert {stubs.reason(call.exception()) for call in calls[2::3]} == {"NOT_LEADER"}


def test_calls_whose_batch_meets_a_handover_go_on_to_the_next_leader(three_brokers, name):
    cluster = three_brokers
    cluster.create_topic(name, on=(1, 2))
    until("all replicas in sync", lambda: len(partition(cluster, name).in_sync_replicas) == 2, 60)
    stub, answers, done = cluster.broker(1), [], threading.Event()

    def write():
        while not done.is_set():
            values = range(len(answers), len(answers) + 100)
            requests = [broker.ProduceRequest(topic=name, records=[record(b"%d" % n)]) for n in values]
            calls = [stub.Produce.future(request, timeout=30) for request in requests]
            answers.extend(call.exception() or call.result() for call in calls)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for replicas in ((2, 3), (1, 2), (3, 2), (1, 3)):
            until("records flow", lambda count=len(answers): len(answers) > count + 300)
            move = stubs.coordinator.ReassignPartitionsRequest()
            move.partitions.add(topic=name, partition=0, replicas=replicas)
            cluster.coordinator().ReassignPartitions(move, timeout=30)
            until("the move", lambda replicas=replicas: tuple(partition(cluster, name).replicas) == replicas, 60)
    finally:
        done.set()
        writer.join()
    found = {offset: int(r.value) for (_, offset), r in by_place(cluster, name).items()}
    assert len(set(found.values())) == len(found), "a record was written twice"
    for n, answer in enumerate(answers):
        if isinstance(answer, grpc.RpcError):
            # Only a write that was under way at the very moment may be left in doubt.
            assert stubs.error_info(answer).reason == "OUTCOME_UNKNOWN", answer
        else:
            assert found[answer.partitions[0].base_offset] == n
