"""Requests that are never finished take bounded memory, and do not keep the nodes from talking to each other."""

import contextlib

import pytest

from Harness.bombs import MIB
from Harness.cluster import Cluster, peak_bytes, resident_bytes
from Harness.http2 import HEADERS_OF_CALL, Peer, data, frame, prefix
from Harness.records import is_written, record
from Harness.stubs import broker

SMALL_BUDGET = {"NEWSWIRE_LIMITS_RECEIVED_BYTES": "16MiB"}


def test_a_size_that_is_only_announced_holds_no_memory_of_earlier_requests(tmp_path):
    size = 4 * MIB - 16384
    with Cluster(tmp_path) as cluster, Peer(cluster) as peer:
        peer.begin()
        for stream in range(1, 400, 4):
            whole = frame(1, 4, stream, HEADERS_OF_CALL) + data(stream, prefix(size) + bytes(size)) + frame(0, 1, stream)
            assert peer.send(whole + frame(1, 4, stream + 2, HEADERS_OF_CALL) + data(stream + 2, prefix(size)))
        peer.await_pong()
        # All sizes together are 400 MiB.
        assert peak_bytes(cluster.pid("broker-1")) < 280 * MIB


def test_a_proxy_that_must_pass_on_a_waiting_request_first_is_not_kept_waiting(tmp_path):
    streams = range(1, 80, 2)
    with Cluster(tmp_path) as cluster, Peer(cluster) as peer:
        peer.begin()
        assert peer.send(b"".join(frame(1, 4, n, HEADERS_OF_CALL) + data(n, prefix(MIB) + bytes(4091)) for n in streams))
        peer.await_pong()
        # The crowd has made the broker narrow its windows. Only the first request gets a wide one.
        assert peer.send(frame(4, 1))
        *_, (_, _, _, ping) = peer.frames_until(lambda found: found[0] == 6)
        assert peer.send(frame(6, 1, payload=ping))
        peer.frames_until(lambda found: found[0] == 8 and found[2] == streams[-1])


@pytest.mark.parametrize("as_trailers", [False, True])
def test_large_headers_take_bounded_memory(tmp_path, as_trailers):
    # A field of 3,500 bytes enters HPACK's table, and a byte repeats it.
    field, repeated = b"\x40\x01x\x7f\xad\x1a" + b"v" * 3500, b"\xbe"
    unindexed = b"\x83\x87\x04\x1c/grpc.health.v1.Health/Watch\x01\x01a\x0f\x10\x10application/grpc"

    def call(stream, fields):
        if not as_trailers:
            return frame(1, 4, stream, unindexed + fields)
        return frame(1, 4, stream, unindexed) + data(stream, prefix(0)) + frame(1, 5, stream, fields)

    calls = b"".join(call(n, field if n == 1 else repeated * 4) for n in range(1, 1900, 2))
    with Cluster(tmp_path, environment=SMALL_BUDGET) as cluster, contextlib.ExitStack() as stack:
        cluster.create_topic("t")
        before = resident_bytes(cluster.pid("broker-1"))
        for _ in range(10):
            peer = stack.enter_context(Peer(cluster))
            peer.begin()
            assert peer.send(calls)
            peer.await_pong()
        # All headers together have 130 MB.
        assert resident_bytes(cluster.pid("broker-1")) - before < 70 * MIB
        assert is_written(cluster.broker().Produce(broker.ProduceRequest(topic="t", records=[record(b"v")]), timeout=20))


def test_a_broker_follows_the_metadata_while_a_client_has_used_up_its_budget(tmp_path):
    with Cluster(tmp_path, environment=SMALL_BUDGET) as cluster, Peer(cluster) as peer:
        peer.begin()
        sizes = [2 * MIB] * 8 + [MIB >> shift for shift in range(9) for _ in range(2)]
        for stream, size in zip(range(1, 1000, 2), sizes):
            assert peer.send(frame(1, 4, stream, HEADERS_OF_CALL) + data(stream, prefix(size) + bytes(size - 1)))
        peer.await_pong()
        cluster.create_topic("wide", 500)
        request = broker.ProduceRequest(topic="wide", partition=499, records=[record(b"v")])
        assert is_written(cluster.broker().Produce(request, timeout=20))
