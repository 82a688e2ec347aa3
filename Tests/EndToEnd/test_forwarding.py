"""A client that knows one broker gets the same answers as from the leaders, although its calls are merged and split."""

import itertools
import subprocess
import threading
import time
from concurrent import futures

import grpc
import pytest

from Harness import kafka, stubs
from Harness.admin import active, command, wait_until_settled
from Harness.cluster import Cluster, hanging, peak_bytes, until
from Harness.stubs import broker, coordinator, metadata, types

PARTITIONS = range(6)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("forwarding"), "--brokers", "3", environment={"NEWSWIRE_LOOPS": "2"}) as running:
        until("three brokers", lambda: len(active(running, timeout=10)) == 3)
        yield running


@pytest.fixture
def topic(cluster, name):
    """Each broker leads two of its partitions."""
    cluster.create_topic(name, len(PARTITIONS), 3)
    return name


def write(cluster, topic, partition, *values):
    request = broker.ProduceRequest(topic=topic, partition=partition, records=[types.Record(value=v) for v in values])
    cluster.broker().Produce(request, timeout=30)


def fetching(topic, offsets, **fields):
    partitions = [broker.FetchPartition(topic=topic, partition=number, offset=offset) for number, offset in offsets]
    return broker.FetchRequest(partitions=partitions, **fields)


def consume(cluster, topic, **fields):
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic)], **fields)
    return cluster.broker().Consume(request, timeout=60)


@pytest.mark.parametrize("codec", ["producer", "zstd"])
def test_merged_writes_get_their_own_answers_and_a_bad_one_fails_alone(cluster, name, codec):
    cluster.create_topic(name, on=[2], **{"compression.type": codec})
    now = int(time.time() * 1000)
    from_the_future = {100, 101, 777}

    def request(number):
        record = types.Record(value=b"%d" % number, timestamp_ms=2 * now if number in from_the_future else now - number)
        return broker.ProduceRequest(topic=name, correlation_id=number, records=[record] * (1 + number % 3))

    answers = list(cluster.broker(1).ProduceStream(map(request, range(1000)), timeout=60))
    refused = {answer.correlation_id: answer.error.reason for answer in answers if answer.error.reason}
    assert len(answers) == 1000 and refused == dict.fromkeys(from_the_future, "INVALID_REQUEST")
    told = [
        (part.base_offset + index, part.timestamp_ms, answer.correlation_id)
        for answer in answers for part in answer.partitions for index in range(part.record_count)
    ]  # fmt: skip
    log = [record for answer in consume(cluster, name, until_end=True) for record in answer.records]
    assert told == [(record.offset, record.timestamp_ms, int(record.value)) for record in log]


def test_the_first_partition_of_a_fetch_is_served_first_wherever_it_is(cluster, topic):
    for partition in PARTITIONS:
        write(cluster, topic, partition, bytes(1000))
    for first in PARTITIONS:
        request = fetching(topic, [((first + n) % len(PARTITIONS), 0) for n in PARTITIONS], max_bytes=1500)
        # On a busy machine, the others may lose patience with it.
        until("its turn", lambda: [len(p.records) for p in cluster.broker().Fetch(request).partitions] == [1] + [0] * 5, 3)


def test_each_partition_of_a_fetch_gets_its_own_batches_or_error(cluster, topic):
    for partition in PARTITIONS:
        write(cluster, topic, partition, b"x" * partition)
    request = fetching(topic, itertools.product(PARTITIONS, (0, 1, 2)), form=types.RECORDS_FORM_BATCHES)
    answer = cluster.broker().Fetch(request, timeout=30)
    outcomes = [(part.batches_bytes > 0, part.high_watermark, part.error.reason) for part in answer.partitions]
    assert outcomes == [(True, 1, ""), (False, 1, ""), (False, 1, "OFFSET_OUT_OF_RANGE")] * len(PARTITIONS)
    ends = [0, *itertools.accumulate(part.batches_bytes for part in answer.partitions[::3])]
    for partition, (start, end) in enumerate(itertools.pairwise(ends)):
        assert [r.value for r in kafka.decode(answer.batches[start:end])] == [b"x" * partition]


def test_a_fetch_waits_for_min_bytes_from_all_brokers(cluster, topic):
    request = fetching(topic, [(n, 0) for n in PARTITIONS], min_bytes=12_000, max_wait={"seconds": 60})
    call = cluster.broker().Fetch.future(request, timeout=30)
    for partition in [*PARTITIONS] * 2:
        assert not call.done()
        write(cluster, topic, partition, bytes(1000))
    assert [[record.offset for record in part.records] for part in call.result().partitions] == [[0, 1]] * len(PARTITIONS)


