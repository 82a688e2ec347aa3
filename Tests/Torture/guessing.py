"""Random requests for any call, built from its descriptor.

Purely random fields would all be refused by the first check. So most values come from a few names and from what the
cluster has answered before, and only some are absurd.
"""

import time

from google.protobuf.descriptor import FieldDescriptor

from Harness import bombs, kafka
from Harness.stubs import is_map

TOPICS = [f"topic-{number}" for number in range(5)]
GROUPS = [f"group-{number}" for number in range(4)]
NUMBERS = ["log_start_offset", "high_watermark", "leader_epoch"]
LONGEST = str(2**63 - 1)
CONFIGS = {
    "cleanup.policy": ["delete", "compact", "compact,delete"],
    "compression.type": ["producer", "uncompressed", *bombs.CODECS],
    "delete.retention.ms": ["0", "500", LONGEST],
    "flush": ["disk", "os"],
    "index.interval.bytes": ["128", "4096", str(2**31 - 1)],
    "max.compaction.lag.ms": ["-1", "1", "1000", LONGEST],
    "max.message.bytes": ["1024", "30000", "104857600"],
    "message.timestamp.type": ["CreateTime", "LogAppendTime"],
    "min.cleanable.dirty.ratio": ["0", "0.5", "1"],
    "min.compaction.lag.ms": ["0", "500", LONGEST],
    "min.insync.replicas": ["1", "2", "majority", "32767"],
    "retention.bytes": ["-1", "0", "50000", LONGEST],
    "retention.ms": ["-1", "0", "2000", LONGEST],
    "segment.bytes": ["1024", "20000", str(2**31 - 1)],
    "segment.ms": ["1", "1000", LONGEST],
}
ABSURD = {
    FieldDescriptor.TYPE_INT32: [-(2**31), -2, -1, 0, 1, 32768, 2**31 - 2, 2**31 - 1],
    FieldDescriptor.TYPE_INT64: [-(2**63), -2, -1, 0, 1, 2**31, 2**32, 2**62, 2**63 - 2, 2**63 - 1],
    FieldDescriptor.TYPE_ENUM: [-(2**31), -1, 4, 2**31 - 1],
    FieldDescriptor.TYPE_BOOL: [False, True],
    FieldDescriptor.TYPE_BYTES: [b"", b"\0", b"\0" * 16, b"\xff" * 16, b"x" * 17],
    FieldDescriptor.TYPE_STRING: [
        "", " ", "x" * 249, "x" * 255, "x" * 5000, "\u202e\U0001f4f0", "e\u0301", "\xe9", "a\nb", "../..", "%n%s", "nan",
        "-1", "__consumer_offsets",
    ],
}  # fmt: skip


def now_ms():
    return time.time_ns() // 10**6


class Knowledge:
    """What the cluster has answered so far. Threads share it without a lock, as outdated facts are as welcome."""

    def __init__(self):
        self.topic_ids = {}
        self.partition_counts = {}
        # The latest value of each number, by topic and partition.
        self.partitions = {}
        # The latest answer to a heartbeat, by group and member.
        self.members = {}
        self.producers = [2**32]
        # The next sequence number, by producer, topic and partition.
        self.sequences = {}
        self.page_token = ""

    def learn(self, message, about):
        """Takes the facts from an answer, at any depth. `about` has the fields of what surrounds it."""
        fields = {field.name: value for field, value in message.ListFields()}
        if "error" in fields:
            return
        about = {**about, **fields}
        if "topic" in fields and "topic_id" in fields:
            self.topic_ids[message.topic] = message.topic_id
        if message.DESCRIPTOR.name == "TopicDescription" and message.partitions:
            self.partition_counts[message.topic] = len(message.partitions)
        if hasattr(message, "partition") and "topic" in about:
            numbers = {name: getattr(message, name) for name in NUMBERS if 0 <= getattr(message, name, -1) < 2**30}
            self.partitions.setdefault((about["topic"], message.partition), {}).update(numbers)
        if "heartbeat_interval" in fields and message.member_epoch < 2**30:
            self.members[about["group"], message.member_id] = message
        if "producer_id" in fields:
            self.producers = [*self.producers[-3:], message.producer_id]
        self.page_token = fields.get("next_page_token", self.page_token)
        for field, value in message.ListFields():
            if field.message_type is not None and not is_map(field) and field.name != "records":
                for inner in value if field.is_repeated else [value]:
                    self.learn(inner, about)


