# Newswire group coordinator: consumer groups and their offsets.
#
# Commented-out keys show their defaults. Unknown keys are errors, reported with their line.
# Environment variables override this file: NEWSWIRE_TLS_KEY sets tls.key.
# `newswire-group-coordinator --check-config --config FILE` checks a file;
# `newswire-group-coordinator --print-default-config` prints one with every key, its range and its variable.

cluster:
  # The cluster's name, as in the certificates: newswire://NAME/group-coordinator/ID.
  name: newswire

node:
  # This node's ID, unique among the group coordinators, 1 or higher. It must not change while the node keeps its data.
  id: 1

# The rack or zone of this machine, shown by `newswire cluster describe`.
# rack: r1

# Where clients and other nodes connect. `bind` is the numeric address to listen on; `advertised` is the address given
# to others, which they must be able to reach. With several listeners, such as one for a private and one for a public
# network, callers are given the addresses that nodes advertise under the `name` of the listener they use. Nodes reach each other
# through the first.
listeners:
  - name: main
    bind: 0.0.0.0:9192
    # advertised: the host's name and the port

# The addresses of the coordinators, tried in turn.
coordinators:
  - localhost:9190

groups:
  # How long a member may be silent before its partitions are reassigned. A shorter timeout detects dead members sooner,
  # but may also remove slow ones.
  # session-timeout: 45s
  # How often members send heartbeats. Use at most a third of the session timeout.
  # heartbeat: 5s
  # How long committed offsets are kept after the last member has left the group. A longer time lets an idle group
  # resume where it left off.
  # offsets-retention: 7d
  # The maximum number of members in a group.
  # members: 1000

tls:
  # This node's certificate, PEM, created by `newswire certs issue`. Reloaded on SIGHUP (systemctl reload).
  certificate: /etc/newswire/tls/group-coordinator.pem
  # The certificate's private key, PEM, readable only by this service.
  key: /etc/newswire/tls/group-coordinator-key.pem
  # The certificate of the authority that signs nodes' certificates, PEM. Only its certificates are accepted from nodes.
  node-authority: /etc/newswire/tls/node-ca.pem
  # The certificate of the authority that signs clients' certificates, PEM. Use a different authority than for nodes.
  client-authority: /etc/newswire/tls/client-ca.pem

metrics:
  # The address of /metrics (Prometheus) and /healthz, in plain HTTP without authentication. Keep it on loopback or
  # behind a proxy.
  # address: 127.0.0.1:9292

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
  # The memory that groups may take: about 200 bytes for each offset, and as many for each assigned partition. Beyond it,
  # new members and offsets are refused. The present members can work on.
  # group-bytes: 1GiB

shutdown:
  # How long running calls may take to finish when the node stops, before they are aborted.
  # grace: 10s
