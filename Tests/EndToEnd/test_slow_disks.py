"""A disk that is slower than its writers, or stalls for some seconds, costs time and nothing else."""

import contextlib
import os
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest

from Harness import kafka, nghttp
from Harness.admin import active, partitions
from Harness.cluster import Cluster, until
from Harness.records import is_written, stream_alone
from Harness.stubs import broker, coordinator, types
from Torture.ailing import AilingDisk

MEGABYTE = kafka.encode([kafka.Record(os.urandom(1000))] * 1000)
STALL_SECONDS = 3


@pytest.mark.parametrize("stalls", ["never", "while the logs are created", "under load"])
def test_writers_that_are_faster_than_the_disk_are_slowed_down_and_not_refused(tmp_path, stalls):
    disk = AilingDisk(tmp_path / "broker-1")
    environment = {"NEWSWIRE_LIMITS_RECEIVED_BYTES": "32MiB", **disk.environment}
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment=environment) as cluster:

        def requests(number):
            for turn in range(100):
                if stalls == "under load" and (number, turn) == (0, 10):
                    disk.stall(STALL_SECONDS)
                yield broker.ProduceRequest(topic="written", partition=number % 6, batches=MEGABYTE)

        if stalls == "while the logs are created":
            disk.stall(STALL_SECONDS)
        cluster.create_topic("written", 6)
        with ThreadPoolExecutor(8) as threads:
            assert list(threads.map(lambda number: stream_alone(cluster, requests(number)), range(8))) == [100] * 8


def test_more_connections_than_the_disk_has_room_for_wait_and_leave_room_for_small_writes(tmp_path):
    disk = AilingDisk(tmp_path / "broker-1")
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment=disk.environment) as cluster:
        cluster.create_topic("written")
        small = broker.ProduceRequest(topic="written", partition=0, batches=kafka.encode([kafka.Record(b"small")]))
        large = broker.ProduceRequest(topic="written", partition=0, batches=MEGABYTE)
        cluster.broker().Produce(small, timeout=30)
        disk.stall(STALL_SECONDS)
        with ThreadPoolExecutor(1) as threads:
            crowd = threads.submit(nghttp.call, cluster, 1, "Produce", [large], times=8, connections=64)
            time.sleep(STALL_SECONDS - 1)
            assert is_written(cluster.broker().Produce(small, timeout=30))
            assert sum(map(is_written, crowd.result()[1])) == 8 * 64


def test_large_requests_with_little_for_each_partition_are_slowed_down_too(tmp_path):
    disk = AilingDisk(tmp_path / "broker-1")
    records = [types.Record(key=os.urandom(8), value=bytes(90)) for _ in range(4000)]
    request = broker.ProduceRequest(topic="written", records=records)
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment=disk.environment) as cluster:
        cluster.create_topic("written", 1000)
        assert is_written(cluster.broker().Produce(request, timeout=60))
        disk.stall(STALL_SECONDS)
        with ThreadPoolExecutor(20) as threads:
            assert list(threads.map(lambda _: stream_alone(cluster, [request] * 8), range(20))) == [8] * 20


def test_a_broker_holds_what_the_leader_has_no_room_for_yet(tmp_path):
    disk = AilingDisk(tmp_path / "broker-1")
    with Cluster(tmp_path, "--brokers", "2", "--no-restart", environment=disk.environment) as cluster:
        until("both brokers at work", lambda: len(active(cluster)) == 2)
        cluster.create_topic("written", on=[1])
        request = broker.ProduceRequest(topic="written", partition=0, batches=MEGABYTE)
        cluster.broker(2).Produce(request, timeout=30)
        disk.stall(STALL_SECONDS)
        # More than may wait for a disk.
        calls = [cluster.broker(2).Produce.future(request, timeout=60) for _ in range(80)]
        assert sorted(call.result().partitions[0].base_offset for call in calls) == list(range(1000, 81_000, 1000))


def test_thousands_of_readers_that_wait_for_a_log_do_not_keep_it_from_being_made(tmp_path):
    disk = AilingDisk(tmp_path / "broker-1")
    environment = {"NEWSWIRE_LOOPS": "1", **disk.environment}
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment=environment) as cluster:
        disk.stall(STALL_SECONDS)
        cluster.create_topic("read")
        request = broker.FetchRequest(partitions=[broker.FetchPartition(topic="read")] * 10_000)
        calls = [cluster.broker().Fetch.future(request, timeout=60) for _ in range(6)]
        assert all(len(call.result().partitions) == 10_000 for call in calls)


@contextlib.contextmanager
def fencing_nobody(tmp_path):
    """A cluster with short leases, and its coordinator's disk. Checks at the end that no leadership has changed."""
    disk = AilingDisk(tmp_path / "coordinator-1")
    environment = {"NEWSWIRE_BROKERS_LEASE": "2500ms", "NEWSWIRE_BROKERS_HEARTBEAT": "200ms", **disk.environment}
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment=environment) as cluster:
        cluster.create_topic("before")
        epoch = partitions(cluster, "before")[0].leader_epoch
        yield cluster, disk
        cluster.create_topic("afterwards")
        assert partitions(cluster, "before")[0].leader_epoch == epoch


def test_a_coordinator_whose_disk_stalls_for_longer_than_a_lease_fences_nobody(tmp_path):
    with fencing_nobody(tmp_path) as (cluster, disk):
        disk.stall(4)
        cluster.create_topic("meanwhile")


def test_calls_that_wait_for_the_coordinators_disk_do_not_shut_out_heartbeats(tmp_path):
    with fencing_nobody(tmp_path) as (cluster, disk):
        request = coordinator.CreateTopicsRequest(topics=[coordinator.NewTopic(name="tried")], validate_only=True)

        def is_full():
            calls = [cluster.coordinator().CreateTopics.future(request, timeout=0.5) for _ in range(800)]
            return any(call.code() == grpc.StatusCode.RESOURCE_EXHAUSTED for call in calls)

        disk.fail("sync hang")
        creating = cluster.coordinator().CreateTopics.future(
            coordinator.CreateTopicsRequest(topics=[coordinator.NewTopic(name="meanwhile")]), timeout=120)
        until("a call being refused", is_full, 90)
        time.sleep(4)
        disk.work()
        creating.result()
