"""Counts the broker's memory allocations per call in steady state. Every allocation costs processor time, so this
test fails when a change adds some."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from Harness.cluster import ROOT, Cluster, programs
from Harness.stubs import broker

SOURCE = Path(__file__).resolve().parent / "counting.c"
LIBRARY = ROOT / ".build" / "allocations" / "counting.so"
FEW, MANY = 10_000, 40_000

pytestmark = pytest.mark.skipif(programs().name == "debug", reason="what is not optimised takes far more memory")


def library():
    LIBRARY.parent.mkdir(parents=True, exist_ok=True)
    flags = ["-std=c11", "-O2", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC"]
    subprocess.run(["gcc", *flags, "-o", LIBRARY, SOURCE], check=True)
    return LIBRARY


class Counted(Cluster):
    """A cluster of one broker whose processes count their allocations."""

    def __init__(self, scratch):
        self.counts = scratch / "counts"
        self.counts.mkdir()
        environment = {"LD_PRELOAD": str(library()), "ALLOCATIONS_FOLDER": str(self.counts)}
        super().__init__(scratch / "data", "--brokers", "1", "--no-restart", environment=environment)

    def allocations(self):
        return int.from_bytes((self.counts / str(self.pid("broker-1"))).read_bytes(), "little")

    def calls(self, records, *words, under_way=256):
        """Makes calls, and returns the broker's number of allocations meanwhile."""
        before = self.allocations()
        command = [self.binaries / "newswire", "bench", "calls", "--under-way", under_way, "--warm-up", 1000]
        command += ["--records", records, *words, "--output", "json"]
        environment = {**os.environ, **self.settings}
        done = subprocess.run([*map(str, command)], env=environment, capture_output=True, timeout=120, check=False)
        assert done.returncode == 0, done.stderr
        assert json.loads(done.stdout)["results"][0]["records"] == records
        return self.allocations() - before

    def each_call(self, *words):
        """The broker's allocations per call, not counting those per connection."""
        self.calls(FEW, *words)
        few = self.calls(FEW, *words)
        return (self.calls(MANY, *words) - few) / (MANY - FEW)


def test_a_call_takes_memory_so_often_and_no_oftener(scratch):
    with Counted(scratch) as cluster:
        found = {
            "empty": cluster.each_call("--call", "empty"),
            "produce, acks=1": cluster.each_call("--call", "produce", "--acks", "1"),
            "produce, acks=all": cluster.each_call("--call", "produce", "--acks", "all"),
        }
        total = cluster.allocations()
    print({name: round(count, 2) for name, count in found.items()})
    # A call itself allocates nothing. Each shared batch and each group of disk writes does, which comes to 0.6 to 0.8 a
    # call, and more when they are smaller.
    bounds = {"empty": 0.5, "produce, acks=1": 2, "produce, acks=all": 2}
    assert all(count <= bounds[name] for name, count in found.items()), found
    assert total > FEW, "the counter does not work"


def test_reading_records_that_were_written_one_by_one_copies_no_list_of_them(scratch):
    """A copy for each batch would make the time grow with the square of their number."""
    with Counted(scratch) as cluster:
        cluster.calls(FEW, "--call", "produce", "--topic", "single", "--partitions", 1, "--acks", "1", under_way=1)
        request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="single", beginning=True)], until_end=True)
        before = cluster.allocations()
        count = sum(len(answer.records) for answer in cluster.broker().Consume(request, timeout=60))
        each = (cluster.allocations() - before) / count
    print(round(each, 2))
    # One is for the record's value.
    assert count >= FEW and each < 1.5
