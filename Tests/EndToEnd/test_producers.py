"""Idempotent producers: repeated records are written once, whatever happens to the broker."""

import queue
import random
import time

import grpc
import pytest

from Harness import kafka, nghttp
from Harness.cluster import Cluster, until
from Harness.records import Numbered
from Harness.stubs import broker

# Longer than a broker takes to restart.
EXPIRY = {"NEWSWIRE_PRODUCERS_EXPIRE_AFTER": "10s", "NEWSWIRE_RETENTION_CHECK_INTERVAL": "1s"}


@pytest.fixture
def producer(cluster, topic):
    return Numbered(cluster, topic)


def read(cluster, topic):
    where = broker.ConsumePartition(topic=topic, partition=0)
    request = broker.ConsumeRequest(partitions=[where], until_end=True)
    answers = cluster.broker().Consume(request, timeout=30, wait_for_ready=True)
    return [record.value for answer in answers for record in answer.records]


def test_every_producer_has_an_id_of_its_own(cluster):
    ask = lambda: cluster.broker().AllocateProducer(broker.AllocateProducerRequest(), timeout=20)
    ids = [ask().producer_id for _ in range(50)]
    assert len(set(ids)) == 50 and min(ids) > 0


def test_the_same_request_again_has_the_first_answer(cluster, topic, producer):
    first = producer.next(b"a", b"b")
    second = producer.next(b"c")
    places = [producer.send(first), producer.send(second)]
    assert [(p.base_offset, p.duplicate) for p in places] == [(0, False), (2, False)]
    for request, place in zip((first, second), places):
        again = producer.send(request)
        assert (again.base_offset, again.duplicate, again.record_count) == (place.base_offset, True, place.record_count)
        assert again.timestamp_ms == place.timestamp_ms
    assert read(cluster, topic) == [b"a", b"b", b"c"]


def test_a_later_retry_is_cut_into_the_same_batches(cluster):
    cluster.create_topic("mixed-times", **{"max.message.bytes": "2000"})
    producer = Numbered(cluster, "mixed-times")
    producer.send(producer.next(b"first"))
    request = producer.next(*[b"value"] * 200)
    # The others get the time of their arrival. Its distance from this one takes three bytes at first, and then two.
    request.records[0].timestamp_ms = int(time.time() * 1000) + 9000
    producer.send(request)
    time.sleep(1)
    again = producer.send(request)
    assert (again.base_offset, again.duplicate) == (1, True)


def test_a_request_without_room_to_wait_is_not_told_of_a_gap(cluster, producer):
    producer.send(producer.next(b"first"))
    overtaken, *others = (producer.next(b"value", unordered=True) for _ in range(100))
    # All at once: on a busy machine, Python takes longer to send them than the first one may wait.
    _, answers = nghttp.call(cluster, 1, "ProduceStream", [*others, overtaken])
    assert {answer.error.reason for answer in answers} == {"", "RESOURCE_EXHAUSTED"}


def test_an_unordered_request_that_waits_holds_up_no_other(cluster, topic, producer):
    producer.send(producer.next(b"a"))
    second, third = (producer.next(value, correlation_id=n, unordered=True) for n, value in ((2, b"b"), (3, b"c")))
    requests = queue.Queue()
    answers = cluster.broker().ProduceStream(iter(requests.get, None), timeout=30)
    requests.put(third)
    requests.put(broker.ProduceRequest(topic="no-such-topic", correlation_id=9, unordered=True))
    refusal = next(answers)
    assert (refusal.correlation_id, refusal.error.reason) == (9, "UNKNOWN_TOPIC")
    assert refusal.error.metadata["node"] == "broker/1"
    requests.put(second)
    requests.put(None)
    assert {answer.correlation_id: answer.partitions[0].base_offset for answer in answers} == {2: 1, 3: 2}
    assert read(cluster, topic) == [b"a", b"b", b"c"]


