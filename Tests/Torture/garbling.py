"""A cluster in which every call passes a proxy that can change its messages, as a faulty peer would."""

import collections
import importlib
import logging
import random
from concurrent import futures

import grpc
from google.protobuf import descriptor_pool
from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message_factory import GetMessageClass

from Harness import stubs
from Torture.guessing import ABSURD, is_map
from Torture.machines import CHANNEL_OPTIONS, MACHINES, Machines
from Torture.proxies import BEHIND, HOST

CLIENT = "admin"
INTERNAL = sorted((stubs.ROOT / "Protos/newswire/internal/v1").glob("*.proto"))
stubs.generate(INTERNAL, [stubs.ROOT / "Protos"])
for proto in INTERNAL:
    importlib.import_module(f"newswire.internal.v1.{proto.stem}_pb2")
# It would report each call that its caller has given up.
logging.getLogger("grpc._channel").disabled = True


def places(message):
    """Every field of a message and of those within it, whether it is set or not."""
    for field in message.DESCRIPTOR.fields:
        if is_map(field):
            continue
        yield message, field
        if field.message_type is not None and (field.is_repeated or message.HasField(field.name)):
            value = getattr(message, field.name)
            for inner in [*value[:2], *value[2:][-1:]] if field.is_repeated else [value]:
                yield from places(inner)


def changed(value, field, chance):
    """An absurd value, or one that is nearly right."""
    if field.type in (FieldDescriptor.TYPE_INT32, FieldDescriptor.TYPE_INT64) and abs(value) < 2**30 and chance.random() < 0.4:
        return value + chance.choice([-100, -2, -1, 1, 2, 100])
    if field.type == FieldDescriptor.TYPE_BYTES and value and chance.random() < 0.7:
        at = chance.randrange(min(len(value), chance.choice([17, 64, len(value)])))
        return chance.choice([value[:at], value * 2, value[:at] + bytes([value[at] ^ 1 << chance.randrange(8)]) + value[at + 1 :]])
    if field.type == FieldDescriptor.TYPE_DOUBLE:
        return chance.choice([float("nan"), float("inf"), -1e300, 1e300])
    return chance.choice(ABSURD.get(field.type, [0]))


def garble(message, chance):
    """Changes one field, and returns its name."""
    owner, field = chance.choice(list(places(message)))
    value = getattr(owner, field.name)
    if field.is_repeated:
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


class Garbler(grpc.GenericRpcHandler):
    """The proxy of one machine. It has everybody's keys, and passes calls on under their caller's name."""

    def __init__(self, cluster, machine):
        self.cluster, self.machine = cluster, machine
        authority = cluster.pem("node-ca")
        self.channels = {}
        for name in (*MACHINES, CLIENT):
            credentials = grpc.ssl_channel_credentials(authority, cluster.pem(f"{name}-key"), cluster.pem(name))
            channel = grpc.secure_channel(cluster.address_behind(machine), credentials, CHANNEL_OPTIONS)
            self.channels[cluster.pem(name).strip()] = name, channel
        self.server = grpc.server(futures.ThreadPoolExecutor(500), [self], options=[("grpc.http2.max_ping_strikes", 0)])
        identity = [(cluster.pem(f"{machine}-key"), cluster.pem(machine))]
        credentials = grpc.ssl_server_credentials(identity, authority + cluster.pem("client-ca"), True)
        self.server.add_secure_port(cluster.address(machine), credentials)
        self.server.start()

    def stop(self):
        self.server.stop(0)
        for _, channel in self.channels.values():
            channel.close()

    def service(self, details):
        return grpc.stream_stream_rpc_method_handler(lambda requests, context: self.relay(details.method, requests, context))

    def relay(self, path, requests, context):
        caller, channel = self.channels[context.auth_context()["x509_pem_cert"][0].strip()]
        method = descriptor_pool.Default().FindMethodByName(path[1:].replace("/", "."))
        metadata = [(key, value) for key, value in context.invocation_metadata() if key != "user-agent"]
        call = channel.stream_stream(path)(
            self.cluster.passed_on(requests, method.input_type, caller, self.machine),
            timeout=min(context.time_remaining(), 3600), metadata=metadata,
        )  # fmt: skip
        context.add_callback(call.cancel)
        try:
            context.send_initial_metadata(call.initial_metadata() or ())
            yield from self.cluster.passed_on(call, method.output_type, self.machine, caller)
        except grpc.RpcError:
            pass
        context.set_trailing_metadata(call.trailing_metadata() or ())
        context.set_code(call.code())
        context.set_details(call.details() or "")


class Loopback:
    """A network without cables to cut."""

    can_cut = True

    def __init__(self, cluster):
        self.port_behind = lambda machine: cluster.port_of(machine) + BEHIND

    def address(self, machine):
        return HOST

    def prefix_of(self, machine):
        return []

    def start(self):
        pass

    def stop(self):
        pass


class GarbledMachines(Machines):
    """`changes.log` in its folder lists the changed messages."""

    def __init__(self, folder, seed, **rest):
        super().__init__(folder, **rest)
        self.network, self.why_proxies = Loopback(self), "messages are changed"
        self.chance, self.garblers = random.Random(seed), []
        # Whether messages from a sender to a receiver are changed.
        self.is_garbled = lambda sender, receiver: False
        self.choose_shares()
        self.changes = collections.Counter()
        self.log_of_changes = open(self.folder_of_all / "changes.log", "w", buffering=1)

    def choose_shares(self):
        """Draws anew how many messages of each type are changed. Some must stay right, or others would never be sent."""
        self.shares = collections.defaultdict(lambda: self.chance.choice([0, 0.02, 0.1, 0.4]))

    def pem(self, name):
        return (self.tls / f"{name}.pem").read_bytes()

    def make_certificates(self):
        super().make_certificates()
        self.garblers = [Garbler(self, machine) for machine in MACHINES]

    def __exit__(self, *error):
        super().__exit__(*error)
        for garbler in self.garblers:
            garbler.stop()
        self.log_of_changes.close()

    def passed_on(self, messages, kind, sender, receiver):
        for data in messages:
            if not (kind.fields and self.is_garbled(sender, receiver) and self.chance.random() < self.shares[kind]):
                yield data
                continue
            message = GetMessageClass(kind).FromString(data)
            fields = [garble(message, self.chance) for _ in range(self.chance.choice([1, 1, 1, 2, 5]))]
            self.changes.update(fields)
            self.log_of_changes.write(f"{sender} to {receiver}: {fields}: {repr(message)[:1500]!r}\n")
            yield from [message.SerializeToString()] * self.chance.choice([0, 2, *[1] * 18])
