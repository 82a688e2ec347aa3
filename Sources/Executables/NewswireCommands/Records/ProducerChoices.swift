internal import Configuration
internal import NewswireClient

/// Options shared by commands that produce.
enum ProducerChoices {
  static let acks = CommandOption<ProducerOptions.Acknowledgement>(
    "acks", .acknowledgement, default: "all",
    help: "when a record counts as written: all (on disk on all in-sync replicas), 1 (at the leader), 0 (once sent)")
  static let compression = CommandOption<ProducerOptions.Compression>(
    "compression", .choice, default: "none", help: "compression of batches")
  static let batchBytes = CommandOption(
    "batch-bytes", .size(1 << 10...(3 << 20)), default: "128KiB", help: "maximum size of a batch")
  static let stickyBytes = CommandOption(
    "sticky-bytes", .size(0...(1 << 30)), default: "512KiB",
    help: "under a backlog, the most records without a key for one partition at a time; 0: one batch")
  static let linger = CommandOption(
    "linger", .duration(.zero ... .seconds(60)), default: "5ms",
    help: "how long a record waits for others to join its batch")

  /// Whether the producer is idempotent, that is, numbers its records.
  enum Idempotence: String, CaseIterable, Sendable { case on, off }
  static let idempotence = CommandOption<Idempotence>(
    "idempotence", .choice, default: "on",
    help: "on: retries never write a record twice; off: a lost answer can cause duplicates")

  static let all: [any CommandLineOption] = [acks, compression, batchBytes, stickyBytes, linger, idempotence]

  static func options(_ arguments: Arguments) -> ProducerOptions {
    var options = ProducerOptions()
    options.acks = arguments.value(acks)
    options.compression = arguments.value(compression)
    options.isIdempotent = arguments.value(idempotence) == .on
    options.batchBytes = arguments.value(batchBytes)
    options.stickyBytes = arguments.value(stickyBytes)
    options.linger = arguments.value(linger)
    if arguments.contains(ConnectionOptions.timeout) {
      options.deliveryTimeout = arguments.value(ConnectionOptions.timeout)
    }
    return options
  }
}

extension ValueKind where Value == ProducerOptions.Acknowledgement {
  static var acknowledgement: ValueKind {
    ValueKind(placeholder: "all|1|0", expectation: "all, 1 or 0") { text in
      switch text {
      case "all", "-1": .all
      case "1", "leader": .leader
      case "0", "none": ProducerOptions.Acknowledgement.none
      default: nil
      }
    }
  }
}
