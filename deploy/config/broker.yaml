# Newswire broker: the partitions' records.
#
# Commented-out keys show their defaults. Unknown keys are errors, reported with their line.
# Environment variables override this file: NEWSWIRE_TLS_KEY sets tls.key.
# `newswire-broker --check-config --config FILE` checks a file;
# `newswire-broker --print-default-config` prints one with every key, its range and its variable.

cluster:
  # The cluster's name, as in the certificates: newswire://NAME/broker/ID.
  name: newswire

node:
  # This node's ID, unique among the brokers, 1 or higher. It must not change while the node keeps its data.
  id: 1

# The rack or zone of this machine. A partition's replicas are spread across racks, so that one can fail.
# rack: r1

# Where clients and other nodes connect. `bind` is the numeric address to listen on; `advertised` is the address given
# to others, which they must be able to reach. With several listeners, such as one for a private and one for a public
# network, callers are given the addresses that nodes advertise under the `name` of the listener they use. Nodes reach each other
# through the first.
listeners:
  - name: main
    bind: 0.0.0.0:9191
    # advertised: the host's name and the port

# The addresses of the coordinators, tried in turn.
coordinators:
  - localhost:9190

data:
  # The folders for logs, ideally one per disk. If a disk fails, only the replicas on it are affected.
  folders:
    - /var/lib/newswire/broker

retention:
  # How often the broker deletes segments that exceed retention.ms or retention.bytes of their topics. Default: 5s
  # for uncompacted topics with retention.bytes or a retention.ms under an hour, and 5m for all others.
  # check-interval: 5m

producers:
  # How long a partition remembers a producer that writes nothing to it. After that, the producer's retries may be
  # written twice. Checked every retention.check-interval, or every 5m.
  # expire-after: 1d

compaction:
  # How often the broker looks for logs of compacted topics that are due for cleaning, according to the topics'
  # min.cleanable.dirty.ratio, min.compaction.lag.ms and max.compaction.lag.ms.
  # check-interval: 5s
  # How many bytes per second compaction reads and writes in total. A lower rate leaves more disk and CPU time to
  # producers and consumers.
  # bytes-per-second: 64MiB
  # The maximum memory for the table of keys while a log is cleaned: 27 bytes for each key written since the last
  # cleaning. With more keys, the log is cleaned in several passes.
  # memory: 128MiB

replication:
  # How many bytes per second lagging replicas may catch up from this broker, in total. A lower rate leaves more to
  # producers and consumers. Newly written records and in-sync replicas do not count.
  # catch-up-bytes: 128MiB

scrub:
  # How many bytes per second this broker reads from its disks to find corrupt logs while other brokers still have the
  # records. 0: never.
  # bytes-per-second: 16MiB
  # The time between two checks of the same log.
  # interval: 7d

tls:
  # This node's certificate, PEM, created by `newswire certs issue`. Reloaded on SIGHUP (systemctl reload).
  certificate: /etc/newswire/tls/broker.pem
  # The certificate's private key, PEM, readable only by this service.
  key: /etc/newswire/tls/broker-key.pem
  # The certificate of the authority that signs nodes' certificates, PEM. Only its certificates are accepted from nodes.
  node-authority: /etc/newswire/tls/node-ca.pem
  # The certificate of the authority that signs clients' certificates, PEM. Use a different authority than for nodes.
  client-authority: /etc/newswire/tls/client-ca.pem

metrics:
  # The address of /metrics (Prometheus) and /healthz, in plain HTTP without authentication. Keep it on loopback or
  # behind a proxy.
  # address: 127.0.0.1:9291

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
  # The memory that open calls may take for the partitions that they name: 1.5 KB for each that a consumer reads.
  # Beyond it, new calls for more than one partition are refused. Writes are not affected.
  # call-bytes: 256MiB

shutdown:
  # How long running calls may take to finish when the node stops, before they are aborted.
  # grace: 10s