def test_offsets_are_listed_in_the_order_of_the_request(cluster, topic):
    for partition in PARTITIONS:
        write(cluster, topic, partition, *[b""] * (partition + 1))
    items = [dict(topic=topic, partition=n, **{at: True}) for n in (*PARTITIONS, 9) for at in ("latest", "earliest")]
    listed = cluster.broker().ListOffsets(broker.ListOffsetsRequest(partitions=items), timeout=30).partitions
    expected = [offset for n in PARTITIONS for offset in (n + 1, 0)] + ["PARTITION_OUT_OF_RANGE"] * 2
    assert [part.error.reason or part.offset for part in listed] == expected


def test_readers_miss_nothing_while_single_partitions_move(cluster, topic):
    stream = consume(cluster, topic)
    records = ((answer.partition, record.offset) for answer in stream for record in answer.records)
    for offset, replicas in enumerate(itertools.permutations("123")):
        request = fetching(topic, [(n, offset) for n in PARTITIONS], min_bytes=6000, max_wait={"seconds": 60})
        fetch = cluster.broker().Fetch.future(request, timeout=30)
        command(cluster, "partitions", "reassign", f"{topic}:{offset % 2}={','.join(replicas)}")
        command(cluster, "partitions", "elect", topic)
        for partition in PARTITIONS:
            write(cluster, topic, partition, bytes(1000))
        expected = [(n, offset) for n in PARTITIONS]
        assert sorted(itertools.islice(records, len(PARTITIONS))) == expected
        assert [(part.partition, r.offset) for part in fetch.result().partitions for r in part.records] == expected
    stream.cancel()


def test_a_read_that_is_under_way_when_its_replica_leaves_is_no_sign_of_loss(cluster, name):
    def keep_reading():
        while not done.is_set():
            # Each answer takes a trip to the disk thread.
            stream = consume(cluster, name, until_end=True, form=types.RECORDS_FORM_BATCHES, max_bytes=1, checked=True)
            assert [answer.next_offset for answer in stream] == list(range(1, 2001))

    def move(to):
        command(cluster, "partitions", "reassign", f"{name}:0={to}")
        wait_until_settled(cluster, name, [[to]])

    cluster.create_topic(name, on=[1])
    # Unordered requests share no batches.
    request = broker.ProduceRequest(topic=name, records=[{}], unordered=True)
    for to in (2, 1):
        list(cluster.broker().ProduceStream(iter([request] * 1000), timeout=60))
        move(to)
    done = threading.Event()
    with futures.ThreadPoolExecutor() as pool:
        readers = [pool.submit(keep_reading) for _ in range(4)]
        try:
            for to in (2, 1) * 8:
                time.sleep(0.2)
                move(to)
        finally:
            done.set()
    assert [reader.exception() for reader in readers] == [None] * 4


def test_a_reader_that_pauses_for_long_goes_on_where_it_was(cluster, topic):
    for partition in [*PARTITIONS] * 10:
        write(cluster, topic, partition, *[bytes(10_000)] * 90)
    stream = consume(cluster, topic, until_end=True)
    time.sleep(7)
    offsets = [[] for _ in PARTITIONS]
    for answer in stream:
        offsets[answer.partition] += [record.offset for record in answer.records]
    assert offsets == [list(range(900))] * len(PARTITIONS)


def test_slow_readers_of_batches_neither_fail_nor_keep_others_from_writing(cluster, name):
    cluster.create_topic(name, on=[2])
    for _ in range(8):
        write(cluster, name, 0, bytes(1_000_000))
    # Without probing, the client's windows stay small, and what it does not read waits at the broker.
    options = [("grpc.http2.bdp_probe", 0)]
    with grpc.secure_channel(f"localhost:{cluster.port('broker')}", cluster.credentials(), options) as channel:
        request = broker.ConsumeRequest(partitions=[dict(topic=name)], until_end=True, form=types.RECORDS_FORM_BATCHES)
        streams = []
        for _ in range(130):
            streams.append(stubs.broker_grpc.BrokerStub(channel).Consume(request, timeout=120))
            time.sleep(0.02)
        write(cluster, name, 0, bytes(1_000_000))
        with futures.ThreadPoolExecutor(len(streams)) as pool:
            offsets = pool.map(lambda stream: [answer.next_offset for answer in stream][:8], streams)
            assert list(offsets) == [list(range(1, 9))] * len(streams)


def test_a_deadline_ends_the_call_and_not_its_partitions(cluster, name):
    cluster.create_topic(name, 2, on=[2])
    for _ in range(40):
        stream = cluster.broker().Consume(broker.ConsumeRequest(partitions=[dict(topic=name)]), timeout=0.05)
        with pytest.raises(grpc.RpcError, match="DEADLINE_EXCEEDED"):
            assert not any(answer.error.reason for answer in stream)


