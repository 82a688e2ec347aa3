"""Checks that error messages tell the user what happened and what to do next."""

import json
import os
import socket
import subprocess
import threading
import time

import pytest

from Harness.certificates import authority


def complains(result, status, *words):
    assert result[0] == status, result
    for word in words:
        assert word in result[2], result[2]


def test_a_topic_that_is_not_there(newswire, topic):
    for command in (["consume", "--until-end"], ["produce"], ["topics", "describe"], ["topics", "delete"]):
        result = newswire(*command, "nothing-like-it", stdin="a\n")
        complains(result, 1, "there is no topic", "UNKNOWN_TOPIC", "newswire topics list")
        assert result[1] == ""


def test_a_topic_that_is_misspelt(newswire, topic):
    for command in (["consume", "--until-end"], ["produce"], ["topics", "describe"]):
        complains(newswire(*command, topic + "x", stdin="a\n"), 1, "UNKNOWN_TOPIC", f"Did you mean {topic}?")


def test_a_group_that_is_not_there(newswire):
    complains(newswire("groups", "describe", "nobody"), 1, "there is no group nobody", "newswire groups list")


def test_offsets_for_nobody_and_beyond_the_end(newswire, topic):
    complains(newswire("groups", "reset-offsets", "nobody", "--to", "earliest"), 1, "there is no group nobody")
    result = newswire("groups", "reset-offsets", "of-" + topic, "--topic", topic, "--to", 5)
    complains(result, 0, f"There is no offset 5 in {topic}-0", "nearest end")
    # Without a topic, all partitions for which the group has offsets are reset.
    status, output, _ = newswire("groups", "reset-offsets", "of-" + topic, "--to", "2026-01-01T00:00:00+02:00")
    assert (status, output.count(topic)) == (0, 3)


def test_a_topic_that_is_there_already(newswire, topic):
    complains(newswire("topics", "create", topic), 1, "TOPIC_ALREADY_EXISTS", "--if-not-exists")
    assert newswire("topics", "create", topic, "--if-not-exists")[0] == 0


@pytest.mark.parametrize(
    "words, complaint",
    [
        ([], "say which command"),
        (["topcs"], "did you mean topics?"),
        (["topics", "lst"], "did you mean list?"),
        (["topics", "create", "x", "--partitons", "3"], "did you mean --partitions?"),
        (["topics", "create"], "NAME is missing"),
        (["topics", "create", "a", "b"], 'unexpected word "b"'),
        (["topics", "create", "x", "--partitions", "many"], '"many" is not a whole number'),
        (["topics", "list", "--output", "xml"], "table, json"),
        (["consume", "x", "--from", "tomorrow"], "beginning, end, an offset, a time"),
        (["consume", "x", "--group", "g", "--partition", "1"], "exclude each other"),
        (["consume", "x", "--format", "json", "-k", ":"], "exclude each other"),
        (["produce", "x", "--acks", "2"], "all, 1 or 0"),
        (["produce", "x", "--header", "a"], "a name and a text"),
    ],
)
def test_a_line_that_is_not_understood(newswire, words, complaint):
    result = newswire(*words)
    complains(result, 2, complaint, "--help'.")
    assert result[1] == ""


def test_help_has_examples_and_exit_statuses_and_goes_to_standard_output(newswire):
    for command in ([], ["topics"], ["topics", "create"], ["produce"], ["consume"], ["groups", "reset-offsets"], ["dev"]):
        status, output, complaint = newswire(*command, "--help")
        assert (status, complaint) == (0, "")
        assert "EXAMPLES" in output and "EXIT STATUS" in output
        assert max(map(len, output.splitlines())) <= 110
    assert "130" in newswire("produce", "--help")[1]


def test_a_cluster_that_is_not_there(newswire):
    began = time.monotonic()
    result = newswire("topics", "list", "--bootstrap", "localhost:1")
    complains(result, 1, "localhost:1", "refused", "--bootstrap", "newswire dev")
    assert time.monotonic() - began < 10
    soon = ["--timeout", "1s"]
    nobody = ["--bootstrap", "localhost:1"]
    complains(newswire("produce", "x", *nobody, *soon, stdin="a"), 1, "refused", "--bootstrap")
    complains(newswire("consume", "x", "-g", "g", *nobody, *soon), 1, "refused", "--bootstrap")
    unknown = ["--bootstrap", "nowhere.invalid:9190"]
    complains(newswire("topics", "list", *unknown, *soon), 1, "nowhere.invalid", "--bootstrap")
    complains(newswire("topics", "list", "--bootstrap", "localhost"), 1, "host:port")
    complains(newswire("topics", "list", NEWSWIRE_BOOTSTRAP=""), 2, "--bootstrap")


