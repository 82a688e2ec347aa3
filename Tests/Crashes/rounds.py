"""Repeated crashes, with a check of everything acknowledged after each."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

from Harness.cluster import until
from Harness.records import consume_again, is_written, records_of
from Harness.stubs import broker, types

ROUNDS = int(os.environ.get("NEWSWIRE_CRASHES", "20"))


def crash_again_and_again(load, chance, crash, rounds=ROUNDS):
    """Crashes at random moments under load. `crash` causes and repairs one crash, and returns its description."""
    for number in range(1, rounds + 1):
        load.wait_for_progress()
        time.sleep(chance.uniform(0, 0.2))
        what = crash()
        load.wait_for_progress()
        print(f"crash {number}: {what}: {load.verify()}")


def crash_while_writing(cluster, chance, crash, value_bytes, rounds, requests=3, pause=0):
    """Sends requests of 200 records with keys to the topic `wide`, and checks after each `crash`, which ends the broker."""
    acknowledged = set()

    def write_until_killed():
        for _ in range(1000):
            try:
                acknowledged.update(write_keys(cluster, chance, 200, value_bytes))
            except grpc.RpcError:
                return
            time.sleep(pause)

    with ThreadPoolExecutor() as pool:
        for _ in range(rounds):
            wanted = len(acknowledged) + 200 * requests
            writer = pool.submit(write_until_killed)
            until("the requests", lambda: len(acknowledged) >= wanted)
            time.sleep(chance.uniform(0, 0.05))
            crash()
            writer.result()
            assert_stored_after_restart(cluster, acknowledged)


def write_keys(cluster, chance, count, value_bytes, filling=b"\0"):
    """Sends one request with random keys to the topic `wide`. Returns them, or none if any has been refused."""
    keys = [chance.randbytes(8) for _ in range(count)]
    records = [types.Record(key=key, value=filling * value_bytes) for key in keys]
    request = broker.ProduceRequest(topic="wide", acks=broker.ACKS_ALL, records=records)
    return set(keys) if is_written(cluster.broker().Produce(request, timeout=10)) else set()


def assert_stored_after_restart(cluster, keys):
    """Starts the broker, which must have records with these keys in the topic `wide`."""
    assert keys
    cluster.revive("broker")
    cluster.wait_until_serving()
    request = broker.ConsumeRequest(partitions=[broker.ConsumePartition(topic="wide", beginning=True)], until_end=True)
    lost = keys - {record.key for record in records_of(consume_again(cluster, request))}
    assert not lost, f"{len(lost)} of {len(keys)} acknowledged records are lost"
