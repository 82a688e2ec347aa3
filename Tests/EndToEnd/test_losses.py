"""Whoever has read or written records that an unclean election loses is told so, whatever the winner has in their place."""

import os
import signal

import grpc
import pytest

from Harness.admin import active, again, command, partition
from Harness.cluster import Cluster, suspend, until
from Harness.records import consume_again, produce_lines
from Harness.stubs import broker, broker_grpc, groups, types

pytestmark = pytest.mark.timed

# Broker 3 has no replica, so it forwards.
FORWARDER = 3


@pytest.fixture
def trio(tmp_path):
    settings = {"NEWSWIRE_BROKERS_LEASE": "1s", "NEWSWIRE_BROKERS_HEARTBEAT": "200ms"}
    with Cluster(tmp_path / "data", "--brokers", "3", environment=settings) as cluster:
        until("all brokers at work", lambda: len(active(cluster)) == 3)
        yield cluster
        cluster.kill_all()


def hand_over(cluster, topic, loser, winner):
    """Suspends the leader, and elects the suspended replica. That is killed first, or it would read what was sent to it."""
    suspend(cluster.pid(f"broker-{loser}"))
    until("no leader", lambda: not partition(cluster, topic).HasField("leader_id"))
    cluster.restart(f"broker-{winner}")
    elect = ("partitions", "elect", "--unclean", "--accept-loss", topic)
    until("the election", lambda: cluster.run(*elect).returncode == 0 and partition(cluster, topic).leader_id == winner)


def fetch(cluster, topic, number, **position):
    request = broker.FetchRequest(partitions=[broker.FetchPartition(topic=topic, **position)])
    return again(cluster.broker(number).Fetch, request).partitions[0]


def consume(cluster, topic, number, **position):
    """The first answer. A second partition, which does not exist, makes an error part of an answer."""
    wanted = [broker.ConsumePartition(topic=topic, partition=0, **position), broker.ConsumePartition(topic=topic, partition=1)]
    answers = consume_again(cluster, broker.ConsumeRequest(partitions=wanted, until_end=True), number)
    return next(answer for answer in answers if answer.partition == 0)


def test_records_that_older_ones_replace_are_known_to_be_lost(trio, name):
    older, newer = [f"older {n}" for n in range(10)], [f"newer {n:0600}" for n in range(5)]
    trio.create_topic(name, on=[1, 2], **{"min.insync.replicas": "1"})
    produce_lines(trio, name, ["common"])
    suspend(trio.pid("broker-2"))
    until("one replica in sync", lambda: list(partition(trio, name).in_sync_replicas) == [1])
    produce_lines(trio, name, older)
    member, early = (("consume", name, "--group", group, "--from", "beginning") for group in ("readers", "early"))
    for words in (member, early):
        assert command(trio, *words, "--max-records", "3").splitlines() == ["common", *older[:2]]

    hand_over(trio, name, loser=1, winner=2)
    # There is no record yet after which a member would commit.
    done = trio.run(*early, "--until-end")
    assert (done.returncode, done.stdout) == (0, b"") and b"Going on at offset 1" in done.stderr, done
    # A batch for each record, and all of them in one request.
    producer = trio.begin("produce", name, "--batch-bytes", "1KiB")
    producer.stdin.write("\n".join(newer).encode() + b"\n")
    producer.stdin.flush()
    consumer = trio.begin("consume", name, "--from", "beginning")
    assert [consumer.stdout.readline().decode().strip() for _ in range(6)] == ["common", *newer]
    assert command(trio, *member, "--until-end").splitlines() == newer
    stream = trio.broker(FORWARDER).Consume(broker.ConsumeRequest(partitions=[{"topic": name}]), timeout=120)
    assert any(answer.next_offset == 6 for answer in stream)
    read = fetch(trio, name, FORWARDER, offset=0)
    assert read.next_offset == 6 and [epoch.start_offset for epoch in read.epochs] == [0, 1]
    assert consume(trio, name, 2, offset=1).epochs == read.epochs
    assert not consume(trio, name, FORWARDER, offset=6, epochs=read.epochs).epochs

    # Broker 1 has records up to offset 11, all of its first epoch.
    hand_over(trio, name, loser=2, winner=1)
    for number in (1, FORWARDER):
        for call in (fetch, consume):
            error = call(trio, name, number, offset=6, epochs=read.epochs).error
            assert (error.metadata["end_offset"], error.retriable) == ("1", False), error
            anew = call(trio, name, number, offset=1, epochs=read.epochs)
            assert anew.records[0].value == b"older 0" and anew.epochs == read.epochs[:1]
            assert not call(trio, name, number, offset=anew.next_offset, epochs=anew.epochs).HasField("error")
    with pytest.raises(grpc.RpcError, match="has lost the records that it had from offset 1 to 6"):
        list(stream)
    _, complaint = consumer.communicate(timeout=60)
    assert consumer.returncode == 1 and b"has others from offset 1 on" in complaint, complaint
    assert command(trio, *member, "--until-end").splitlines() == older
    _, complaint = producer.communicate(b"later\n", timeout=60)
    assert producer.returncode == 1 and b"has lost records that were acknowledged, from offset 1 up to 6" in complaint, complaint


