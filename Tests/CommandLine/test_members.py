"""`newswire consume --group` skips nothing and repeats nothing where it need not."""

import signal
import time

from Harness.cluster import hanging


def read(newswire, topic, *more):
    status, lines, complaint = newswire("consume", topic, "--group", topic, "--until-end", *more)
    assert status == 0, complaint
    return lines


def test_a_group_that_starts_at_the_end_goes_on_there_the_next_time(newswire, topic):
    newswire("produce", topic, "--partition", 0, stdin="old\n")
    assert read(newswire, topic, "--from", "end") == ""
    newswire("produce", topic, "--partition", 1, stdin="new\n")
    assert read(newswire, topic, "--from", "end") == "new\n"


def test_a_group_that_starts_at_the_end_reads_added_partitions_whole(cluster, newswire, begin, topic):
    newswire("produce", topic, "--partition", 0, stdin="old\n")
    read(newswire, topic)
    newswire("produce", topic, "--partition", 0, stdin="first\n")
    member = begin("consume", topic, "--group", topic, "--from", "end", "-n", 2)
    assert member.stdout.readline() == b"first\n"
    with hanging(cluster.pid("group-coordinator-1")):
        newswire("topics", "alter", topic, "--partitions", 4)
        newswire("produce", topic, "--partition", 3, stdin="added\n")
    assert member.communicate(timeout=15)[0] == b"added\n"


def test_an_interrupted_member_commits_what_a_slow_pipe_takes(newswire, begin, topic):
    newswire("produce", topic, "--partition", 0, stdin=("x" * 200_000 + "\n") * 3)
    member = begin("consume", topic, "--group", topic)
    printed = member.stdout.read(1)
    member.send_signal(signal.SIGINT)
    time.sleep(1.5)
    printed += member.stdout.read()
    assert member.wait(10) == 0
    assert printed.count(b"\n") + read(newswire, topic).count("\n") == 3
