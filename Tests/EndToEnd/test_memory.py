"""A broker takes under 200 MB with a mix of loads, and under 30 MB afterwards, while its clients stay connected."""

import contextlib
import os
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest

from Harness import kafka, nghttp
from Harness.admin import active, partition
from Harness.cluster import Cluster, hanging, peak_bytes, programs, resident_bytes, status_bytes, until
from Harness.records import is_written, stream_alone
from Harness.stubs import broker, types
from Torture.ailing import AilingDisk

pytestmark = pytest.mark.skipif(programs().name == "debug", reason="what is not optimised takes far more memory")


def request(topic, count, size):
    return broker.ProduceRequest(topic=topic, records=[types.Record(value=os.urandom(size)) for _ in range(count)])


def stream_large_requests(client):
    assert all(map(is_written, client.ProduceStream(iter([request("written", 1000, 1000)] * 3), timeout=120)))


def call_many_times(client):
    calls = [client.Produce.future(request("written", 1, 3000), timeout=120) for _ in range(50)]
    assert all(is_written(call.result()) for call in calls)


def replay(client):
    wanted = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="read", beginning=True)], until_end=True)
    assert sum(len(answer.records) for answer in client.Consume(wanted, timeout=120)) == 50_000


def test_what_a_load_has_taken_is_given_back(tmp_path):
    with Cluster(tmp_path, "--brokers", "1", "--no-restart") as cluster:
        pid = cluster.pid("broker-1")
        cluster.create_topic("written", 6, **{"compression.type": "zstd"})
        cluster.create_topic("read")
        for _ in range(10):
            assert is_written(cluster.broker().Produce(request("read", 5000, 100), timeout=60))
        channels = [cluster.connect() for _ in range(100)]
        clients = [type(cluster.broker())(channel) for channel in channels]
        sizes, is_over = [], threading.Event()

        def watch():
            while not is_over.wait(0.02):
                sizes.append(resident_bytes(pid))

        def is_small():
            # A trickle of writes must not keep the memory of a flood.
            assert is_written(clients[0].Produce(request("written", 1, 100), timeout=60))
            time.sleep(0.1)
            return resident_bytes(pid) < 30e6

        with ThreadPoolExecutor(len(clients) + 1) as threads:
            threads.submit(watch)
            try:
                for load in (stream_large_requests, call_many_times, replay):
                    list(threads.map(load, clients))
                batches = "bench produce --batch-bytes 1MiB --producers 16 --clients 16 --records 200000 --warm-up 0"
                assert cluster.run(*batches.split(), seconds=120).returncode == 0
            finally:
                is_over.set()
        assert max(sizes) < 200e6
        until("less than 30 MB", is_small, 60)
        # What connections have given up comes back when they are used.
        for client in clients:
            assert is_written(client.Produce(request("written", 1, 50_000), timeout=60))
        for channel in channels:
            channel.close()


def call_by_nghttp(cluster, message, count):
    return nghttp.call(cluster, 1, "Produce", [message], times=count)[1]


def call_by_grpcio(cluster, message, count):
    calls = [cluster.broker().Produce.future(message, timeout=120) for _ in range(count)]
    return [call.result() for call in calls]


@pytest.mark.parametrize("call", [call_by_nghttp, call_by_grpcio])
def test_more_large_calls_at_once_than_fit_into_memory_are_all_written(tmp_path, call):
    with Cluster(tmp_path, "--brokers", "1", "--no-restart") as cluster:
        cluster.create_topic("written", 6)
        assert sum(map(is_written, call(cluster, request("written", 10, 100_000), 400))) == 400


@contextlib.contextmanager
def crowd(folder, count):
    """A cluster of two brokers with little memory, which may hang for a while, and connected clients of the first."""
    environment = {"NEWSWIRE_LIMITS_RECEIVED_BYTES": "64MiB", "NEWSWIRE_BROKERS_LEASE": "60s"}
    with Cluster(folder, "--brokers", "2", "--no-restart", environment=environment) as cluster, contextlib.ExitStack() as stack:
        until("both brokers", lambda: len(active(cluster)) == 2)
        channels = [stack.enter_context(cluster.connect()) for _ in range(count)]
        for channel in channels:
            grpc.channel_ready_future(channel).result(30)
        yield cluster, [type(cluster.broker())(channel) for channel in channels]


def test_more_connections_than_fit_into_memory_begin_a_large_call_together(tmp_path):
    message = request("written", 10, 100_000)
    with crowd(tmp_path, 200) as (cluster, clients):
        cluster.create_topic("written", on=[1])
        with hanging(cluster.pid("broker-1")):
            calls = [client.Produce.future(message, timeout=120) for client in clients]
        assert all(is_written(call.result()) for call in calls)