def test_cancelling_streams_that_were_read_is_no_abuse(cluster, name):
    cluster.create_topic(name, on=[1])
    bystander = consume(cluster, name)
    next(bystander)
    for _ in range(2000):
        stream = consume(cluster, name)
        next(stream)
        stream.cancel()
    write(cluster, name, 0, b"still there")
    assert next(bystander).records
    bystander.cancel()


def test_joined_metadata_is_not_multiplied_on_its_way_to_the_leader(cluster, name):
    cluster.create_topic(name, on=[2])
    write(cluster, name, 0, b"first")
    body = broker.ProduceRequest(topic=name, records=[types.Record(value=b"v")]).SerializeToString()
    file = cluster.data / "request"
    file.write_bytes(b"\0" + len(body).to_bytes(4, "big") + body)
    before = peak_bytes(cluster.pid("broker-1"))
    files = ("--cacert", "NEWSWIRE_CA"), ("--cert", "NEWSWIRE_CERT"), ("--key", "NEWSWIRE_KEY")
    done = subprocess.run(
        ["curl", "-si", "--max-time", "20", "--http2", "--data-binary", f"@{file}", "-H", "content-type: application/grpc"]
        + ["-H", "x" * 7000 + "-bin: " + "," * 7000, *(word for flag, key in files for word in (flag, cluster.settings[key]))]
        + [f"https://localhost:{cluster.port('broker')}/newswire.v1.Broker/Produce"],
        capture_output=True,
    )
    assert b"grpc-status: 8" in done.stdout, done
    assert peak_bytes(cluster.pid("broker-1")) - before < 30 << 20


def test_a_new_partition_is_waited_for_if_its_leader_learns_of_it_later(cluster, name):
    cluster.create_topic(name, on=[3])
    write(cluster, name, 0, b"first")
    growth = coordinator.TopicAlteration(topic=name, partitions=2, assignments=[dict(partition=1, replicas=[3])])
    about = metadata.DescribeTopicsRequest(topics=[dict(topic=name)])
    with hanging(cluster.pid("broker-3")):
        altering = cluster.coordinator().AlterTopics.future(coordinator.AlterTopicsRequest(topics=[growth]), timeout=30)
        until("it is known", lambda: len(cluster.metadata("broker").DescribeTopics(about).topics[0].partitions) == 2)
        request = broker.ProduceRequest(topic=name, partition=1, records=[types.Record(value=b"v")])
        writing = cluster.broker().Produce.future(request, timeout=30)
        reading = consume(cluster, name)
        listing = cluster.broker().ListOffsets.future(broker.ListOffsetsRequest(partitions=[dict(topic=name, partition=1)]))
        time.sleep(0.05)
    assert not altering.result().topics[0].HasField("error")
    assert writing.result().partitions[0].base_offset == 0
    assert not listing.result(30).partitions[0].HasField("error")
    answer = next(answer for answer in reading if answer.partition == 1 and (answer.records or answer.HasField("error")))
    assert len(answer.records) == 1, answer.error
    reading.cancel()


def test_plain_records_for_a_leader_that_hangs_count_towards_the_budget_and_hold_up_their_caller(cluster, name):
    cluster.create_topic(name, on=[3])
    write(cluster, name, 0, b"first")
    request = broker.ProduceRequest(topic=name, partition=0, records=[types.Record(value=bytes(900_000))] * 4)
    stub = cluster.broker()
    before = cluster.metric("newswire_broker_produce_requests_total")
    with hanging(cluster.pid("broker-3")):
        calls = [stub.Produce.future(request, timeout=30) for _ in range(50)]
        time.sleep(2)
        # Half of the budget holds 19 of them.
        assert cluster.metric("newswire_broker_produce_requests_total") - before < 35
    assert grpc.StatusCode.RESOURCE_EXHAUSTED not in {call.code() for call in calls}
    stub.Produce(request, timeout=30)


@pytest.mark.parametrize("wait", [0, 50])
def test_a_leader_that_hangs_does_not_keep_a_fetch_from_the_others(cluster, name, wait):
    topics = {f"{name}-{leader}": leader for leader in (3, 2, 1)}
    for topic, leader in topics.items():
        cluster.create_topic(topic, on=[leader])
        write(cluster, topic, 0, b"there")
    with hanging(cluster.pid("broker-3")):
        request = broker.FetchRequest(partitions=[dict(topic=topic) for topic in topics], max_wait=dict(seconds=wait))
        answer = cluster.broker().Fetch(request, timeout=20)
    assert [part.error.reason or len(part.records) for part in answer.partitions] == ["LEADER_NOT_AVAILABLE", 1, 1]
