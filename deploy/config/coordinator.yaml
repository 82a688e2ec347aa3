# Newswire coordinator: the cluster's metadata.
#
# Commented-out keys show their defaults. Unknown keys are errors, reported with their line.
# Environment variables override this file: NEWSWIRE_TLS_KEY sets tls.key.
# `newswire-coordinator --check-config --config FILE` checks a file;
# `newswire-coordinator --print-default-config` prints one with every key, its range and its variable.

cluster:
  # The cluster's name, as in the certificates: newswire://NAME/coordinator/ID.
  name: newswire

node:
  # This node's ID, unique among the coordinators, 1 or higher. It must not change while the node keeps its data.
  id: 1

# The rack or zone of this machine, shown by `newswire cluster describe`.
# rack: r1

# Where clients and other nodes connect. `bind` is the numeric address to listen on; `advertised` is the address given
# to others, which they must be able to reach. With several listeners, such as one for a private and one for a public
# network, callers are given the addresses that nodes advertise under the `name` of the listener they use. Nodes reach each other
# through the first.
listeners:
  - name: main
    bind: 0.0.0.0:9190
    # advertised: the host's name and the port

data:
  # The folder for the metadata log, which is never shortened. Its disk must keep synced data.
  folder: /var/lib/newswire/coordinator

brokers:
  # How long a broker counts as alive after its last heartbeat. A shorter lease detects dead brokers sooner, but may
  # also fence slow ones.
  # lease: 5s
  # How often brokers send heartbeats, from their next start on. Use at most a third of the lease.
  # heartbeat: 1s

balance:
  # Whether partitions are balanced automatically, a few at a time: leadership returns to the preferred brokers, and
  # replicas move to less loaded ones. If false, they move only by hand.
  # enabled: true
  # How many partitions are moved to other brokers at a time; the others wait.
  # moves: 20

topics:
  # The default number of partitions of a new topic.
  # partitions: 1

tls:
  # This node's certificate, PEM, created by `newswire certs issue`. Reloaded on SIGHUP (systemctl reload).
  certificate: /etc/newswire/tls/coordinator.pem
  # The certificate's private key, PEM, readable only by this service.
  key: /etc/newswire/tls/coordinator-key.pem
  # The certificate of the authority that signs nodes' certificates, PEM. Only its certificates are accepted from nodes.
  node-authority: /etc/newswire/tls/node-ca.pem
  # The certificate of the authority that signs clients' certificates, PEM. Use a different authority than for nodes.
  client-authority: /etc/newswire/tls/client-ca.pem

metrics:
  # The address of /metrics (Prometheus) and /healthz, in plain HTTP without authentication. Keep it on loopback or
  # behind a proxy.
  # address: 127.0.0.1:9290

log:
  # The lowest level that is logged: debug, info, warning or error.
  # level: info

# The number of event loops, each with its own thread. 0: one for every two cores.
# loops: 0

limits:
  # The maximum number of connections per listener; further ones are closed immediately.
  # connections: 10000
  # The maximum size of all received requests in memory. Beyond it, large ones are refused for a while.
  # Decoded ones for administration and groups may take twice as much again, and so may those of watches,
  # and writes that wait for a leader. If not set, 16MiB for each event loop, and at least 128MiB.
  # received-bytes: 128MiB

shutdown:
  # How long running calls may take to finish when the node stops, before they are aborted.
  # grace: 10s