@pytest.mark.parametrize("unordered", [False, True])
def test_more_connections_than_fit_into_memory_wait_for_a_leader_that_hangs(tmp_path, unordered):
    batch = kafka.encode([kafka.Record(bytes(1_000_000))])
    message = broker.ProduceRequest(topic="written", partition=0, batches=batch, unordered=unordered)
    with crowd(tmp_path, 100) as (cluster, clients):
        cluster.create_topic("written", on=[2])
        assert is_written(cluster.broker().Produce(message, timeout=30))
        with hanging(cluster.pid("broker-2")):
            calls = [client.ProduceStream(iter([message]), timeout=120) for client in clients]
            time.sleep(1)
        assert [answer.error.reason for call in calls for answer in call] == [""] * len(clients)


@pytest.mark.parametrize(
    ("replicas", "connections", "calls", "size"),
    [([1], 4, 1000, 100_000), ([1], 64, 8, 10**6), ([1, 2, 3], 16, 32, 10**6), ([2, 1, 3], 16, 32, 10**6)],
    ids=["many calls", "many connections", "waiting for followers", "waiting for the leader"],
)
def test_many_connections_with_large_calls_are_slowed_down_within_the_bound(tmp_path, replicas, connections, calls, size):
    batch = kafka.encode([kafka.Record(os.urandom(size // 10))] * 10)
    message = broker.ProduceRequest(topic="written", partition=0, batches=batch)
    with Cluster(tmp_path, "--brokers", str(len(replicas)), "--no-restart") as cluster:
        until("all brokers", lambda: len(active(cluster)) == len(replicas))
        cluster.create_topic("written", on=replicas)
        _, responses = nghttp.call(cluster, 1, "Produce", [message], calls, connections)
        assert sum(map(is_written, responses)) == connections * calls
        pid = cluster.pid("broker-1")
        assert peak_bytes(pid) - status_bytes(pid, "RssFile") < 200e6


@pytest.mark.parametrize("acks", [broker.ACKS_ALL, broker.ACKS_NONE])
def test_plain_records_that_wait_to_be_compressed_slow_their_writers_down(tmp_path, acks):
    message = request("written", 100, 10_000)
    message.acks = acks
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment={"NEWSWIRE_LIMITS_RECEIVED_BYTES": "64MiB"}) as cluster:
        cluster.create_topic("written", **{"compression.type": "gzip"})
        _, responses = nghttp.call(cluster, 1, "Produce", [message], 400)
        assert sum(map(is_written, responses)) == 400
        pid = cluster.pid("broker-1")
        # If they counted in no budget, they would all be in memory at once.
        assert peak_bytes(pid) - status_bytes(pid, "RssFile") < 200e6


@pytest.mark.parametrize(("streams", "requests", "size"), [(100, 3, 1000), (14, 20, 1000), (50, 3, 20)])
def test_streams_that_are_faster_than_their_compression_are_slowed_down(tmp_path, streams, requests, size):
    message = request("written", 10**6 // size, size)
    with Cluster(tmp_path, "--brokers", "1", "--no-restart") as cluster:
        cluster.create_topic("written", **{"compression.type": "gzip"})
        with ThreadPoolExecutor(streams) as threads:
            written = threads.map(lambda _: stream_alone(cluster, [message] * requests), range(streams))
            assert list(written) == [requests] * streams
        pid = cluster.pid("broker-1")
        assert peak_bytes(pid) - status_bytes(pid, "RssFile") < 200e6


@pytest.mark.timed
def test_a_broker_with_many_loops_has_room_for_a_request_on_each(tmp_path):
    messages = [request("written", 50_000, 20)]
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment={"NEWSWIRE_LOOPS": "48"}) as cluster:
        cluster.create_topic("written", **{"compression.type": "gzip"})
        with ThreadPoolExecutor(100) as threads:
            assert list(threads.map(lambda _: stream_alone(cluster, messages), range(100))) == [1] * 100


# On a crowded machine, 10,000 logs are not created within the 30 s that a request may wait.
@pytest.mark.parametrize(
    ("partitions", "loops", "bytes_max"), [(1000, "8", 200e6), pytest.param(10_000, "2", 250e6, marks=pytest.mark.timed)]
)
def test_a_flood_of_keys_for_logs_that_do_not_exist_yet_is_written_in_limited_memory(tmp_path, partitions, loops, bytes_max):
    """The second is among the known limits. But with limits for each loop, and a task for each partition, both took 300 MB."""
    records = [types.Record(key=os.urandom(8), value=os.urandom(90)) for _ in range(9000)]
    messages = [broker.ProduceRequest(topic="written", records=records)]
    disk = AilingDisk(tmp_path / "broker-1")
    with Cluster(tmp_path, "--brokers", "1", "--no-restart", environment={"NEWSWIRE_LOOPS": loops, **disk.environment}) as cluster:
        cluster.create_topic("written", partitions)
        disk.stall(2)
        with ThreadPoolExecutor(30) as threads:
            assert list(threads.map(lambda _: stream_alone(cluster, messages), range(30))) == [1] * 30
        pid = cluster.pid("broker-1")
        assert peak_bytes(pid) - status_bytes(pid, "RssFile") < bytes_max


@contextlib.contextmanager
def stalled(folder, memory, partitions, seconds):
    """A cluster whose only broker has little memory, and whose syncs wait for a while."""
    disk = AilingDisk(folder / "broker-1")
    environment = {"NEWSWIRE_LIMITS_RECEIVED_BYTES": memory, **disk.environment}
    with Cluster(folder, "--brokers", "1", "--no-restart", environment=environment) as cluster:
        cluster.create_topic("written", partitions)
        assert stream_alone(cluster, [request("written", 1, 100)]) == 1
        disk.stall(seconds)
        yield cluster


def test_a_pause_outlasts_its_10_seconds_while_there_is_no_memory_for_what_would_arrive(tmp_path):
    messages = [broker.ProduceRequest(topic="written", partition=0, batches=kafka.encode([kafka.Record(bytes(500_000))]))]
    with stalled(tmp_path, "32MiB", partitions=1, seconds=13) as cluster, ThreadPoolExecutor(80) as threads:
        assert list(threads.map(lambda _: stream_alone(cluster, messages), range(80))) == [1] * 80


def test_requests_that_outgrow_the_budget_when_they_are_divided_get_no_later_one_refused(tmp_path):
    """Each has over 200 parts, which count as 2 KiB each."""
    divided = [broker.ProduceRequest(topic="written", records=[types.Record(key=os.urandom(4)) for _ in range(300)])]
    with stalled(tmp_path, "16MiB", partitions=500, seconds=3) as cluster, ThreadPoolExecutor(50) as threads:
        written = threads.map(lambda _: stream_alone(cluster, divided), range(50))
        time.sleep(2)
        assert stream_alone(cluster, [request("written", 10, 100_000)]) == 1
        assert list(written) == [1] * 50


def test_small_requests_for_many_partitions_of_a_leader_that_hangs_are_limited_and_leave_room_for_other_topics(tmp_path):
    """Each takes 10 KB on the wire, and over 1 MB once it is divided."""
    records = [types.Record(key=os.urandom(4)) for _ in range(1000)]
    stuck = broker.ProduceRequest(topic="stuck", records=records, acks=broker.ACKS_NONE)
    with crowd(tmp_path, 2) as (cluster, (flooding, other)):
        cluster.create_topic("stuck", 1000, on=[2])
        cluster.create_topic("healthy", 6, on=[1])
        with hanging(cluster.pid("broker-2")):
            calls = [flooding.ProduceStream(iter([stuck] * 500), timeout=120) for _ in range(4)]
            time.sleep(3)
            # The second is planned off the loop, which must not get its connection paused until the flood is over.
            for count in 1, 2, 1:
                assert is_written(other.Produce(broker.ProduceRequest(topic="healthy", records=records * count), timeout=8))
            pid = cluster.pid("broker-1")
            assert peak_bytes(pid) - status_bytes(pid, "RssFile") < 200e6
            for call in calls:
                call.cancel()


def test_the_timeouts_of_requests_that_wait_for_room_for_offline_partitions_do_not_add_up(tmp_path):
    message = broker.ProduceRequest(topic="offline", records=[types.Record(key=os.urandom(4)) for _ in range(1000)])
    message.timeout.FromSeconds(2)
    with crowd(tmp_path, 1) as (cluster, (client,)):
        cluster.create_topic("offline", 1000, on=[2])
        os.kill(cluster.pid("broker-2"), signal.SIGTERM)
        until("no leader", lambda: partition(cluster, "offline").leader_id == 0)
        # About ten have room at a time.
        assert len(list(client.ProduceStream(iter([message] * 400), timeout=30))) == 400


@pytest.mark.parametrize("form", [types.RECORDS_FORM_BATCHES, types.RECORDS_FORM_STRUCTURED], ids=["batches", "plain"])
def test_readers_of_small_answers_that_stall_at_another_broker_leave_room_for_writes(tmp_path, form):
    place = broker.ConsumePartition(topic="read", beginning=True)
    wanted = broker.ConsumeRequest(partitions=[place], until_end=True, form=form, max_bytes=10_000)
    with crowd(tmp_path, 1) as (cluster, (writer,)):
        cluster.create_topic("read", on=[2])
        cluster.create_topic("written", on=[1])
        for _ in range(200):
            assert is_written(cluster.broker(2).Produce(request("read", 1, 9000), timeout=60))
        # Small windows, so that the answers stay in the broker.
        with cluster.connect(("grpc.http2.bdp_probe", 0)) as channel:
            readers = [type(writer)(channel).Consume(wanted, timeout=120) for _ in range(300)]
            time.sleep(10)
            until("less memory", lambda: resident_bytes(cluster.pid("broker-1")) < 150e6, 30)
            assert is_written(writer.Produce(request("written", 20, 100_000), timeout=20))
            assert [answer.next_offset for answer in readers[0]] == list(range(1, 201))