class Guess:
    """Fills one request. Its fields are about the same topic, group and so on, unless chance wants otherwise."""

    def __init__(self, random, knowledge):
        self.random, self.knowledge = random, knowledge
        self.absurdity = self.one(0, 0, 0, 0, 0.01, 0.03, 0.1)
        self.group = self.one(*GROUPS)
        # The first group has so few members that it is often empty, which some calls need.
        self.member = f"member-{self.random.randrange(GROUPS.index(self.group) + 1)}"
        self.membership = knowledge.members.get((self.group, self.member))
        self.producer = self.one(*knowledge.producers)
        self.choose_partition()

    def one(self, *values):
        return self.random.choice(values)

    def chance(self, share):
        return self.random.random() < share

    def choose_partition(self):
        self.topic = self.one(*TOPICS)
        self.partition = self.random.randrange(self.knowledge.partition_counts.get(self.topic, 1) + self.chance(0.05))
        self.numbers = self.knowledge.partitions.get((self.topic, self.partition), {})

    def near(self, number):
        """Mostly the number itself, else one close to it."""
        return number if self.chance(0.85) else max(0, number + self.one(-1, 1, -self.random.randrange(50)))

    # ---- the shape

    def fill(self, message):
        chosen = {self.one(*oneof.fields, None) for oneof in message.DESCRIPTOR.oneofs}
        for field in message.DESCRIPTOR.fields:
            # Without these two, most writes would be refused.
            if field.containing_oneof is not None and field not in chosen and field.name not in ("partition", "key"):
                continue
            if is_map(field):
                getattr(message, field.name).update(self.configs())
            elif field.is_repeated:
                self.fill_list(getattr(message, field.name), field)
            elif field.message_type is None:
                setattr(message, field.name, self.value(field))
            elif self.chance(0.5):
                self.fill(getattr(message, field.name))
        if hasattr(message, "batches"):
            self.choose_form(message)
        return message

    def fill_list(self, items, field):
        if field.name in ("assignments", "epochs", "headers", "keys", "reset_configs", "states"):
            count = 0 if self.chance(0.7) else self.one(1, 1, 1, 2)
        else:
            count = self.one(1, 1, 1, 2, 3, 12 if field.name == "records" else 1)
        if field.name == "owned" and self.membership and self.chance(0.8):
            items.extend(self.membership.assignment)
        elif field.name == "replicas" and self.chance(0.9):
            items.extend(self.random.sample([1, 2, 3], self.one(0, 1, 2, 3, 3)))
        else:
            for number in range(self.one(0, 30) if self.chance(self.absurdity) else count):
                if number and field.name in ("partitions", "topics", "offsets", "owned"):
                    self.choose_partition()
                items.append(self.value(field)) if field.message_type is None else self.fill(items.add())

    def choose_form(self, request):
        """A write has either batches or records, and needs a partition only for some of them."""
        if self.chance(self.absurdity):
            return
        request.ClearField("writer_epoch")
        if self.chance(0.3):
            request.ClearField("records")
            request.ClearField("producer")
            request.batches = b"".join(self.batch() for _ in range(self.one(1, 1, 3)))
        elif request.HasField("producer"):
            request.producer.base_sequence = self.sequence(len(request.records))
        elif self.chance(0.5):
            request.ClearField("partition")
            request.ClearField("leader_epoch")

    # ---- the values

    def value(self, field):
        if self.chance(self.absurdity):
            return self.one(*ABSURD[field.type])
        if field.enum_type is not None:
            return self.one(*field.enum_type.values).number
        if field.type == FieldDescriptor.TYPE_BOOL:
            return field.containing_oneof is not None or self.chance(0.3)
        return self.plausible(field)

    def plausible(self, field):
        match field.name:
            case "topic" | "topics" | "name":
                return self.topic
            case "topic_id":
                return self.knowledge.topic_ids.get(self.topic, b"") if self.chance(0.3) else b""
            case "partitions" if not field.is_repeated:
                return self.one(0, 0, 1, 2, 3, 6)
            case "partition" | "partitions":
                return self.partition
            case "replication_factor":
                return self.one(0, 0, 0, 1, 2, 3)
            case "broker_id" | "replicas":
                return self.one(1, 2, 3, 4)
            case "keys" | "reset_configs":
                return self.one(*CONFIGS)
            case "offset" | "before_offset" | "start_offset" | "end_offset":
                start, end = self.numbers.get("log_start_offset", 0), self.numbers.get("high_watermark", 0)
                return self.near(self.one(start, end, self.random.randint(min(start, end), end)))
            case "leader_epoch":
                return self.near(self.numbers.get(field.name, 0))
            case "timestamp_ms":
                return self.timestamp()
            case "key":
                key = self.one("a", "b", "c", str(self.random.randrange(1000)))
                return key if field.type == FieldDescriptor.TYPE_STRING else key.encode()
            case "value":
                return self.content()
            case "producer_id":
                return self.producer
            case "max_bytes" | "min_bytes" | "bytes_max":
                return self.one(0, 0, 1, 100, 5000, 100_000)
            case "nanos":
                return self.one(1, 10**6, 2 * 10**7, 10**8)
            case "page_size" | "shift" | "number":
                return self.one(0, 0, 1, 2, self.random.randrange(100))
            case "page_token":
                return self.knowledge.page_token if self.chance(0.3) else ""
            case "request_id" | "metadata" | "client_id" | "rack":
                return self.one("", "", "", f"text-{self.random.randrange(30)}")
            case "group" | "groups":
                return self.group
            case "member_id":
                is_optional = field.containing_type.name != "HeartbeatRequest"
                return "" if is_optional and self.chance(0.3) else self.member
            case "instance_id":
                return f"of-{self.member}" if self.chance(0.5 if self.group == GROUPS[-1] else 0.01) else ""
            case "member_epoch":
                epoch = self.membership.member_epoch if self.membership else 0
                return self.one(0, 0, -1, -1, -2) if epoch < 0 or self.chance(0.3) else self.near(epoch)
        return field.default_value

    def configs(self):
        names = self.random.sample(list(CONFIGS), self.one(0, 1, 2, 5))
        absurd = ABSURD[FieldDescriptor.TYPE_STRING]
        return {name: self.one(*(absurd if self.chance(self.absurdity) else CONFIGS[name])) for name in names}

    def timestamp(self):
        if self.chance(self.absurdity):
            return self.one(*ABSURD[FieldDescriptor.TYPE_INT64])
        return now_ms() - self.one(0, 0, 0, -1000, self.random.randrange(10_000), 10**9)

    def content(self):
        return self.random.randbytes(self.one(0, 8, 8, 8, 100, 100, 900, 20_000 if self.chance(0.2) else 8))

    def sequence(self, count):
        """Mostly the producer's next one. Nobody knows yet whether its predecessors have been written."""
        place = (self.producer, self.topic, self.partition)
        first = self.knowledge.sequences.get(place, 0) if self.chance(0.8) else 0
        self.knowledge.sequences[place] = first + count
        return self.near(first)

    def batch(self):
        first = now_ms()
        records = [
            kafka.Record(self.one(None, self.content()[:900]), self.one(b"a", b"b", b"c"), timestamp_ms=max(self.timestamp(), -1))
            for _ in range(self.one(1, 2, 10))
        ]
        codec, pack = self.one((0, b"".join), bombs.CODECS["gzip"], bombs.CODECS["zstd"])
        producer = (self.producer, self.one(0, 0, 0, 1), self.sequence(len(records))) if self.chance(0.3) else (-1, -1, -1)
        return kafka.encode(records, first, codec, lambda body: pack([body]), producer)
