"""Commands on a machine with one processor, where a task that blocks holds up all others."""

import time
from pathlib import Path

from Harness.cluster import Cluster, until
from Harness.preloading import library
from Harness.records import read_records


def test_a_line_after_a_long_silence_is_written_while_the_input_stays_open(tmp_path, monkeypatch):
    forgetful = {"NEWSWIRE_PRODUCERS_EXPIRE_AFTER": "1s", "NEWSWIRE_RETENTION_CHECK_INTERVAL": "1s"}
    with Cluster(tmp_path, environment=forgetful) as cluster:
        cluster.create_topic("news")
        monkeypatch.setenv("LD_PRELOAD", library(Path(__file__).with_name("one_processor.c")))
        with cluster.begin("produce", "news") as producing:
            for count in (1, 2):
                producing.stdin.write(b"line\n")
                producing.stdin.flush()
                until(f"record {count}", lambda: len(read_records(cluster, "news")) == count, 20)
                if count == 1:
                    time.sleep(4)
        assert producing.returncode == 0
