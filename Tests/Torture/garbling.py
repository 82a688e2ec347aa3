"""A cluster whose messages are changed on their way, as if a faulty peer had sent them."""

import collections
import random
import re

import grpc
from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message_factory import GetMessageClass
from google.rpc import error_details_pb2, status_pb2

from Harness import stubs
from Torture.guessing import ABSURD
from Torture.relays import Broken, RelayedMachines

REASONS = re.findall(r'case \S+ = "([A-Z_]+)"', (stubs.ROOT / "Sources/Core/Model/ErrorCatalogue.swift").read_text())
NUMBERS = (FieldDescriptor.TYPE_INT32, FieldDescriptor.TYPE_INT64)
# What programs read from the metadata of errors.
ERROR_NUMBERS = [
    "end_offset", "first_offset", "leader_epoch", "leader_id", "log_end_offset", "log_start_offset", "max_message_bytes",
    "min_in_sync_replicas", "offset", "replica_id",
]  # fmt: skip


def any_error(chance):
    numbers = chance.choice([[0, 1, 2, 3, 100, 2000], *(ABSURD[kind] for kind in NUMBERS)])
    return stubs.types.ErrorDetail(
        code=chance.randint(1, 16), reason=chance.choice(REASONS), message="made up", retriable=chance.random() < 0.7,
        metadata={name: str(chance.choice(numbers)) for name in ERROR_NUMBERS if chance.random() < 0.7},
    )  # fmt: skip


def any_refusal(chance):
    error = any_error(chance)
    status = status_pb2.Status(code=error.code, message=error.message)
    status.details.add().Pack(error_details_pb2.ErrorInfo(reason=error.reason, domain="newswire", metadata=error.metadata))
    code = next(code for code in grpc.StatusCode if code.value[0] == error.code)
    return Broken(code, error.message, [("grpc-status-details-bin", status.SerializeToString())])


def places(message):
    """Every field of a message and of those within it, whether it is set or not."""
    for field in message.DESCRIPTOR.fields:
        if stubs.is_map(field):
            continue
        yield message, field
        if field.message_type is not None and (field.is_repeated or message.HasField(field.name)):
            value = getattr(message, field.name)
            for inner in [*value[:2], *value[2:][-1:]] if field.is_repeated else [value]:
                yield from places(inner)


def changed(value, field, chance):
    """An absurd value, or one that is nearly right."""
    if field.type in NUMBERS and abs(value) < 2**30 and chance.random() < 0.4:
        return value + chance.choice([-100, -2, -1, 1, 2, 100])
    if field.type == FieldDescriptor.TYPE_BYTES and value and chance.random() < 0.7:
        at = chance.randrange(min(len(value), chance.choice([17, 64, len(value)])))
        flipped = bytes([value[at] ^ 1 << chance.randrange(8)])
        return chance.choice([value[:at], value * 2, value[:at] + flipped + value[at + 1 :]])
    if field.type == FieldDescriptor.TYPE_DOUBLE:
        return chance.choice([float("nan"), float("inf"), -1e300, 1e300])
    return chance.choice(ABSURD.get(field.type, [0]))


def garble(message, chance):
    """Changes one field, and returns its name."""
    fields = list(places(message))
    errors = [(owner, field) for owner, field in fields if field.name == "error"]
    owner, field = chance.choice(errors if errors and chance.random() < 0.2 else fields)
    value = getattr(owner, field.name)
    if field.name == "error":
        value.CopyFrom(any_error(chance))
    elif field.is_repeated:
        items = list(value) or [type(value.add())() if field.message_type else ABSURD[field.type][0]]
        at = chance.randrange(len(items))
        if field.message_type is None and chance.random() < 0.5:
            items[at] = changed(items[at], field, chance)
        else:
            items = chance.choice([[], items[:at] + items[at + 1 :], items + [items[at]], items[::-1]])
        owner.ClearField(field.name)
        getattr(owner, field.name).extend(items)
    elif field.message_type is not None:
        owner.ClearField(field.name) if owner.HasField(field.name) else value.SetInParent()
    elif chance.random() < 0.1:
        owner.ClearField(field.name)
    else:
        setattr(owner, field.name, changed(value, field, chance))
    return field.full_name


class GarbledMachines(RelayedMachines):
    """`changes.log` in its folder lists the changed messages."""

    def __init__(self, folder, seed, **rest):
        super().__init__(folder, **rest)
        self.chance = random.Random(seed)
        # Whether messages from a sender to a receiver are changed.
        self.is_garbled = lambda sender, receiver: False
        self.choose_shares()
        self.changes = collections.Counter()
        self.log_of_changes = open(self.folder_of_all / "changes.log", "w", buffering=1)

    def choose_shares(self):
        """Draws anew how many messages of each type are changed. Some must stay right, or others would never be sent."""
        self.shares = collections.defaultdict(lambda: self.chance.choice([0, 0.02, 0.1, 0.4]))

    def __exit__(self, *error):
        super().__exit__(*error)
        self.log_of_changes.close()

    def passed_on(self, messages, kind, sender, receiver):
        for data in messages:
            if not (kind.fields and self.is_garbled(sender, receiver) and self.chance.random() < self.shares[kind]):
                yield data
                continue
            if kind.name.endswith("Response") and self.chance.random() < 0.15:
                raise any_refusal(self.chance)
            message = GetMessageClass(kind).FromString(data)
            fields = [garble(message, self.chance) for _ in range(self.chance.choice([1, 1, 1, 2, 5]))]
            self.changes.update(fields)
            self.log_of_changes.write(f"{sender} to {receiver}: {fields}: {repr(message)[:1500]!r}\n")
            yield from [message.SerializeToString()] * self.chance.choice([0, 2, *[1] * 18])
