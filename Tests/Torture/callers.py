"""Threads that make random calls of every public kind, to every node."""

import os
import random
import time
from concurrent import futures

import grpc
from google.protobuf.message_factory import GetMessageClass

from Harness.stubs import broker, coordinator, groups, metadata
from Torture.guessing import Guess, Knowledge
from Torture.machines import MACHINES

SECONDS = float(os.environ.get("NEWSWIRE_REQUESTS_SECONDS", 15))
THREADS = 24
SERVICES = {"coordinator": coordinator, "broker": broker, "group-coordinator": groups, "": metadata}
# Each method, with the nodes that serve it.
METHODS = {
    method: [machine for machine in MACHINES if machine.startswith(role)]
    for role, module in SERVICES.items()
    for service in module.DESCRIPTOR.services_by_name.values()
    for method in service.methods
}
# Calls that destroy are rare, so that the others find something to work on. The rest have a weight of 10.
WEIGHTS = {
    "Produce": 100, "ProduceStream": 30, "Fetch": 50, "Consume": 30, "Heartbeat": 40, "CommitOffsets": 20,
    "AlterTopics": 4, "DeleteRecords": 2, "ReassignPartitions": 2, "AllocateProducer": 0.5, "DrainBroker": 0.3,
    "DeleteTopics": 0.2,
}  # fmt: skip
# Retention and compaction happen within a test.
UPKEEP = {"NEWSWIRE_RETENTION_CHECK_INTERVAL": "1s", "NEWSWIRE_COMPACTION_CHECK_INTERVAL": "1s"}


def begin(channel, method, requests, timeout):
    """Starts a call, and returns its encoded answers."""
    path = f"/{method.containing_service.full_name}/{method.name}"
    if not method.client_streaming:
        return channel.unary_stream(path)(requests[0].SerializeToString(), timeout=timeout)
    for number, request in enumerate(requests):
        request.correlation_id = number
    return channel.stream_stream(path)(iter([request.SerializeToString() for request in requests]), timeout=timeout)


class Callers:
    """Accepts any outcome. A subclass checks them in `answered` and `failed`."""

    def __init__(self, cluster, patience_seconds):
        self.channels = {machine: cluster.channel(machine) for machine in MACHINES}
        self.patience_seconds = patience_seconds
        self.knowledge = Knowledge()

    def call_until(self, is_over, seed):
        chance, weights = random.Random(seed), [WEIGHTS.get(method.name, 10) for method in METHODS]
        while not is_over():
            method = chance.choices(list(METHODS), weights)[0]
            count = chance.choice([1, 3, 10]) if method.client_streaming else 1
            requests = [Guess(chance, self.knowledge).fill(GetMessageClass(method.input_type)()) for _ in range(count)]
            try:
                self.call(method, requests, chance)
            except AssertionError as error:
                raise AssertionError(f"{method.name} of {str(requests)[:4000]}") from error

    def call(self, method, requests, chance):
        is_endless = method.name == "WatchTopics" or method.name == "Consume" and not requests[0].until_end
        # Some calls are given up, at whatever stage they have reached.
        is_patient = not is_endless and chance.random() < 0.9
        timeout = self.patience_seconds if is_patient else chance.uniform(0, 0.02)
        try:
            for data in begin(self.channels[chance.choice(METHODS[method])], method, requests, timeout):
                answer = GetMessageClass(method.output_type).FromString(data)
                self.knowledge.learn(answer, {"group": getattr(requests[0], "group", "")})
                self.answered(method, requests, answer)
        except grpc.RpcError as error:
            self.failed(method, error, is_patient)
            if error.code() == grpc.StatusCode.UNAVAILABLE:
                time.sleep(0.01)

    def answered(self, method, requests, answer):
        pass

    def failed(self, method, error, is_patient):
        pass


def run_threads(work, count, chance, meanwhile, every_seconds):
    """Runs `work(is_over, seed)` on several threads for `SECONDS`, and `meanwhile` now and then. Ends at the first error."""
    end = time.monotonic() + SECONDS
    with futures.ThreadPoolExecutor(count) as pool:
        threads = [pool.submit(work, lambda: time.monotonic() > end, chance.random()) for _ in range(count)]
        try:
            while not futures.wait(threads, every_seconds, futures.FIRST_EXCEPTION).done:
                meanwhile()
        finally:
            end = 0
    for thread in threads:
        thread.result()