def test_a_stream_takes_more_unordered_requests_than_it_has_room_for(cluster, topic, producer):
    producer.send(producer.next(b"first"))
    values = [b"%d" % n for n in range(3000)]
    requests = [producer.next(value, correlation_id=int(value), unordered=True) for value in values]
    answers = cluster.broker().ProduceStream(iter(requests), timeout=60)
    assert sorted((a.correlation_id, a.partitions[0].base_offset) for a in answers) == [(n, n + 1) for n in range(3000)]
    assert read(cluster, topic) == [b"first", *values]


def test_batches_name_their_producer_themselves(cluster, topic, producer):
    batches = [kafka.encode([kafka.Record(b"%d" % n)], producer=(producer.id, 0, n)) for n in range(3)]
    for _ in range(2):
        for n, batch in enumerate(batches):
            request = broker.ProduceRequest(topic=topic, partition=0, batches=batch)
            assert producer.send(request).base_offset == n
    assert producer.send(broker.ProduceRequest(topic=topic, partition=0, batches=b"".join(batches))).duplicate
    assert read(cluster, topic) == [b"0", b"1", b"2"]


def test_a_gap_is_refused_and_can_be_filled(cluster, topic, producer, refused):
    producer.send(producer.next(b"first"))
    code, reason, _ = refused(lambda: producer.send(producer.request(b"later", sequence=5)))
    assert (code, reason) == (grpc.StatusCode.FAILED_PRECONDITION, "OUT_OF_ORDER_SEQUENCE")
    producer.send(producer.next(b"second"))
    assert read(cluster, topic) == [b"first", b"second"]


def test_what_is_older_than_the_last_five_is_known_to_be_there(cluster, topic, producer, refused):
    requests = [producer.next(b"%d" % n) for n in range(8)]
    for request in requests:
        producer.send(request)
    assert [producer.send(request).base_offset for request in requests[3:]] == [3, 4, 5, 6, 7]
    code, reason, _ = refused(lambda: producer.send(requests[0]))
    assert (code, reason) == (grpc.StatusCode.ALREADY_EXISTS, "DUPLICATE_SEQUENCE")


def test_a_new_epoch_begins_anew_and_fences_the_one_before(cluster, topic, producer, refused):
    old = producer.next(b"old")
    producer.send(old)
    code, reason, _ = refused(lambda: producer.send(producer.request(b"new", epoch=1, sequence=1)))
    assert (code, reason) == (grpc.StatusCode.FAILED_PRECONDITION, "OUT_OF_ORDER_SEQUENCE")
    assert producer.send(producer.request(b"new", epoch=1, sequence=0)).base_offset == 1
    for request in (old, producer.next(b"late")):
        code, reason, _ = refused(lambda: producer.send(request))
        assert (code, reason) == (grpc.StatusCode.ABORTED, "FENCED_PRODUCER_EPOCH")


@pytest.mark.parametrize("seed", range(5))
def test_five_requests_under_way_keep_their_order_however_they_come(cluster, topic, producer, seed):
    requests = [producer.next(b"%d" % n) for n in range(5)]
    sent = list(requests)
    random.Random(seed).shuffle(sent)
    answers = {id(r): cluster.broker().Produce.future(r, timeout=20) for r in sent}
    assert [answers[id(r)].result().partitions[0].base_offset for r in requests] == [0, 1, 2, 3, 4]
    assert read(cluster, topic) == [b"%d" % n for n in range(5)]


@pytest.mark.parametrize(
    "wrong",
    [
        pytest.param({"producer_id": 0}, id="no id"),
        pytest.param({"producer_id": -7}, id="a negative id"),
        pytest.param({"producer_epoch": -1}, id="a negative epoch"),
        pytest.param({"producer_epoch": 1 << 15}, id="an epoch beyond 15 bits"),
        pytest.param({"base_sequence": -1}, id="a negative number"),
    ],
)
def test_what_cannot_be_a_producer_is_refused(cluster, topic, producer, refused, wrong):
    request = producer.request(b"v")
    for field, value in wrong.items():
        setattr(request.producer, field, value)
    code, reason, _ = refused(lambda: producer.send(request))
    assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "INVALID_REQUEST")
    assert read(cluster, topic) == []


