"""Writers on slow links keep memory short with their incomplete requests, but hold up no fast writer."""

import contextlib
import itertools
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from Harness.cluster import Cluster
from Harness.http2 import HEADERS_OF_CALL, Peer, data, frame, prefix
from Harness.records import is_written
from Harness.stubs import broker, types


def begin_request(peer, stream, size):
    assert peer.send(frame(1, 4, stream, HEADERS_OF_CALL) + data(stream, prefix(size) + bytes(100)))


def write_slowly(peer, delay, is_over):
    """Sends one large request after another, each with a gap that outlasts its turn."""
    time.sleep(delay)
    for stream in itertools.count(1, 2):
        begin_request(peer, stream, 1_000_000)
        if is_over.wait(1.5):
            return
        assert peer.send(data(stream, bytes(1_000_000 - 100)) + frame(0, 1, stream))


def test_a_fast_writer_does_not_queue_behind_slow_ones(tmp_path):
    request = broker.ProduceRequest(topic="written", records=[types.Record(value=bytes(100_000))])
    with Cluster(tmp_path, "--brokers", "1", "--no-restart") as cluster, contextlib.ExitStack() as stack:
        # On a busy disk, the syncs alone could take all the time.
        cluster.create_topic("written", flush="os")
        peers = []
        for _ in range(160):
            peers.append(stack.enter_context(Peer(cluster)))
            # At once: on a busy machine, connecting the others outlasts the time that the broker gives a handshake.
            peers[-1].begin()
        stalled, slow = peers[:10], peers[10:]
        for peer in stalled:
            begin_request(peer, 1, 4_000_000)
        threads, is_over = stack.enter_context(ThreadPoolExecutor(len(slow))), threading.Event()
        stack.callback(is_over.set)
        writers = [threads.submit(write_slowly, peer, number * 0.01, is_over) for number, peer in enumerate(slow)]
        time.sleep(2)
        # Once through the queue takes about a second.
        deadline = time.monotonic() + 60
        for _ in range(200):
            assert is_written(cluster.broker().Produce(request, timeout=deadline - time.monotonic()))
        is_over.set()
        for writer in writers:
            writer.result()
