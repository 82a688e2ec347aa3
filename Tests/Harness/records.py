"""Writing and reading records, in the forms that several tests need."""

from Harness.admin import again
from Harness.stubs import broker, types

COMPACT = {"cleanup.policy": "compact", "segment.bytes": "16384", "min.cleanable.dirty.ratio": "0.01"}


def record(value, key=None, **rest):
    return types.Record(value=value, key=key, **rest)


def is_written(answer):
    return not answer.HasField("error") and not any(part.HasField("error") for part in answer.partitions)


def stream_alone(cluster, requests):
    """Streams the requests over a connection of their own, and returns how many were written."""
    with cluster.connect() as channel:
        return sum(map(is_written, type(cluster.broker())(channel).ProduceStream(iter(requests), timeout=120)))


def produce_batches(cluster, topic, batches):
    request = broker.ProduceRequest(topic=topic, partition=0, batches=batches)
    return cluster.broker().Produce(request, timeout=60).partitions[0]


def produce_lines(cluster, topic, lines):
    done = cluster.run("produce", topic, stdin="\n".join(lines).encode() + b"\n")
    assert done.returncode == 0, done.stderr


def read_answers(cluster, topic, form=types.RECORDS_FORM_STRUCTURED, max_bytes=0, **start):
    start = start or {"beginning": True}
    request = broker.ConsumeRequest(
        partitions=[broker.ConsumePartition(topic=topic, **start)], until_end=True, form=form, max_bytes=max_bytes
    )
    return list(cluster.broker().Consume(request, timeout=20))


def fetch_to_end(client, topic, partitions, **wishes):
    """Fetches a whole topic. Names all partitions that have more, with another one first each time."""
    left = [(number, 0) for number in range(partitions)]
    while left:
        places = [broker.FetchPartition(topic=topic, partition=number, offset=at) for number, at in left[1:] + left[:1]]
        parts = client.Fetch(broker.FetchRequest(partitions=places, **wishes), timeout=60).partitions
        assert not any(part.HasField("error") for part in parts), [part.error for part in parts]
        left = [(part.partition, part.next_offset) for part in parts if part.next_offset != part.high_watermark]


def consume_again(cluster, request, number=1):
    """All answers of a `Consume` call, which is repeated from the start if its connection is lost."""
    return again(lambda *rest, **options: list(cluster.broker(number).Consume(*rest, **options)), request)


def records_of(answers):
    """The records in the answers of a `Consume` call, none of which may report an error."""
    assert [answer.error for answer in answers if answer.HasField("error")] == []
    return [record for answer in answers for record in answer.records]


def read_records(cluster, topic, offset=None, number=1):
    """Every record from an offset, or from the beginning."""
    where = broker.ConsumePartition(topic=topic, partition=0)
    if offset is not None:
        where.offset = offset
    request = broker.ConsumeRequest(partitions=[where], until_end=True)
    return [record for answer in consume_again(cluster, request, number) for record in answer.records]


class Numbered:
    """An idempotent producer as in any language: an ID, and a sequence number for each partition."""

    def __init__(self, cluster, topic):
        self.cluster, self.topic = cluster, topic
        given = cluster.broker().AllocateProducer(broker.AllocateProducerRequest(), timeout=20, wait_for_ready=True)
        self.id, self.epoch, self.sequence = given.producer_id, given.producer_epoch, 0

    def request(self, *values, sequence=None, epoch=None, **rest):
        state = broker.ProducerState(
            producer_id=self.id,
            producer_epoch=self.epoch if epoch is None else epoch,
            base_sequence=self.sequence if sequence is None else sequence,
        )
        records = [types.Record(value=value) for value in values]
        return broker.ProduceRequest(topic=self.topic, partition=0, producer=state, records=records, **rest)

    def next(self, *values, **rest):
        """A request with the next records."""
        request = self.request(*values, **rest)
        self.sequence += len(values)
        return request

    def send(self, request):
        return self.cluster.broker().Produce(request, timeout=20, wait_for_ready=True).partitions[0]