def commit(cluster, topic, **position):
    request = groups.CommitOffsetsRequest(group=topic, offsets=[groups.OffsetToCommit(topic=topic, **position)])
    return again(cluster.groups().CommitOffsets, request).offsets[0]


def test_a_group_keeps_the_epoch_of_the_record_before_its_offset(cluster, name):
    cluster.create_topic(name)
    epochs = [types.EpochStart(leader_epoch=epoch, start_offset=start) for epoch, start in [(1, 0), (3, 4), (4, 7)]]
    for offset, kept in [(0, []), (4, epochs[:1]), (7, epochs[1:2]), (8, epochs[2:])]:
        assert not commit(cluster, name, offset=offset, epochs=epochs).HasField("error")
        assert again(cluster.groups().FetchOffsets, groups.FetchOffsetsRequest(group=name)).offsets[0].epochs == kept


@pytest.mark.parametrize("epochs", [[(1, 5), (0, 7)], [(0, 5), (1, 5)], [(-1, 0)], [(0, -1)], [(n, n) for n in range(5)]])
def test_epochs_that_no_log_can_have_are_refused(cluster, name, epochs):
    cluster.create_topic(name)
    named = [types.EpochStart(leader_epoch=epoch, start_offset=start) for epoch, start in epochs]
    assert fetch(cluster, name, 1, epochs=named).error.metadata["field"] == "partitions.epochs"
    assert commit(cluster, name, epochs=named).error.metadata["field"] == "epochs"
    with pytest.raises(grpc.RpcError, match="epochs must be"):
        list(cluster.broker().Consume(broker.ConsumeRequest(partitions=[{"topic": name, "epochs": named}]), timeout=20))


def test_a_reader_that_pauses_meanwhile_does_not_wait_for_an_end_that_is_lost(trio, name):
    trio.create_topic(name, on=[1, 2], **{"min.insync.replicas": "1"})
    produce_lines(trio, name, ["x" * 100_000] * 300)
    suspend(trio.pid("broker-2"))
    until("one replica in sync", lambda: list(partition(trio, name).in_sync_replicas) == [1])
    produce_lines(trio, name, ["lost"])
    with trio.connect(("grpc.http2.bdp_probe", 0)) as channel:
        request = broker.ConsumeRequest(partitions=[dict(topic=name)], until_end=True)
        answers = broker_grpc.BrokerStub(channel).Consume(request, timeout=40)
        first = next(answers)
        hand_over(trio, name, 1, 2)
        os.kill(trio.pid("broker-1"), signal.SIGCONT)
        until("both replicas in sync", lambda: len(partition(trio, name).in_sync_replicas) == 2)
        command(trio, "partitions", "elect", name)
        until("the first leader", lambda: partition(trio, name).leader_id == 1)
        assert sum(len(answer.records) for answer in [first, *answers]) == 300
