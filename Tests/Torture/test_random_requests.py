"""Random calls of every public kind, to every node and all at once, while nodes are killed.

No process may end by itself, no call may hang or meet an internal error, and an offset never has two different records.
NEWSWIRE_REQUESTS_SECONDS sets the duration, and NEWSWIRE_TORTURE_SEED the choices.
"""

import collections
import random

import grpc

from Harness import stubs
from Harness.admin import again
from Harness.cluster import until
from Harness.records import is_written, record
from Harness.stubs import broker, coordinator, groups, metadata
from Torture.callers import THREADS, UPKEEP, Callers, run_threads
from Torture.machines import MACHINES, Machines


def reasons_in(message):
    """The reasons of all errors in an answer, each of which must say what is wrong."""
    for field, value in message.ListFields():
        if field.name == "error":
            assert value.reason and value.message and value.code, value
            yield value.reason
        elif field.is_repeated and field.message_type is not None and field.name not in ("records", "configs"):
            for inner in value:
                yield from reasons_in(inner)


class Ledger:
    """The record at each offset, as far as any answer has told it."""

    def __init__(self):
        self.records = {}
        self.comparisons = 0
        self.conflicts = []

    def note(self, topic_id, partition, offset, found):
        place, content = (topic_id, partition, offset), hash((found.key, found.value))
        self.comparisons += place in self.records
        if self.records.setdefault(place, content) != content:
            self.conflicts.append(place)

    def note_write(self, request, answer):
        # Others can be lost, or pass for the retry of different records.
        if request.acks not in (broker.ACKS_UNSPECIFIED, broker.ACKS_ALL) or request.HasField("producer"):
            return
        for part in answer.partitions:
            if not part.HasField("error") and part.base_offset >= 0:
                for number, index in enumerate(part.record_indexes or range(len(request.records))):
                    self.note(answer.topic_id, part.partition, part.base_offset + number, request.records[index])

    def note_read(self, part):
        offsets = [found.offset for found in part.records]
        assert offsets == sorted(set(offsets)), part
        assert not offsets or offsets[-1] < min(part.next_offset, part.high_watermark), part
        for found in part.records:
            self.note(part.topic_id, part.partition, found.offset, found)


class CheckingCallers(Callers):
    def __init__(self, cluster):
        # More than any wait that a request can ask for.
        super().__init__(cluster, patience_seconds=90)
        self.ledger, self.outcomes = Ledger(), collections.Counter()

    def answered(self, method, requests, answer):
        reasons = list(reasons_in(answer))
        assert "INTERNAL" not in reasons and "DATA_CORRUPT" not in reasons, answer
        self.outcomes.update((method.name, reason) for reason in reasons or ["OK"])
        match method.name:
            case "Produce" | "ProduceStream":
                self.ledger.note_write(requests[answer.correlation_id if method.client_streaming else 0], answer)
            case "Consume" | "Fetch":
                for part in [answer] if method.server_streaming else answer.partitions:
                    self.ledger.note_read(part)

    def failed(self, method, error, is_patient):
        reason = stubs.reason(error)
        self.outcomes[method.name, reason or error.code().name] += 1
        assert reason != "INTERNAL", error
        assert reason or error.code() == grpc.StatusCode.UNAVAILABLE or not is_patient, error
        # A write may set itself a shorter limit.
        assert not (is_patient and reason == "DEADLINE_EXCEEDED") or method.name.startswith("Produce"), error


def check_topic(cluster, topic, ledger):
    """Its moves end, it takes writes, and all its replicas have the same readable records."""

    def is_settled(partition):
        return not partition.target_replicas and sorted(partition.in_sync_replicas) == sorted(partition.replicas)

    until(f"all replicas of {topic} in sync", lambda: all(map(is_settled, cluster.partitions(topic))), 60)
    client = cluster.broker("broker-1")
    for number in range(len(cluster.partitions(topic))):
        request = broker.ProduceRequest(topic=topic, partition=number, records=[record(b"last", key=b"a")])
        assert is_written(again(client.Produce, request))
    for answer in client.Consume(broker.ConsumeRequest(partitions=[{"topic": topic}], until_end=True), timeout=60):
        # Retention can overtake the reader.
        assert set(reasons_in(answer)) <= {"OFFSET_OUT_OF_RANGE"}
        ledger.note_read(answer)
    verified = cluster.run("partitions", "verify", "--", topic)
    assert verified.returncode == 0, verified.stdout + verified.stderr


def check_what_is_left(cluster, ledger):
    """Whatever the calls have stored must be usable after a restart."""
    cluster.kill(*MACHINES)
    for machine in MACHINES:
        cluster.start(machine)
    # A broker that was removed while it was down has to register again.
    describe = cluster.metadata().DescribeCluster
    until("all nodes known", lambda: len(again(describe, metadata.DescribeClusterRequest()).nodes) == len(MACHINES))
    for number in 1, 2, 3:
        request = coordinator.DrainBrokerRequest(broker_id=number, cancel=True)
        again(cluster.coordinator().DrainBroker, request)
    until("all nodes at work", cluster.is_serving)
    for described in cluster.metadata().DescribeTopics(metadata.DescribeTopicsRequest(), timeout=20).topics:
        check_topic(cluster, described.topic, ledger)
    for listed in again(cluster.groups().ListGroups, groups.ListGroupsRequest()).groups:
        request = groups.DescribeGroupsRequest(groups=[listed.group], include_lag=True)
        assert set(reasons_in(again(cluster.groups().DescribeGroups, request))) <= {"UNKNOWN_GROUP"}
    cluster.check_alive()


def test_random_requests_harm_nobody(scratch, seed):
    chance = random.Random(seed)

    def restart_one():
        cluster.check_alive()
        machine = chance.choice(MACHINES)
        cluster.kill(machine)
        cluster.start(machine)

    with Machines(scratch, environment=UPKEEP) as cluster:
        callers = CheckingCallers(cluster)
        run_threads(callers.call_until, THREADS, chance, restart_one, every_seconds=6)
        print(f"{callers.outcomes.total()} outcomes of {len(callers.outcomes)} kinds")
        check_what_is_left(cluster, callers.ledger)
        assert callers.ledger.comparisons > 0
        # A random call may have elected a replica that lacked records.
        assert not callers.ledger.conflicts or '"unclean election"' in cluster.log("coordinator-1").read_text()
