"""Calls by `nghttp`, which is faster than Python, and interleaves the frames of its requests."""

import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from Harness.stubs import broker

FRAME = struct.Struct(">BI")


def output_of(command):
    return subprocess.run(command, capture_output=True, check=True, timeout=300).stdout


def call(cluster, number, method, requests, times=1, connections=1):
    """Calls a broker, `times` at once on each connection. Returns the seconds that it took, and the responses."""
    body = cluster.data / "requests"
    body.write_bytes(b"".join(FRAME.pack(0, each.ByteSize()) + each.SerializeToString() for each in requests))
    command = [
        "nghttp", "--cert", cluster.settings["NEWSWIRE_CERT"], "--key", cluster.settings["NEWSWIRE_KEY"], "-w24", "-W24",
        "-H", "content-type:application/grpc", "-d", body, "-m", str(times),
        f"https://localhost:{cluster.port('broker', number)}/newswire.v1.Broker/{method}",
    ]  # fmt: skip
    began = time.monotonic()
    with ThreadPoolExecutor(connections) as threads:
        output = b"".join(threads.map(output_of, [command] * connections))
    seconds = time.monotonic() - began
    kind = getattr(broker, method.removesuffix("Stream") + "Response")
    responses, position = [], 0
    while position < len(output):
        start = position + FRAME.size
        position = start + FRAME.unpack_from(output, position)[1]
        responses.append(kind.FromString(output[start:position]))
    return seconds, responses
