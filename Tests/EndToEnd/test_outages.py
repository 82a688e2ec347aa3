"""While a node stays away, what does not need it goes on, and waiting for it costs little."""

import os
import shutil
import signal
import time

import pytest

from Harness.admin import active, partition
from Harness.cluster import Cluster, suspend, until
from Harness.records import Numbered, is_written, record
from Harness.stubs import broker


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Has the topics "led", with a record, and "leaderless"."""
    with Cluster(tmp_path_factory.mktemp("outages"), "--brokers", "2", "--no-restart") as running:
        until("two brokers", lambda: len(active(running, timeout=10)) == 2)
        running.create_topic("led", on=[1])
        running.create_topic("leaderless", on=[2])
        os.kill(running.pid("broker-2"), signal.SIGKILL)
        until("no leader", lambda: partition(running, "leaderless").leader_id != 2)
        running.broker().Produce(broker.ProduceRequest(topic="led", records=[record(b"news")]), timeout=30)
        yield running


def test_a_fetch_with_records_does_not_wait_for_a_leader(cluster):
    request = broker.FetchRequest(partitions=[{"topic": "leaderless"}, {"topic": "led"}])
    end = time.monotonic() + 15
    for _ in range(100):
        leaderless, led = cluster.broker().Fetch(request, timeout=end - time.monotonic()).partitions
        assert leaderless.error.reason == "LEADER_NOT_AVAILABLE"
        assert [each.value for each in led.records] == [b"news"]


def test_the_requests_of_a_stream_wait_for_a_leader_together(cluster):
    producer = Numbered(cluster, "leaderless")
    requests = [producer.next(b"late", timeout={"seconds": 1}) for _ in range(200)]
    answers = list(cluster.broker().ProduceStream(iter(requests), timeout=15))
    assert len(answers) == 200 and all(answer.HasField("error") for answer in answers)


def test_a_reader_up_to_the_end_keeps_its_end_when_the_leader_is_lost(tmp_path):
    with Cluster(tmp_path) as cluster:
        def write(count, size):
            for _ in range(count):
                cluster.broker().Produce(broker.ProduceRequest(topic="long", records=[record(b"x" * size)]), timeout=30)

        cluster.create_topic("long")
        # More than all buffers on the way take.
        write(400, 400_000)
        write(1, 1)
        reader = cluster.begin("consume", "long", "--from", "beginning", "--until-end")
        assert reader.stdout.readline()
        write(10, 1)
        os.kill(cluster.pid("broker-1"), signal.SIGKILL)
        assert sum(1 for _ in reader.stdout) == 400
        assert reader.wait(30) == 0


def test_groups_write_little_while_the_coordinator_is_away(tmp_path):
    with Cluster(tmp_path, "--no-restart") as cluster:
        def end():
            request = broker.DescribeLogsRequest(topics=[{"topic": "__consumer_offsets"}])
            return max((log.log_end_offset for log in cluster.broker().DescribeLogs(request, timeout=30).logs), default=0)

        until("a loaded shard", lambda: end() >= 2)
        os.kill(cluster.pid("coordinator-1"), signal.SIGKILL)
        until("checks for another owner", lambda first=end(): end() >= first + 6)
        before = end()
        time.sleep(5)
        assert end() - before < 8


def test_brokers_serve_on_while_the_coordinator_runs_without_its_disk(tmp_path):
    with Cluster(tmp_path) as cluster:
        def restart_coordinator(change):
            suspend(cluster.pid("coordinator-1"))
            change()
            cluster.restart("coordinator-1")

        def write(topic):
            request = broker.ProduceRequest(topic=topic, records=[record(b"v")])
            assert is_written(cluster.broker().Produce(request, timeout=30))

        cluster.create_topic("t")
        pid, folder, aside = cluster.pid("broker-1"), cluster.data / "coordinator-1/data", tmp_path / "aside"
        restart_coordinator(lambda: folder.rename(aside))
        until("the broker's complaint", lambda: "disk belongs to cluster" in (cluster.data / "run/broker-1.log").read_text())
        assert (cluster.data / "run/coordinator-1.log").read_text().count("new cluster created") == 2
        write("t")
        until("a healthy broker", lambda: cluster.metric("newswire_ready") == 1)
        # This one joins the new cluster, and has to leave it again.
        cluster.restart("group-coordinator-1")
        until("its registration", lambda: (cluster.data / "run/group-coordinator-1.log").read_text().count('"registered"') == 2)
        stray = cluster.pid("group-coordinator-1")
        restart_coordinator(lambda: (shutil.rmtree(folder), aside.rename(folder)))
        until("another group coordinator", lambda: cluster.pid("group-coordinator-1") not in (None, stray))
        until("the coordinator", cluster.is_serving)
        cluster.create_topic("later")
        write("later")
        assert cluster.pid("broker-1") == pid
