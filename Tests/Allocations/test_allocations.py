"""Counts the broker's memory allocations per call in steady state. Every allocation costs processor time, so this
test fails when a change adds some. OpenSSL's are not counted: it takes some for every TLS record."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from Harness.cluster import Cluster, programs
from Harness.preloading import library
from Harness.stubs import broker, types

SOURCE = Path(__file__).resolve().parent / "counting.c"
FEW = 10_000

pytestmark = [
    pytest.mark.timed,
    pytest.mark.skipif(programs().name == "debug", reason="what is not optimised takes far more memory"),
]


class Counted(Cluster):
    """A cluster whose processes count their allocations."""

    def __init__(self, scratch, brokers=1, **settings):
        self.counts = scratch / "counts"
        self.counts.mkdir()
        environment = {"LD_PRELOAD": library(SOURCE, linked=["crypto"]), "ALLOCATIONS_FOLDER": str(self.counts), **settings}
        super().__init__(scratch / "data", "--brokers", str(brokers), "--no-restart", environment=environment)

    def allocations(self, node="broker-1"):
        return int.from_bytes((self.counts / str(self.pid(node))).read_bytes(), "little")

    def bench(self, kind, records, *words):
        """Runs a benchmark, and returns the broker's number of allocations meanwhile."""
        before = self.allocations()
        command = [self.binaries / "newswire", "bench", kind, "--warm-up", 1000, "--records", records, *words]
        environment = {**os.environ, **self.settings}
        done = subprocess.run([*map(str, command), "--output", "json"], env=environment, capture_output=True, timeout=120,
                              check=False)
        assert done.returncode == 0, done.stderr
        assert json.loads(done.stdout)["results"][0]["records"] == records
        return self.allocations() - before

    def each(self, kind, *words, records=FEW):
        """The broker's allocations per record, not counting those per connection."""
        words = (*words, "--topic", "counted")
        self.bench(kind, records, *words)
        few = self.bench(kind, records, *words)
        return (self.bench(kind, 4 * records, *words) - few) / (3 * records)


def test_a_steady_load_takes_no_memory(scratch):
    calls = ("calls", "--under-way", 256, "--call")
    with Counted(scratch) as cluster:
        found = {
            "empty": cluster.each(*calls, "empty"),
            "produce, acks=1": cluster.each(*calls, "produce", "--acks", "1"),
            "produce, acks=all": cluster.each(*calls, "produce", "--acks", "all"),
            "a batch each": cluster.each("produce", "--one-at-a-time", "--producers", 64, "--linger", "0ms"),
            "written and read": cluster.each("end-to-end", "--rate", 3000, records=3000),
        }
        total = cluster.allocations()
    print({name: round(count, 3) for name, count in found.items()})
    # What is left belongs to checkpoints, indexes and the like, not to requests.
    assert all(count <= 0.25 for count in found.values()), found
    assert total > FEW, "the counter does not work"


@pytest.mark.parametrize("loops", ["1", "3"])
def test_replication_takes_little_memory(scratch, loops):
    """The broker leads some partitions and follows the others. With several loops, messages cross between them."""
    with Counted(scratch, brokers=3, NEWSWIRE_LOOPS=loops) as cluster:
        cluster.create_topic("counted", 6, 3)
        each = cluster.each("produce", "--rate", 1000, "--linger", "0ms", records=1500)
    print(round(each, 3))
    # What is left belongs to timers, and to deliveries of several batches.
    assert each <= 0.75


def test_a_large_request_takes_only_the_object_that_owns_its_memory(scratch):
    with Counted(scratch) as cluster:
        words = ("--one-at-a-time", "--producers", 16, "--linger", "0ms", "--record-bytes", "16KiB")
        each = cluster.each("produce", *words, records=2000)
    print(round(each, 3))
    assert each <= 1.5


def test_bulk_takes_memory_only_for_each_request_and_checkpoint(scratch):
    with Counted(scratch) as cluster:
        per_megabyte = 1000 * cluster.each("produce", "--batch-bytes", "128KiB", records=50_000)
    print(round(per_megabyte, 1))
    assert per_megabyte <= 7


def test_reading_plain_records_takes_no_memory_for_each_record_or_batch(scratch):
    with Counted(scratch) as cluster:
        cluster.bench("calls", FEW, "--call", "produce", "--topic", "single", "--partitions", 1, "--acks", "1", "--under-way", 1)
        request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="single", beginning=True)], until_end=True)
        before = cluster.allocations()
        count = sum(len(answer.records) for answer in cluster.broker().Consume(request, timeout=60))
        each = (cluster.allocations() - before) / count
    print(round(each, 2))
    assert count >= FEW and each < 0.1


def test_large_requests_and_answers_take_no_memory_for_each_plain_record_on_any_broker(scratch):
    headers = [types.Header(key="the-trace-that-it-belongs-to", value=bytes(16))] * 2
    records = [types.Record(key=b"%d" % number, value=bytes(100), headers=headers) for number in range(4000)]
    written = broker.ProduceRequest(topic="plain", records=records)
    consumed = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="plain", beginning=True)], until_end=True)
    fetched = broker.FetchRequest(partitions=[broker.FetchPartition(topic="plain", partition=n) for n in range(3)])
    with Counted(scratch, brokers=2, NEWSWIRE_BALANCE_ENABLED="false") as cluster:
        cluster.create_topic("plain", 3, on=[1])
        other = cluster.broker(2)
        calls = {
            "Produce": lambda: sum(part.record_count for part in other.Produce(written, timeout=60).partitions),
            "Consume": lambda: sum(len(answer.records) for answer in other.Consume(consumed, timeout=60)),
            "Fetch": lambda: sum(len(part.records) for part in other.Fetch(fetched, timeout=60).partitions),
        }
        for name, call in calls.items():
            call()
            before = cluster.allocations("broker-1") + cluster.allocations("broker-2")
            count = sum(call() for _ in range(10))
            each = (cluster.allocations("broker-1") + cluster.allocations("broker-2") - before) / count
            print(name, round(each, 3))
            assert count >= FEW and each < 0.2, name
