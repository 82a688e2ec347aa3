"""Callers that stop reading must neither take the broker's memory nor lose their place."""

import time

import pytest

from Harness import kafka
from Harness.bombs import bomb
from Harness.cluster import resident_bytes
from Harness.stubs import broker, types

MIB = 1 << 20


@pytest.fixture
def consume(cluster):
    """`Consume` over a connection whose windows do not grow. Otherwise the library reads gigabytes that nobody asks for."""
    with cluster.connect(("grpc.http2.bdp_probe", 0)) as channel:
        yield channel.unary_stream(
            "/newswire.v1.Broker/Consume", broker.ConsumeRequest.SerializeToString, broker.ConsumeResponse.FromString)


def read(consume, topic):
    request = broker.ConsumeRequest(
        partitions=[broker.ConsumePartition(topic=topic, beginning=True)], until_end=True,
        form=types.RECORDS_FORM_STRUCTURED,
    )
    return consume(request, timeout=120)


@pytest.mark.parametrize(
    ("batch", "count", "calls"),
    [
        pytest.param(lambda: kafka.encode([kafka.Record(bytes(1000))] * 1000), 30, 300, id="1 KB records"),
        pytest.param(lambda: bomb("zstd", 60, MIB), 3, 30, id="records that expand"),
    ],
)
def test_many_calls_that_nobody_reads_take_little_memory(cluster, consume, topic, batch, count, calls):
    batch = batch()
    records = 0
    for _ in range(count):
        request = broker.ProduceRequest(topic=topic, partition=0, batches=batch)
        records += cluster.broker().Produce(request, timeout=60).partitions[0].record_count
    before = resident_bytes(cluster.pid("broker-1"))
    calls = [read(consume, topic) for _ in range(calls)]
    most = 0
    for _ in range(25):
        time.sleep(0.2)
        most = max(most, resident_bytes(cluster.pid("broker-1")) - before)
    print(f"{most / MIB:.0f} MiB more")
    # Without limits, it was more than a gigabyte. Batches being unpacked take up to 200 MiB each.
    assert most < 700 * MIB
    # One that goes on after a while has missed nothing, and a new one is served.
    for call in (calls[0], calls[-1], read(consume, topic)):
        assert [r.offset for answer in call for r in answer.records] == list(range(records))
    for call in calls:
        call.cancel()