def test_a_producer_names_the_partition_and_only_beside_records(cluster, topic, producer, refused):
    nowhere = producer.request(b"v")
    nowhere.ClearField("partition")
    both = broker.ProduceRequest(
        topic=topic, partition=0, producer=nowhere.producer, batches=kafka.encode([kafka.Record(b"v")])
    )
    for request in (nowhere, both):
        code, reason, _ = refused(lambda: producer.send(request))
        assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "INVALID_REQUEST")


@pytest.mark.parametrize("size", [1, 100_000])
def test_ids_of_the_cluster_itself_are_refused(cluster, topic, producer, refused, size):
    producer.id = 1 << 62
    batch = kafka.encode([kafka.Record(bytes(size))], producer=(producer.id, 0, 0))
    for request in (producer.request(bytes(size)), broker.ProduceRequest(topic=topic, partition=0, batches=batch)):
        code, reason, _ = refused(lambda: producer.send(request))
        assert (code, reason) == (grpc.StatusCode.PERMISSION_DENIED, "PERMISSION_DENIED")


def test_a_batch_with_a_producer_needs_a_number(cluster, topic, producer, refused):
    batch = kafka.encode([kafka.Record(b"v")], producer=(producer.id, 0, -1))
    code, reason, _ = refused(lambda: producer.send(broker.ProduceRequest(topic=topic, partition=0, batches=batch)))
    assert (code, reason) == (grpc.StatusCode.INVALID_ARGUMENT, "CORRUPT_RECORD_BATCH")


@pytest.fixture(scope="module")
def mortal(tmp_path_factory):
    """A cluster whose broker is killed, and which forgets producers quickly."""
    with Cluster(tmp_path_factory.mktemp("producers"), environment=EXPIRY) as running:
        yield running


def attempt(producer, request):
    """Sends a request, unless the broker is still starting."""
    try:
        return producer.send(request)
    except grpc.RpcError as error:
        assert error.code() == grpc.StatusCode.UNAVAILABLE, error
        return None


def test_a_broker_that_was_killed_knows_what_it_has_written(mortal, name):
    """This includes writes that were not acknowledged: requests are sent to one process and repeated to the next."""
    mortal.create_topic(name)
    producer = Numbered(mortal, name)
    written = []
    for _ in range(3):
        requests = [producer.next(b"%d" % (len(written) + n)) for n in range(5)]
        calls = [mortal.broker().Produce.future(request, timeout=20) for request in requests]
        mortal.restart("broker-1")
        for call in calls:
            call.exception()
        until("the broker to serve", mortal.is_serving)
        places = [until("the broker at work", lambda r=request: attempt(producer, r)) for request in requests]
        assert [place.base_offset for place in places] == [len(written) + n for n in range(5)]
        written += [request.records[0].value for request in requests]
        assert [producer.send(request).duplicate for request in requests] == [True] * 5
        assert read(mortal, name) == written


def test_a_producer_that_was_silent_for_long_is_told_to_begin_anew(mortal, name, refused):
    mortal.create_topic(name)
    producer = Numbered(mortal, name)
    producer.send(producer.next(b"before"))

    def is_forgotten():
        try:
            producer.send(producer.request(b"after", sequence=7))
        except grpc.RpcError as error:
            return error if "UNKNOWN_PRODUCER_ID" in str(error.trailing_metadata()) else None

    error = until("the producer is forgotten", is_forgotten, 60)
    assert error.code() == grpc.StatusCode.FAILED_PRECONDITION
    anew = Numbered(mortal, name)
    assert anew.send(anew.next(b"anew")).base_offset == 1
    assert read(mortal, name) == [b"before", b"anew"]
