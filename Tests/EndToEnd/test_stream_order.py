"""A ProduceStream keeps each partition's order while leaderships move to and from its broker, on either of its loops."""

import itertools
import threading
from concurrent import futures

import pytest

from Harness.admin import active, command
from Harness.cluster import Cluster, until
from Harness.records import Numbered
from Harness.stubs import broker, types

# Neighbouring partitions are on different loops, so one of them is not on the connection's.
PARTITIONS = (0, 1)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("order"), "--brokers", "2", environment={"NEWSWIRE_LOOPS": "2"}) as running:
        until("two brokers", lambda: len(active(running, timeout=10)) == 2)
        yield running


def write(cluster, topic, producer, under_way, done, answers):
    """Writes 0, 1, 2 and so on to each partition through the first broker, until `done`."""
    room = threading.Semaphore(under_way * len(PARTITIONS))

    def requests():
        for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
            state = producer and broker.ProducerState(producer_id=producer.id, base_sequence=number)
            for partition in PARTITIONS:
                assert room.acquire(timeout=60)
                yield broker.ProduceRequest(topic=topic, partition=partition, producer=state, correlation_id=number,
                                            records=[types.Record(value=b"%d" % number)])

    for answer in cluster.broker(1).ProduceStream(requests(), timeout=120):
        answers.append(answer)
        room.release()


def numbers(cluster, topic, partition):
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic=topic, partition=partition)], until_end=True)
    return [int(record.value) for answer in cluster.broker().Consume(request, timeout=30) for record in answer.records]


@pytest.mark.parametrize(("is_numbered", "under_way"), [(False, 100), (True, 5), (True, 200)])
def test_a_stream_keeps_its_order_while_leaders_move(cluster, name, is_numbered, under_way):
    command(cluster, "topics", "create", name, "--partitions", "2", "--replication-factor", "2")
    producer = Numbered(cluster, name) if is_numbered else None
    done, answers = threading.Event(), []
    with futures.ThreadPoolExecutor() as pool:
        writing = pool.submit(write, cluster, name, producer, under_way, done, answers)
        try:
            for replicas in ("1,2", "2,1") * 5:
                command(cluster, "partitions", "reassign", *(f"{name}:{number}={replicas}" for number in PARTITIONS))
                command(cluster, "partitions", "elect", name)
                until("records flow", lambda count=len(answers): len(answers) > count + 400 or writing.done())
        finally:
            done.set()
        writing.result()
    # Without numbers, what a leader had appended when it handed over cannot be sent again.
    assert {answer.error.reason for answer in answers} <= ({""} if is_numbered else {"", "OUTCOME_UNKNOWN"})
    logs = [numbers(cluster, name, partition) for partition in PARTITIONS]
    assert all(log == sorted(set(log)) for log in logs)
    written = [(answer.correlation_id, place) for answer in answers for place in answer.partitions]
    assert all(logs[place.partition][place.base_offset] == number for number, place in written)
    assert len({place.leader_epoch for _, place in written}) >= 10
