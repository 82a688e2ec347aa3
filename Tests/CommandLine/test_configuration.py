"""Checks that services find mistakes in their configuration before they start."""

import subprocess

import pytest

from Harness.cluster import programs

FILE = """
cluster:
  name: {name}
node:
  id: 1
listeners:
  - name: main
    bind: 127.0.0.1:9000
  - name: {listener}
    bind: 127.0.0.1:9001
tls:
  certificate: node.pem
  key: node-key.pem
  node-authority: node-ca.pem
  client-authority: client-ca.pem
"""
COORDINATORS = "coordinators:\n  - localhost:9190\n"
SOUND = {"name": "test", "listener": "outside"}


@pytest.mark.parametrize(
    "service, values, more, complaint",
    [
        ("coordinator", {}, "", None),
        ("coordinator", {"name": "a/b"}, "", ":3: cluster.name: the cluster's name contains"),
        ("coordinator", {"listener": "main"}, "", 'listeners: two listeners are named "main"'),
        ("coordinator", {}, "brokers:\n  heartbeat: 4s\n", ":17: brokers.heartbeat: 4.0 seconds is more than half"),
        ("coordinator", {}, "metrics:\n  address: one:9290\n", 'metrics.address: cannot listen on "one"'),
        ("coordinator", {"listener": "outside\n    advertised: one:0"}, "", '"outside" advertises one:0, which nobody'),
        ("coordinator", {"listener": "outside\n    advertised: '[::]:1'"}, "", '"outside" advertises [::]:1, which nobody'),
        ("broker", {}, COORDINATORS, None),
        ("broker", {}, COORDINATORS + f"rack: {'r' * 256}\n", "rack: the name has 256 bytes"),
        ("broker", {}, COORDINATORS + "data:\n  folders: [/a, /a]\n", "data.folders: a folder is named twice"),
        ("broker", {}, COORDINATORS + "data:\n  folders: []\n", "data.folders: is empty"),
        ("group-coordinator", {}, COORDINATORS, None),
        ("group-coordinator", {}, COORDINATORS + "groups:\n  heartbeat: 40s\n", "groups.heartbeat: 40.0 seconds"),
    ],
)
def test_values_that_exclude_each_other_are_found(tmp_path, service, values, more, complaint):
    path = tmp_path / "service.yaml"
    path.write_text(FILE.format(**{**SOUND, **values}) + more)
    command = [programs() / f"newswire-{service}", "--check-config", "--config", path]
    done = subprocess.run(command, capture_output=True, text=True, timeout=20)
    assert done.returncode == (1 if complaint else 0), done.stderr
    assert (complaint or "") in done.stderr
