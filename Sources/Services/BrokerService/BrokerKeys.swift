internal import Configuration
internal import Model
internal import Node

/// The settings of a broker, besides those of every node.
enum BrokerKeys {
  static let folders = ConfigurationList(
    "data.folders", .path, default: ["/var/lib/newswire/broker"],
    meaning: "The folders for logs, ideally one per disk. Created if their parent exists; only one process at a time "
      + "can use them. A folder keeps its identity wherever it is mounted.")
  static let retention = ConfigurationKey(
    "retention.check-interval", .duration(.seconds(1) ... .seconds(86_400)), example: "5m",
    meaning:
      "How often the broker deletes segments that exceed retention.ms or retention.bytes of their topics. Default: "
      + "5s for uncompacted topics with retention.bytes or a retention.ms under an hour, and 5m for all others.")
  static let producers = ConfigurationKey(
    "producers.expire-after", .duration(.seconds(1) ... .seconds(365 * 86_400)), default: "1d",
    meaning:
      "How long a partition remembers a producer that writes nothing to it. After that, the producer's retries may "
      + "be written twice. Checked every retention.check-interval, or every 5m.")
  static let compactionInterval = ConfigurationKey(
    "compaction.check-interval", .duration(.milliseconds(100) ... .seconds(86_400)), default: "5s",
    meaning:
      "How often the broker looks for logs of compacted topics that are due for cleaning, according to the topics' "
      + "min.cleanable.dirty.ratio, min.compaction.lag.ms and max.compaction.lag.ms.")
  static let compactionRate = ConfigurationKey(
    "compaction.bytes-per-second", .size((64 << 10)...(1 << 40)), default: "64MiB",
    meaning:
      "How many bytes per second compaction reads and writes in total. A lower rate leaves more disk and CPU time to "
      + "producers and consumers.")
  static let compactionMemory = ConfigurationKey(
    "compaction.memory", .size((64 << 10)...(1 << 36)), default: "128MiB",
    meaning:
      "The maximum memory for the table of keys while a log is cleaned: 27 bytes for each key written since the last "
      + "cleaning. With more keys, the log is cleaned in several passes.")
  static let catchUp = ConfigurationKey(
    "replication.catch-up-bytes", .size((1 << 20)...(1 << 40)), default: "128MiB",
    meaning:
      "How many bytes per second lagging replicas may catch up from this broker, in total. A lower rate leaves more "
      + "to producers and consumers. Newly written records and in-sync replicas do not count.")
  static let scrubBytes = ConfigurationKey(
    "scrub.bytes-per-second", .size(0...(1 << 40)), default: "16MiB",
    meaning:
      "How many bytes per second this broker reads from its disks to find corrupt logs while other brokers still "
      + "have the records. 0: never.")
  static let scrubInterval = ConfigurationKey(
    "scrub.interval", .duration(.seconds(1) ... .seconds(365 * 86_400)), default: "7d",
    meaning: "The time between two checks of the same log.")
  static let callBytes = ConfigurationKey(
    "limits.call-bytes", .size((8 << 20)...(1 << 40)), default: "256MiB",
    meaning:
      "The memory that open calls may take for the partitions that they name: 1.5 KB for each that a consumer reads. "
      + "Beyond it, new calls for more than one partition are refused. Writes are not affected.")
  static let all: [any ConfigurationSetting] = [
    folders, retention, producers, compactionInterval, compactionRate, compactionMemory, catchUp, scrubBytes,
    scrubInterval, callBytes,
  ]

  static func check(_ configuration: Configuration) throws(ConfigurationError) {
    do throws(Refusal) { try Refusal.checkLength(of: configuration[NodeKeys.rack] ?? "", field: "the name") } catch {
      throw configuration.complaint(about: NodeKeys.rack, error.message)
    }
    let paths = configuration[folders]
    guard Set(paths).count < paths.count else { return }
    throw configuration.complaint(about: folders, "a folder is named twice")
  }
}