def test_a_port_that_speaks_something_else(newswire):
    def answer(listener):
        while True:
            try:
                caller, _ = listener.accept()
            except OSError:
                return
            with caller:
                caller.recv(4096)
                caller.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=answer, args=(listener,), daemon=True).start()
        port = listener.getsockname()[1]
        result = newswire("topics", "list", "--timeout", "2s", "--bootstrap", f"127.0.0.1:{port}")
    complains(result, 1, "does not speak TLS", "port")


def test_certificates_that_are_of_no_use(newswire, cluster, tmp_path):
    tls = cluster.data / "tls"
    complains(newswire("topics", "list", "--timeout", "2s", "--ca", tls / "client-ca.pem"), 1, "not trusted here", "--ca")
    complains(newswire("topics", "list", "--cert", "/nowhere.pem"), 1, "/nowhere.pem", "No such file")
    complains(newswire("topics", "list", "--cert", "/dev/null"), 1, "/dev/null", "no certificate")
    complains(newswire("topics", "list", "--key", tls / "broker-1-key.pem"), 1, "does not match")
    stranger = authority("strangers").write(tmp_path, "stranger")
    result = newswire("topics", "list", "--timeout", "2s", "--cert", stranger[0], "--key", stranger[1])
    complains(result, 1, "TLS", "--cert")


def test_json_is_json_everywhere(newswire, topic):
    newswire("produce", topic, stdin="a\n")
    newswire("consume", topic, "--group", "json-" + topic, "--until-end")
    for command in (
        ["topics", "list"],
        ["topics", "describe", topic],
        ["cluster", "describe"],
        ["brokers"],
        ["partitions", "list"],
        ["partitions", "describe", topic],
        ["groups", "list"],
        ["groups", "describe", "json-" + topic],
        ["groups", "reset-offsets", "json-" + topic, "--to", "latest", "--dry-run"],
        ["topics", "create", topic, "--if-not-exists"],
        ["topics", "create", topic + "-dry", "--dry-run"],
        ["topics", "alter", topic, "--config", "retention.ms=60000"],
        ["topics", "delete", topic, "--dry-run"],
        ["groups", "delete", "json-" + topic],
    ):
        status, output, complaint = newswire(*command, "--output", "json")
        assert status == 0, (command, complaint)
        json.loads(output)


def test_a_reader_that_goes_away_is_no_failure(cluster, topic):
    program = cluster.binaries / "newswire"
    ended = subprocess.run(
        ["bash", "-o", "pipefail", "-c", f"'{program}' topics describe {topic} | true"],
        env={**os.environ, **cluster.settings},
        capture_output=True,
        timeout=20,
        check=False,
    )
    assert (ended.returncode, ended.stderr) == (0, b"")


def test_a_failure_counts_although_nobody_reads_the_output(begin, topic):
    reading, writing = os.pipe()
    os.close(reading)
    command = begin("topics", "delete", "--dry-run", topic, "nothing-like-it", stdout=writing)
    os.close(writing)
    assert command.wait(30) == 1 and b"nothing-like-it" in command.stderr.read()


def test_input_that_could_only_be_taken_by_changing_it(newswire, topic):
    misspelt = '{"value":"x","headers":[{"key":"h","vaule":"v"}]}\n'
    complains(newswire("produce", topic, "--format", "json", stdin=misspelt), 1, "no other members")
    complains(newswire("produce", topic, "-H", os.fsdecode(b"h=\xff"), stdin="a\n"), 2, "argument 4 is not UTF-8")


def test_an_option_after_the_name_counts_in_a_posix_environment_too(newswire, topic):
    assert newswire("topics", "delete", topic, "--dry-run", POSIXLY_CORRECT="1")[0] == 0
    assert newswire("topics", "describe", topic)[0] == 0


def test_an_input_that_is_closed_is_an_error(begin, topic):
    assert begin("produce", topic, preexec_fn=lambda: os.close(0)).wait(15) == 1
