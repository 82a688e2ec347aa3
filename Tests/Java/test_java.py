"""A client that is generated for Java. Its TLS and HTTP/2 share no code with ours, and it interleaves its calls' frames."""

from collections import Counter
from pathlib import Path

import pytest

from Harness.cluster import ROOT, Cluster, peak_bytes, status_bytes
from Harness.tools import run

JARS = [
    *(f"grpc-{name}" for name in "api context core netty protobuf protobuf-lite stub".split()),
    *(f"netty-{name}" for name in "buffer codec codec-http codec-http2 codec-socks common".split()),
    *(f"netty-{name}" for name in "handler handler-proxy resolver transport".split()),
    *"geronimo-annotation-1.3-spec guava perfmark-api proto-google-common-protos protobuf".split(),
]


@pytest.fixture(scope="module")
def class_path(tmp_path_factory):
    """The libraries, the client, and what is generated from all of Protos/, compiled."""
    folder = tmp_path_factory.mktemp("java")
    protos = (ROOT / "Protos/newswire/v1").glob("*.proto")
    outputs = [f"--java_out={folder}", f"--grpc_out={folder}", "--plugin=protoc-gen-grpc=/usr/bin/grpc_java_plugin"]
    run("protoc", f"-I{ROOT}/Protos", *outputs, *protos)
    path = ":".join([str(folder), *(f"/usr/share/java/{name}.jar" for name in JARS)])
    sources = [*folder.rglob("*.java"), *Path(__file__).parent.glob("*.java")]
    run("javac", "-cp", path, "-d", folder, *sources)
    return path


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path, "--brokers", "1", "--no-restart") as running:
        yield running


@pytest.fixture
def client(cluster, class_path):
    """Runs Client.java, and returns the lines that it prints."""
    command = ["java", "-Xmx3g", "-cp", class_path, "Client", f"localhost:{cluster.port('broker')}"]
    return lambda *words: run(*command, *words, seconds=180, environment=cluster.settings).splitlines()


def test_records_and_refusals_come_through(cluster, client):
    assert client("news", "round-trip") == ["NOT_FOUND type.googleapis.com/google.rpc.ErrorInfo"]
    cluster.create_topic("news")
    assert client("news", "round-trip") == ["0 plain", "1 compressed"]


@pytest.mark.parametrize(("connections", "calls", "size"), [(150, 4, 1_000_000), (300, 16, 100_000)])
def test_a_burst_of_several_times_the_brokers_memory_is_written(cluster, client, connections, calls, size):
    cluster.create_topic("news", 6)
    assert Counter(client("news", "burst", connections, calls, size)) == {"1 written": connections * calls}
    pid = cluster.pid("broker-1")
    # It usually takes 140 to 190 MB, and over 240 if nearly complete requests wait for their connection's next turn.
    assert peak_bytes(pid) - status_bytes(pid, "RssFile") < 225e6
