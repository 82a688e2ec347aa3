"""A cluster in which every call passes a relay, where a test can change, delay or withhold single messages."""

import contextlib
import importlib
import logging
import threading
import time
from concurrent import futures

import grpc
from google.protobuf import descriptor_pool

from Harness import stubs
from Harness.cluster import until
from Torture.machines import CHANNEL_OPTIONS, MACHINES, Machines
from Torture.proxies import Loopback

CLIENT = "admin"
INTERNAL = sorted((stubs.ROOT / "Protos/newswire/internal/v1").glob("*.proto"))
stubs.generate(INTERNAL, [stubs.ROOT / "Protos"])
for proto in INTERNAL:
    importlib.import_module(f"newswire.internal.v1.{proto.stem}_pb2")
# It would report each call that is given up.
logging.getLogger("grpc._channel").disabled = True


class Broken(Exception):
    """Ends a call with a status. `late` is a request that arrives all the same, and after how many seconds."""

    def __init__(self, code, details, trailers=(), late=None):
        self.code, self.details, self.trailers, self.late = code, details, trailers, late


class Relay(grpc.GenericRpcHandler):
    """Stands in front of one machine. It has everybody's keys, and passes calls on under their caller's name."""

    def __init__(self, cluster, machine):
        self.cluster, self.machine = cluster, machine
        authority = cluster.pem("node-ca")
        # The name of each caller and its channel to the machine, by its certificate.
        self.callers = {}
        for name in (*MACHINES, CLIENT):
            credentials = grpc.ssl_channel_credentials(authority, cluster.pem(f"{name}-key"), cluster.pem(name))
            channel = grpc.secure_channel(cluster.address_behind(machine), credentials, CHANNEL_OPTIONS)
            self.callers[cluster.pem(name).strip()] = name, channel
        self.server = grpc.server(futures.ThreadPoolExecutor(500), [self], options=[("grpc.http2.max_ping_strikes", 0)])
        identity = [(cluster.pem(f"{machine}-key"), cluster.pem(machine))]
        credentials = grpc.ssl_server_credentials(identity, authority + cluster.pem("client-ca"), True)
        self.server.add_secure_port(cluster.address(machine), credentials)
        self.server.start()

    def stop(self):
        self.server.stop(0)
        for _, channel in self.callers.values():
            channel.close()

    def service(self, details):
        return grpc.stream_stream_rpc_method_handler(lambda requests, context: self.relay(details.method, requests, context))

    def relay(self, path, requests, context):
        caller, channel = self.callers[context.auth_context()["x509_pem_cert"][0].strip()]
        method = descriptor_pool.Default().FindMethodByName(path[1:].replace("/", "."))
        metadata = [(key, value) for key, value in context.invocation_metadata() if key != "user-agent"]
        timeout, breaks = min(context.time_remaining(), 3600), []

        def begin(messages):
            return channel.stream_stream(path)(messages, timeout=timeout, metadata=metadata)

        def passed_on(*way):
            try:
                yield from self.cluster.passed_on(*way)
            except Broken as broken:
                breaks.append(broken)
                raise

        call = begin(passed_on(requests, method.input_type, caller, self.machine))
        context.add_callback(call.cancel)
        with contextlib.suppress(grpc.RpcError, Broken):
            context.send_initial_metadata(call.initial_metadata() or ())
            yield from passed_on(call, method.output_type, self.machine, caller)
        end = breaks[0] if breaks else Broken(call.code(), call.details(), call.trailing_metadata())
        context.set_trailing_metadata(end.trailers or ())
        context.set_code(end.code)
        context.set_details(end.details or "")
        if end.late is not None and not method.client_streaming:
            threading.Thread(target=deliver_late, args=[begin, *end.late], daemon=True).start()


def deliver_late(begin, request, seconds):
    time.sleep(seconds)
    # A channel that has been closed raises a ValueError.
    with contextlib.suppress(grpc.RpcError, ValueError):
        next(begin(iter([request])), None)


class RelayedMachines(Machines):
    """Subclasses tamper with messages in `passed_on`."""

    def __init__(self, folder, **rest):
        super().__init__(folder, **rest)
        self.relays = []

    def pem(self, name):
        return (self.tls / f"{name}.pem").read_bytes()

    def connect_machines(self):
        self.network = Loopback({machine: self.port_of(machine) for machine in MACHINES})
        self.why_proxies = "calls are relayed"
        self.make_certificates()
        self.relays = [Relay(self, machine) for machine in MACHINES]

    def __exit__(self, *error):
        super().__exit__(*error)
        for relay in self.relays:
            relay.stop()

    def wait_for_shards(self):
        """Behind a load, the relays can take half a minute for the calls with which the shards of groups are loaded."""
        list_groups = self.groups().ListGroups
        until("loaded shards", lambda: not list_groups.future(stubs.groups.ListGroupsRequest(), timeout=10).exception(), 60)

    def passed_on(self, messages, kind, sender, receiver):
        """Yields what arrives of the encoded messages of one direction of a call, or raises `Broken`."""
        raise NotImplementedError
