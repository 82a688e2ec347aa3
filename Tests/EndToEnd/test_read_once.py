"""A replay of uncompressed batches reads each byte about once, unless a `Fetch` has to divide them. Readers at the end
read no file."""

import pytest

from Harness import kafka
from Harness.cluster import Cluster, read_bytes
from Harness.stubs import broker, types

PARTITIONS = 60
RECORDS = 50
BATCH = kafka.encode([kafka.Record(bytes(20_000))] * RECORDS)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Has two batches in each partition, and has been restarted, so that it does not know where they are."""
    data = tmp_path_factory.mktemp("read-once")
    with Cluster(data) as cluster:
        cluster.create_topic("t", PARTITIONS, **{"retention.ms": "-1"})
        for number in range(PARTITIONS):
            request = broker.ProduceRequest(topic="t", partition=number, batches=2 * BATCH)
            cluster.broker().Produce(request, timeout=30, wait_for_ready=True)
    with Cluster(data, environment={"NEWSWIRE_SCRUB_BYTES_PER_SECOND": "0"}) as cluster:
        consume(cluster, form=types.RECORDS_FORM_BATCHES)
        yield cluster


def consume(cluster, **wishes):
    request = broker.ConsumeRequest(partitions=[dict(topic="t", beginning=True)], until_end=True, **wishes)
    answers = cluster.broker().Consume(request, timeout=60, wait_for_ready=True)
    assert [answer.next_offset for answer in answers if answer.end] == [2 * RECORDS] * PARTITIONS


def fetch(cluster, **wishes):
    left = [dict(topic="t", partition=number) for number in range(PARTITIONS)]
    while left:
        parts = cluster.broker().Fetch(broker.FetchRequest(partitions=left, **wishes), timeout=30).partitions
        assert not any(part.HasField("error") for part in parts)
        left = [dict(topic="t", partition=p.partition, offset=p.next_offset) for p in parts if p.next_offset < 2 * RECORDS]


@pytest.mark.parametrize("replay, form, max_bytes", [
    (consume, types.RECORDS_FORM_BATCHES, 200_000),
    (consume, types.RECORDS_FORM_STRUCTURED, 65_536),
    (fetch, types.RECORDS_FORM_BATCHES, 0),
    (fetch, types.RECORDS_FORM_STRUCTURED, 0),
])
def test_nothing_is_read_in_vain(cluster, replay, form, max_bytes):
    before = read_bytes(cluster.pid("broker-1"))
    replay(cluster, form=form, max_bytes=max_bytes)
    assert 0.99 < (read_bytes(cluster.pid("broker-1")) - before) / (2 * PARTITIONS * len(BATCH)) < 1.05


def test_followers_and_consumers_at_the_end_are_served_from_memory(tmp_path):
    batch, count = kafka.encode([kafka.Record(bytes(8000))]), 200
    settings = {"NEWSWIRE_SCRUB_BYTES_PER_SECOND": "0", "NEWSWIRE_BALANCE_ENABLED": "false"}
    with Cluster(tmp_path, "--brokers", "3", environment=settings) as cluster:
        cluster.create_topic("t", on=(1, 2, 3))
        request = broker.ProduceRequest(topic="t", partition=0, batches=batch, acks=broker.ACKS_ALL)

        def reads_per_byte(then=lambda: None):
            """What the leader reads for each byte that it is sent. Its sockets count too."""
            before = read_bytes(cluster.pid("broker-1"))
            for _ in range(count):
                assert not cluster.broker().Produce(request, timeout=30, wait_for_ready=True).partitions[0].HasField("error")
                then()
            return (read_bytes(cluster.pid("broker-1")) - before) / (count * len(batch))

        assert 1 < reads_per_byte() < 1.5
        answers = cluster.broker().Consume(broker.ConsumeRequest(partitions=[dict(topic="t", end=True)]), timeout=60)
        next(answers)
        assert 1 < reads_per_byte(lambda: next(answer for answer in answers if answer.records)) < 1.5
        answers.cancel()
