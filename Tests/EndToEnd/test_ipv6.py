"""A cluster whose nodes listen only on IPv6, configured by hand."""

import json
import socket
import subprocess

import grpc
import pytest

from Harness import stubs
from Harness.cluster import Cluster, until

CONFIGURATION = """
cluster: {{name: six}}
node: {{id: {number}}}
listeners: [{{name: main, bind: "[::1]:{port}"}}]
tls: {{certificate: {node}.pem, key: {node}-key.pem, node-authority: node-ca.pem, client-authority: client-ca.pem}}
metrics: {{address: "[::1]:{metrics}"}}
"""


class OnIPv6(Cluster):
    """A coordinator, which the others know as `localhost`, and two brokers."""

    def __enter__(self):
        self.nodes = []
        self.settings = {
            "NEWSWIRE_BOOTSTRAP": f"[::1]:{self.port('coordinator')}",
            "NEWSWIRE_CA": str(self.data / "node-ca.pem"),
            "NEWSWIRE_CERT": str(self.data / "alice.pem"),
            "NEWSWIRE_KEY": str(self.data / "alice-key.pem"),
        }
        self.certs("init", "--cluster", "six")
        self.certs("issue", "client", "alice")
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.kill()
            node.wait()

    def certs(self, *arguments):
        self.run("certs", *arguments, "--dir", str(self.data)).check_returncode()

    def start_node(self, role, number, more):
        node, port = f"{role}-{number}", self.port(role, number)
        self.certs("issue", role, str(number), "--host", "::1", "--host", "localhost")
        (self.data / node).mkdir()
        file = self.data / f"{node}.yaml"
        file.write_text(CONFIGURATION.format(node=node, number=number, port=port, metrics=port + 100) + more)
        self.nodes.append(subprocess.Popen([self.binaries / f"newswire-{role}", "--config", file], cwd=self.data))


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6")
    with OnIPv6(tmp_path_factory.mktemp("six")) as six:
        six.start_node("coordinator", 1, f"data: {{folder: {six.data}/coordinator-1}}")
        for number in (1, 2):
            coordinators = json.dumps([f"localhost:{six.port('coordinator')}"])
            six.start_node("broker", number, f"coordinators: {coordinators}\ndata: {{folders: [{six.data}/broker-{number}]}}")
        creation = ("topics", "create", "news", "--partitions", "2", "--replication-factor", "2")
        until("a topic on both brokers", lambda: six.run(*creation).returncode == 0)
        yield six


def test_records_are_replicated_and_read(cluster):
    cluster.run("produce", "news", stdin=b"1\n2\n3\n").check_returncode()
    assert sorted(cluster.run("consume", "news", "--from", "beginning", "--until-end").stdout.split()) == [b"1", b"2", b"3"]


def test_a_refusal_names_an_address_that_a_client_can_use(cluster):
    def fetch(address, partition):
        with grpc.secure_channel(address, cluster.credentials(), [("grpc.enable_http_proxy", 0)]) as channel:
            request = stubs.broker.FetchRequest(partitions=[{"topic": "news", "partition": partition}])
            answer = stubs.broker_grpc.BrokerStub(channel).Fetch(request, metadata=[("newswire-forward", "never")], timeout=10)
        return answer.partitions[0].error

    first = f"[::1]:{cluster.port('broker', 1)}"
    leaders = until("a refusal", lambda: {n: at for n in range(2) if (at := fetch(first, n).metadata.get("leader_address"))})
    for partition, address in leaders.items():
        assert address == f"[::1]:{cluster.port('broker', 2)}"
        until("the leader's answer", lambda: not fetch(address, partition).reason)
