// swift-format-ignore-file
// Generated from newswire/v1/broker.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireV1 {
  /// When a produce is acknowledged.
  public struct Acks: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// The same as ACKS_ALL.
    public static let unspecified = Self(rawValue: 0)
    /// Immediately, before anything is written. The response does not contain offsets, and the records can be lost.
    public static let none = Self(rawValue: 1)
    /// When the leader has written the records. Until enough other replicas have them, they are unreadable and can be lost.
    public static let leader = Self(rawValue: 2)
    /// When every in-sync replica has the records, synced to disk unless the topic has `flush=os`.
    public static let all = Self(rawValue: 3)
  }

  /// Identifies a producer and its records, so that retries do not write duplicates.
  ///
  /// A retry of the same request, or of one with the same records, gets the original response, with `duplicate` set. This
  /// works for a producer's last five batches in a partition, so up to five requests can be in flight. A retry of an older
  /// batch gets DUPLICATE_SEQUENCE: it is in the log, as durable as was requested. If only the first batches of a request
  /// are in the log, the retry writes the others. It must use the same batches, or it gets INVALID_REQUEST.
  ///
  /// A request whose sequence number is too high waits 1 s (11 s behind a slow disk) for the missing ones, which may take
  /// another route (RESOURCE_EXHAUSTED if 64 wait). It then fails with OUT_OF_ORDER_SEQUENCE. To continue without the
  /// missing records, start the next epoch at sequence number 0. This fences the previous epoch (FENCED_PRODUCER_EPOCH).
  ///
  /// A partition forgets a producer that has not written to it for `producers.expire-after` (a broker setting, one day by
  /// default) and then refuses it with UNKNOWN_PRODUCER_ID. Such a producer also continues in the next epoch. A new
  /// producer gets the same error if its first request does not arrive within a second: send that one first.
  ///
  /// If everything before the refused number was acknowledged, either error can mean that records are lost: an unclean
  /// election chose a leader without them. EpochStart says how to check. A request whose response was lost may be in the
  /// log even if its retry is refused with UNKNOWN_PRODUCER_ID. Sending it again in the next epoch can then write it twice.
  public struct ProducerState: Message {
    /// The producer's id, from AllocateProducer; never 0. Ids from 2^62 are reserved for the cluster.
    public var producerID: Int64 = 0
    /// The producer's epoch, from AllocateProducer. Increase it by one to start a new epoch, up to 32,767.
    public var producerEpoch: Int32 = 0
    /// The first record's sequence number. Counts the producer's records in this partition, from 0, modulo 2^31.
    public var baseSequence: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      producerID: Int64 = 0,
      producerEpoch: Int32 = 0,
      baseSequence: Int32 = 0
    ) {
      self.producerID = producerID
      self.producerEpoch = producerEpoch
      self.baseSequence = baseSequence
    }
  }

  /// Records to append to one topic, given as either `records` or `batches`.
  ///
  /// A write to several partitions is not atomic: some can succeed while others fail.
  public struct ProduceRequest: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition. Without it, a record with a key goes to partition murmur2(key) modulo the number of partitions, as
    /// in Kafka's clients, and all records without a key go to one partition chosen by the broker. Required with
    /// `batches` and with `producer`.
    ///
    /// Nil if it is not there.
    public var partition: Int32? = nil
    /// When to acknowledge the request. Default: when all in-sync replicas have the records.
    public var acks: NewswireV1.Acks = .init(rawValue: 0)
    /// The producer's state; only for `records`, as batches contain their own. Without it, a retry can write them twice.
    public var producer: NewswireV1.ProducerState? = nil
    /// How long to wait for the replicas, limited by the call's deadline. Default and maximum: 30 s. In ProduceStream,
    /// where the deadline applies to the whole call, this limits each request. A late one fails with OUTCOME_UNKNOWN.
    public var timeout: GoogleProtobuf.Duration? = nil
    /// Any number, returned in the response; for ProduceStream.
    public var correlationID: Int64 = 0
    /// The transactional id. Reserved for transactions; must be empty.
    public var transactionalID: String = ""
    /// The partition's leader epoch as known to the client. The request is refused with FENCED_LEADER_EPOCH if there is
    /// a newer one, and with UNKNOWN_LEADER_EPOCH if the broker does not know it yet. Without it, any leader will do.
    ///
    /// Nil if it is not there.
    public var leaderEpoch: Int32? = nil
    /// The epoch of a writer to an internal partition. Once a record has been written with it, the partition refuses
    /// records with a lower one (FENCED_PRODUCER_EPOCH).
    ///
    /// Nil if it is not there.
    public var writerEpoch: Int64? = nil
    /// The records, at most 100,000. Each must fit into the topic's `max.message.bytes` (default 1,048,588, as in Kafka)
    /// as a batch of its own. Small requests that arrive together may share a batch in the log.
    public var records: RecordList = []
    /// In ProduceStream: treat this request like a Produce call of its own. It neither waits for other requests nor holds
    /// them up, and is answered as soon as possible. So many producers can share one call. Records with a
    /// producer id still keep their order, by their sequence numbers.
    public var unordered: Bool = false
    /// Concatenated record batches in Kafka's format (magic 2), compressed or not, each of at most the topic's
    /// `max.message.bytes`. The broker sets their base offsets and leader epochs.
    public var batches: Bytes.Payload = .none

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32? = nil,
      acks: NewswireV1.Acks = .init(rawValue: 0),
      producer: NewswireV1.ProducerState? = nil,
      timeout: GoogleProtobuf.Duration? = nil,
      correlationID: Int64 = 0,
      transactionalID: String = "",
      leaderEpoch: Int32? = nil,
      writerEpoch: Int64? = nil,
      records: RecordList = [],
      unordered: Bool = false,
      batches: Bytes.Payload = .none
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.acks = acks
      self.producer = producer
      self.timeout = timeout
      self.correlationID = correlationID
      self.transactionalID = transactionalID
      self.leaderEpoch = leaderEpoch
      self.writerEpoch = writerEpoch
      self.records = records
      self.unordered = unordered
      self.batches = batches
    }
  }

  /// Where the records were written.
  public struct ProduceResponse: Message {
    /// The request's `correlation_id`.
    public var correlationID: Int64 = 0
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// One for each partition that received records, by number; exactly one if the request named the partition.
    public var partitions: [NewswireV1.ProducedPartition] = []
    /// In ProduceStream: set if the whole request was refused; `partitions` is then empty.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      correlationID: Int64 = 0,
      topic: String = "",
      topicID: [UInt8] = [],
      partitions: [NewswireV1.ProducedPartition] = [],
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.correlationID = correlationID
      self.topic = topic
      self.topicID = topicID
      self.partitions = partitions
      self.error = error
    }
  }

  /// The records written to one partition, and how well they are replicated.
  public struct ProducedPartition: Message {
    /// The partition.
    public var partition: Int32 = 0
    /// The offset of the first record; the others follow consecutively. -1 if several attempts wrote the batches, with
    /// other records between them. Also -1 for duplicates that begin before the producer's last five batches.
    public var baseOffset: Int64 = 0
    /// The number of records.
    public var recordCount: Int32 = 0
    /// The indexes in the request's `records`, from 0, of this partition's records, ordered by offset. Empty: all.
    public var recordIndexes: [Int32] = []
    /// The leader epoch under which the last of them was written.
    public var leaderEpoch: Int32 = 0
    /// The greatest timestamp among them, as stored in the log.
    public var timestampMs: Int64 = 0
    /// The number of replicas, including the leader, that are known to have them.
    public var replicas: Int32 = 0
    /// The number of replicas that are known to have them on disk, safe from a power failure.
    public var replicasSynced: Int32 = 0
    /// The first available offset.
    public var logStartOffset: Int64 = 0
    /// True if an earlier attempt had already written them. Nothing was written now; `base_offset` is the original one.
    public var duplicate: Bool = false
    /// Set if the records were refused. Only `partition`, `record_count` and `record_indexes` are then set as well.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partition: Int32 = 0,
      baseOffset: Int64 = 0,
      recordCount: Int32 = 0,
      recordIndexes: [Int32] = [],
      leaderEpoch: Int32 = 0,
      timestampMs: Int64 = 0,
      replicas: Int32 = 0,
      replicasSynced: Int32 = 0,
      logStartOffset: Int64 = 0,
      duplicate: Bool = false,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.partition = partition
      self.baseOffset = baseOffset
      self.recordCount = recordCount
      self.recordIndexes = recordIndexes
      self.leaderEpoch = leaderEpoch
      self.timestampMs = timestampMs
      self.replicas = replicas
      self.replicasSynced = replicasSynced
      self.logStartOffset = logStartOffset
      self.duplicate = duplicate
      self.error = error
    }
  }

  /// Which partitions to read, and how.
  public struct ConsumeRequest: Message {
    /// The partitions; at least one, at most 10,000.
    public var partitions: [NewswireV1.ConsumePartition] = []
    /// The form of the records. Default: structured.
    public var form: NewswireV1.RecordsForm = .init(rawValue: 0)
    /// End the call after sending at least everything that was readable when it began. Default: no, wait for more.
    public var untilEnd: Bool = false
    /// The most bytes of records in one response; a larger batch or record is sent alone. Default 1 MiB, at most 3.5 MiB.
    public var maxBytes: Int32 = 0
    /// Which transactional records to return.
    public var isolationLevel: NewswireV1.IsolationLevel = .init(rawValue: 0)
    /// The caller's rack or zone, to allow reading from a replica there. Empty, or with until_end: read from the leader.
    public var rack: String = ""
    /// Read and verify each batch anew, also those that the broker has in memory. The broker verifies all that it reads
    /// from a file anyway. A client that receives a corrupt batch all the same should retry with this set.
    public var checked: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.ConsumePartition] = [],
      form: NewswireV1.RecordsForm = .init(rawValue: 0),
      untilEnd: Bool = false,
      maxBytes: Int32 = 0,
      isolationLevel: NewswireV1.IsolationLevel = .init(rawValue: 0),
      rack: String = "",
      checked: Bool = false
    ) {
      self.partitions = partitions
      self.form = form
      self.untilEnd = untilEnd
      self.maxBytes = maxBytes
      self.isolationLevel = isolationLevel
      self.rack = rack
      self.checked = checked
    }
  }

  /// Where to start in one partition, or in all partitions of one topic.
  public struct ConsumePartition: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition. Without it: all partitions that the topic has when the call begins.
    ///
    /// Nil if it is not there.
    public var partition: Int32? = nil
    /// Where to start. Default: the beginning.
    public var start: OneOfStart? = nil
    /// The `leader_epoch` of the response with the record before `offset`. Without `epochs`, it reveals only some losses.
    ///
    /// Nil if it is not there.
    public var leaderEpoch: Int32? = nil
    /// The `epochs` that were received last, at most four, to be told if the records before `offset` have been lost since.
    public var epochs: [NewswireV1.EpochStart] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32? = nil,
      start: OneOfStart? = nil,
      leaderEpoch: Int32? = nil,
      epochs: [NewswireV1.EpochStart] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.start = start
      self.leaderEpoch = leaderEpoch
      self.epochs = epochs
    }

    /// Where to start. Default: the beginning.
    public enum OneOfStart: Hashable, Sendable {
      /// At this offset, which must be between the log's start and its end.
      case offset(Int64)
      /// At the first record with this timestamp or a later one; at the end if there is none.
      case timestampMs(Int64)
      /// At the first available record. Must be true.
      case beginning(Bool)
      /// At the end: only new records. Must be true.
      case end(Bool)
    }
  }

  /// Records of one partition, or a change of its state.
  public struct ConsumeResponse: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The high watermark, exclusive: every in-sync replica has everything before it, and only that can be read.
    public var highWatermark: Int64 = 0
    /// The first available offset.
    public var logStartOffset: Int64 = 0
    /// The last stable offset, exclusive. Reserved for transactions; currently the same as `high_watermark`.
    public var lastStableOffset: Int64 = 0
    /// The offset from which to continue after an interruption. Compaction can put it beyond the last record's offset + 1.
    public var nextOffset: Int64 = 0
    /// The partition's leader epoch when this was read.
    public var leaderEpoch: Int32 = 0
    /// True if nothing more was readable when this was sent. Starting at the end brings such a response without records.
    public var caughtUp: Bool = false
    /// With `until_end`: true in the partition's last response.
    public var end: Bool = false
    /// Set if the partition cannot be read, or no longer. The call continues for the others.
    public var error: NewswireV1.ErrorDetail? = nil
    /// The records, in structured form.
    public var records: [NewswireV1.Record] = []
    /// The latest epochs of the records before `next_offset`. Empty: the same as were received or named before.
    public var epochs: [NewswireV1.EpochStart] = []
    /// The batches, in batch form. The first may begin before `log_start_offset`, or the record that the start has found.
    public var batches: Bytes.Payload = .none

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      highWatermark: Int64 = 0,
      logStartOffset: Int64 = 0,
      lastStableOffset: Int64 = 0,
      nextOffset: Int64 = 0,
      leaderEpoch: Int32 = 0,
      caughtUp: Bool = false,
      end: Bool = false,
      error: NewswireV1.ErrorDetail? = nil,
      records: [NewswireV1.Record] = [],
      epochs: [NewswireV1.EpochStart] = [],
      batches: Bytes.Payload = .none
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.highWatermark = highWatermark
      self.logStartOffset = logStartOffset
      self.lastStableOffset = lastStableOffset
      self.nextOffset = nextOffset
      self.leaderEpoch = leaderEpoch
      self.caughtUp = caughtUp
      self.end = end
      self.error = error
      self.records = records
      self.epochs = epochs
      self.batches = batches
    }
  }

  /// Which partitions to read once, and how.
  public struct FetchRequest: Message {
    /// The partitions; at least one, at most 10,000. The first is served first: rotate them so that none starves.
    public var partitions: [NewswireV1.FetchPartition] = []
    /// The form of the records. Default: structured.
    public var form: NewswireV1.RecordsForm = .init(rawValue: 0)
    /// How long to wait for `min_bytes`. Default 0: do not wait. At most 60 s.
    public var maxWait: GoogleProtobuf.Duration? = nil
    /// Return as soon as this many bytes can be read. Default 1.
    public var minBytes: Int32 = 0
    /// The maximum size of the records in the response, in bytes, as in ConsumeRequest.
    public var maxBytes: Int32 = 0
    /// Which transactional records to return.
    public var isolationLevel: NewswireV1.IsolationLevel = .init(rawValue: 0)
    /// The caller's rack or zone, to allow reading from a replica there. Empty: read from the leader.
    public var rack: String = ""
    /// Read and verify each batch anew, as in ConsumeRequest.
    public var checked: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.FetchPartition] = [],
      form: NewswireV1.RecordsForm = .init(rawValue: 0),
      maxWait: GoogleProtobuf.Duration? = nil,
      minBytes: Int32 = 0,
      maxBytes: Int32 = 0,
      isolationLevel: NewswireV1.IsolationLevel = .init(rawValue: 0),
      rack: String = "",
      checked: Bool = false
    ) {
      self.partitions = partitions
      self.form = form
      self.maxWait = maxWait
      self.minBytes = minBytes
      self.maxBytes = maxBytes
      self.isolationLevel = isolationLevel
      self.rack = rack
      self.checked = checked
    }
  }

  /// Where to read in one partition.
  public struct FetchPartition: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The first offset to read.
    public var offset: Int64 = 0
    /// The maximum size of this partition's records in the response, in bytes. Default: the request's `max_bytes`.
    /// If the partition has more than fits, the fetch may return before it has `min_bytes`.
    public var maxBytes: Int32 = 0
    /// The partition's leader epoch as known to the client; see ProduceRequest. The broker that is called checks it.
    ///
    /// Nil if it is not there.
    public var leaderEpoch: Int32? = nil
    /// The `epochs` that were received last, as in ConsumePartition.
    public var epochs: [NewswireV1.EpochStart] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      offset: Int64 = 0,
      maxBytes: Int32 = 0,
      leaderEpoch: Int32? = nil,
      epochs: [NewswireV1.EpochStart] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.offset = offset
      self.maxBytes = maxBytes
      self.leaderEpoch = leaderEpoch
      self.epochs = epochs
    }
  }

  /// The records that were read.
  public struct FetchResponse: Message {
    /// One for each partition of the request, in the same order.
    public var partitions: [NewswireV1.FetchedPartition] = []
    /// In batch form: the batches of all partitions, in their order. Each one's share is given by its `batches_bytes`.
    public var batches: Bytes.Payload = .none

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.FetchedPartition] = [],
      batches: Bytes.Payload = .none
    ) {
      self.partitions = partitions
      self.batches = batches
    }
  }

  /// The records read from one partition.
  public struct FetchedPartition: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The high watermark, exclusive. -1, like the next two fields, if the partition was not read: the response was
    /// already full, or `error` is set. With OFFSET_OUT_OF_RANGE, they tell which offsets there are.
    public var highWatermark: Int64 = 0
    /// The first available offset.
    public var logStartOffset: Int64 = 0
    /// The last stable offset, exclusive. Reserved for transactions; currently the same as `high_watermark`.
    public var lastStableOffset: Int64 = 0
    /// The offset for the next fetch.
    public var nextOffset: Int64 = 0
    /// The partition's leader epoch when this was read.
    public var leaderEpoch: Int32 = 0
    /// The records, in structured form.
    public var records: [NewswireV1.Record] = []
    /// In batch form: this partition's share of the response's `batches`, in bytes. Its first batch can start earlier.
    public var batchesBytes: Int32 = 0
    /// Set if the partition could not be read.
    public var error: NewswireV1.ErrorDetail? = nil
    /// The latest epochs of the records before `next_offset`. Empty if that has not moved.
    public var epochs: [NewswireV1.EpochStart] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      highWatermark: Int64 = 0,
      logStartOffset: Int64 = 0,
      lastStableOffset: Int64 = 0,
      nextOffset: Int64 = 0,
      leaderEpoch: Int32 = 0,
      records: [NewswireV1.Record] = [],
      batchesBytes: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil,
      epochs: [NewswireV1.EpochStart] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.highWatermark = highWatermark
      self.logStartOffset = logStartOffset
      self.lastStableOffset = lastStableOffset
      self.nextOffset = nextOffset
      self.leaderEpoch = leaderEpoch
      self.records = records
      self.batchesBytes = batchesBytes
      self.error = error
      self.epochs = epochs
    }
  }

  /// Which offsets to look up.
  public struct ListOffsetsRequest: Message {
    /// The partitions; at most 10,000.
    public var partitions: [NewswireV1.ListOffsetsPartition] = []
    /// Defines the latest offset: with READ_COMMITTED, it is the last stable offset.
    public var isolationLevel: NewswireV1.IsolationLevel = .init(rawValue: 0)

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.ListOffsetsPartition] = [],
      isolationLevel: NewswireV1.IsolationLevel = .init(rawValue: 0)
    ) {
      self.partitions = partitions
      self.isolationLevel = isolationLevel
    }
  }

  /// Which offset to look up in one partition.
  public struct ListOffsetsPartition: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// Which offset to look up. Default: the latest.
    public var at: OneOfAt? = nil
    /// A new leader cannot tell where its log ends until enough replicas are in sync, and fails with LEADER_NOT_AVAILABLE.
    /// With this, it counts all records that it has taken over, which become readable unless it fails too. That is meant
    /// for DeleteRecords, if full disks keep the other replicas out of sync.
    public var mayBeProvisional: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      at: OneOfAt? = nil,
      mayBeProvisional: Bool = false
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.at = at
      self.mayBeProvisional = mayBeProvisional
    }

    /// Which offset to look up. Default: the latest.
    public enum OneOfAt: Hashable, Sendable {
      /// The first available offset. Must be true.
      case earliest(Bool)
      /// The end of the readable records, exclusive. Must be true.
      case latest(Bool)
      /// The first record with this timestamp or a later one.
      case timestampMs(Int64)
      /// The record with the greatest timestamp. Must be true.
      case maxTimestamp(Bool)
    }
  }

  /// The offsets.
  public struct ListOffsetsResponse: Message {
    /// One for each partition of the request, in the same order.
    public var partitions: [NewswireV1.ListedOffset] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.ListedOffset] = []
    ) {
      self.partitions = partitions
    }
  }

  /// The result for one partition.
  public struct ListedOffset: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The offset.
    ///
    /// Nil if it is not there.
    public var offset: Int64? = nil
    /// The record's timestamp, if the lookup was by timestamp; otherwise 0.
    public var timestampMs: Int64 = 0
    /// The leader epoch under which the record was written; for the latest offset, the current one.
    public var leaderEpoch: Int32 = 0
    /// Set if the lookup failed.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      offset: Int64? = nil,
      timestampMs: Int64 = 0,
      leaderEpoch: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.offset = offset
      self.timestampMs = timestampMs
      self.leaderEpoch = leaderEpoch
      self.error = error
    }
  }

  /// Asks for a producer id.
  public struct AllocateProducerRequest: Message {
    /// The producer's transactional id. Reserved for transactions; must be empty.
    public var transactionalID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      transactionalID: String = ""
    ) {
      self.transactionalID = transactionalID
    }
  }

  /// A unique producer id.
  public struct AllocateProducerResponse: Message {
    /// The id.
    public var producerID: Int64 = 0
    /// The epoch to use with it.
    public var producerEpoch: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      producerID: Int64 = 0,
      producerEpoch: Int32 = 0
    ) {
      self.producerID = producerID
      self.producerEpoch = producerEpoch
    }
  }

  /// Which records to delete.
  public struct DeleteRecordsRequest: Message {
    /// The partitions; at most 10,000.
    public var partitions: [NewswireV1.DeleteRecordsPartition] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.DeleteRecordsPartition] = []
    ) {
      self.partitions = partitions
    }
  }

  /// Which records to delete in one partition.
  public struct DeleteRecordsPartition: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// Where to stop. Required.
    public var before: OneOfBefore? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      before: OneOfBefore? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.before = before
    }

    /// Where to stop. Required.
    public enum OneOfBefore: Hashable, Sendable {
      /// Everything before this offset.
      case beforeOffset(Int64)
      /// Everything that is currently readable, which can include records that are written while the call lasts. Must be true.
      case everything(Bool)
    }
  }

  /// The new starts of the logs.
  public struct DeleteRecordsResponse: Message {
    /// One for each partition of the request, in the same order.
    public var partitions: [NewswireV1.DeletedRecords] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.DeletedRecords] = []
    ) {
      self.partitions = partitions
    }
  }

  /// The new start of one partition's log.
  public struct DeletedRecords: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The first available offset.
    public var logStartOffset: Int64 = 0
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      logStartOffset: Int64 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.logStartOffset = logStartOffset
      self.error = error
    }
  }

  /// Asks which logs this broker holds.
  public struct DescribeLogsRequest: Message {
    /// The topics, each with some of its partitions (none: all). Empty: everything.
    public var topics: [NewswireV1.TopicPartitions] = []
    /// Whether to include the segments. Default: no.
    public var includeSegments: Bool = false
    /// The maximum number of logs in the response. Default and maximum: 1,000.
    public var pageSize: Int32 = 0
    /// The `next_page_token` of the previous response. Empty: start at the beginning.
    public var pageToken: String = ""
    /// Also compute a checksum over a range of records, to compare replicas. `topics` must then name one partition.
    public var checksum: NewswireV1.ChecksumRange? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicPartitions] = [],
      includeSegments: Bool = false,
      pageSize: Int32 = 0,
      pageToken: String = "",
      checksum: NewswireV1.ChecksumRange? = nil
    ) {
      self.topics = topics
      self.includeSegments = includeSegments
      self.pageSize = pageSize
      self.pageToken = pageToken
      self.checksum = checksum
    }
  }

  /// A range of one log for a checksum over whole batches, starting with the one that contains `start_offset`.
  public struct ChecksumRange: Message {
    /// The start. If it is before the log's start, the checksum starts there.
    public var startOffset: Int64 = 0
    /// The end, exclusive. A batch that extends beyond it is left out.
    public var endOffset: Int64 = 0
    /// Stop after this many bytes, at the end of a batch. Default and maximum: 16 MiB.
    public var bytesMax: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      startOffset: Int64 = 0,
      endOffset: Int64 = 0,
      bytesMax: Int32 = 0
    ) {
      self.startOffset = startOffset
      self.endOffset = endOffset
      self.bytesMax = bytesMax
    }
  }

  /// The logs on this broker.
  public struct DescribeLogsResponse: Message {
    /// The broker that answered.
    public var brokerID: Int32 = 0
    /// Its disk folders, sorted by path.
    public var folders: [NewswireV1.LogFolder] = []
    /// Its logs, sorted by topic name and partition.
    public var logs: [NewswireV1.LogDescription] = []
    /// The `page_token` for the next page; empty if this is the last.
    public var nextPageToken: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      folders: [NewswireV1.LogFolder] = [],
      logs: [NewswireV1.LogDescription] = [],
      nextPageToken: String = ""
    ) {
      self.brokerID = brokerID
      self.folders = folders
      self.logs = logs
      self.nextPageToken = nextPageToken
    }
  }

  /// A disk folder of a broker.
  public struct LogFolder: Message {
    /// Its id, 16 bytes; empty if it could not be opened at startup.
    public var folderID: [UInt8] = []
    /// Its path.
    public var path: String = ""
    /// The size of its disk.
    public var totalBytes: Int64 = 0
    /// The free space on its disk.
    public var freeBytes: Int64 = 0
    /// Set if it cannot be used, such as DISK_FULL or DISK_FAILED.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      folderID: [UInt8] = [],
      path: String = "",
      totalBytes: Int64 = 0,
      freeBytes: Int64 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.folderID = folderID
      self.path = path
      self.totalBytes = totalBytes
      self.freeBytes = freeBytes
      self.error = error
    }
  }

  /// One replica's log.
  public struct LogDescription: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition.
    public var partition: Int32 = 0
    /// The id of its disk folder, 16 bytes.
    public var folderID: [UInt8] = []
    /// True if this broker leads the partition.
    public var leader: Bool = false
    /// The partition's leader epoch as known to this broker.
    public var leaderEpoch: Int32 = 0
    /// The size of its segments on disk.
    public var sizeBytes: Int64 = 0
    /// The first available offset.
    public var logStartOffset: Int64 = 0
    /// The end of the log, exclusive.
    public var logEndOffset: Int64 = 0
    /// The high watermark, exclusive, as known to this broker.
    public var highWatermark: Int64 = 0
    /// The end, exclusive, of what has been synced to this broker's disk.
    public var syncedOffset: Int64 = 0
    /// The number of segments.
    public var segmentCount: Int32 = 0
    /// The segments, if requested, in the order of their offsets.
    public var segments: [NewswireV1.SegmentDescription] = []
    /// The leader epoch of the last batch; -1 if the log is empty.
    public var lastEpoch: Int32 = 0
    /// The checksum, if requested.
    public var checksum: NewswireV1.LogChecksum? = nil
    /// Set if the replica is faulty, such as DISK_FAILED or DATA_CORRUPT. Offsets are unknown unless `partly_readable`.
    public var error: NewswireV1.ErrorDetail? = nil
    /// The state of its compaction by key; absent unless the topic is compacted, or a part of the log has been.
    public var compaction: NewswireV1.LogCompaction? = nil
    /// The state of its scrub; absent if it has not been scrubbed since the broker started.
    public var scrub: NewswireV1.LogScrub? = nil
    /// True if `error` is damage to some of its records, and the others can still be served.
    public var partlyReadable: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      folderID: [UInt8] = [],
      leader: Bool = false,
      leaderEpoch: Int32 = 0,
      sizeBytes: Int64 = 0,
      logStartOffset: Int64 = 0,
      logEndOffset: Int64 = 0,
      highWatermark: Int64 = 0,
      syncedOffset: Int64 = 0,
      segmentCount: Int32 = 0,
      segments: [NewswireV1.SegmentDescription] = [],
      lastEpoch: Int32 = 0,
      checksum: NewswireV1.LogChecksum? = nil,
      error: NewswireV1.ErrorDetail? = nil,
      compaction: NewswireV1.LogCompaction? = nil,
      scrub: NewswireV1.LogScrub? = nil,
      partlyReadable: Bool = false
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.folderID = folderID
      self.leader = leader
      self.leaderEpoch = leaderEpoch
      self.sizeBytes = sizeBytes
      self.logStartOffset = logStartOffset
      self.logEndOffset = logEndOffset
      self.highWatermark = highWatermark
      self.syncedOffset = syncedOffset
      self.segmentCount = segmentCount
      self.segments = segments
      self.lastEpoch = lastEpoch
      self.checksum = checksum
      self.error = error
      self.compaction = compaction
      self.scrub = scrub
      self.partlyReadable = partlyReadable
    }
  }

  /// A checksum over a range of one log. Replicas hold the same bytes, so they have the same checksum over the same
  /// offsets, except where they have been compacted: see LogCompaction.compared_end_offset.
  public struct LogChecksum: Message {
    /// The first offset of the first batch.
    public var startOffset: Int64 = 0
    /// The offset after the last batch, from which to continue.
    public var endOffset: Int64 = 0
    /// The total size of the batches.
    public var sizeBytes: Int64 = 0
    /// The CRC-32C of the batches as stored on disk.
    public var crc32c: UInt32 = 0
    /// Set if the batch at `end_offset` is unreadable or fails its own checksum, or a file of the range is damaged.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      startOffset: Int64 = 0,
      endOffset: Int64 = 0,
      sizeBytes: Int64 = 0,
      crc32c: UInt32 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.startOffset = startOffset
      self.endOffset = endOffset
      self.sizeBytes = sizeBytes
      self.crc32c = crc32c
      self.error = error
    }
  }

  /// One segment of a log: a file and its indexes.
  public struct SegmentDescription: Message {
    /// Its first offset, with which its files' names begin.
    public var baseOffset: Int64 = 0
    /// The offset after its last record.
    public var endOffset: Int64 = 0
    /// The size of its records on disk.
    public var sizeBytes: Int64 = 0
    /// The greatest timestamp in it.
    public var maxTimestampMs: Int64 = 0
    /// True for the segment that is being written to.
    public var active: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      baseOffset: Int64 = 0,
      endOffset: Int64 = 0,
      sizeBytes: Int64 = 0,
      maxTimestampMs: Int64 = 0,
      active: Bool = false
    ) {
      self.baseOffset = baseOffset
      self.endOffset = endOffset
      self.sizeBytes = sizeBytes
      self.maxTimestampMs = maxTimestampMs
      self.active = active
    }
  }

  /// Writes and reads records. Any broker forwards any call to the partition's leader; the trailing metadata
  /// `newswire-node` names Produce's leader, else the broker (not in ProduceStream, DescribeLogs). A client that sends
  /// `newswire-forward: never` gets NOT_LEADER instead, whose metadata has `leader_address` (`replica_address` for a rack).
  ///
  /// While a partition has no leader, calls for it are held until their deadline, but at most 30 s, and then fail with
  /// LEADER_NOT_AVAILABLE. A Fetch of several partitions returns those that have a leader at most two seconds after its
  /// `max_wait`, and at once if they have `min_bytes` of records and the others are known to have no leader.
  ///
  /// If the broker that a client is connected to dies, gRPC itself reports UNAVAILABLE, without an error from Newswire. The
  /// call may have been carried out. Retry it at any other node, but a Produce without a producer id can then be duplicated.
  ///
  /// Errors of every call that names a partition: UNKNOWN_TOPIC, PARTITION_OUT_OF_RANGE, NOT_LEADER, LEADER_NOT_AVAILABLE,
  /// FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, PERMISSION_DENIED, INVALID_REQUEST, DISK_FAILED, SHUTTING_DOWN,
  /// COORDINATOR_NOT_AVAILABLE (immediately, from a broker that has just started and has not reached a coordinator yet).
  public enum Broker {
    /// The service's full name.
    public static let serviceName = "newswire.v1.Broker"
    /// Appends records to a topic. The response contains their offsets and how well they are replicated.
    /// Errors: MESSAGE_TOO_LARGE, CORRUPT_RECORD_BATCH, UNSUPPORTED_COMPRESSION, NOT_ENOUGH_REPLICAS (acks=all and too few
    /// in-sync replicas; nothing was appended), OUT_OF_ORDER_SEQUENCE, DUPLICATE_SEQUENCE, FENCED_PRODUCER_EPOCH,
    /// UNKNOWN_PRODUCER_ID (see ProducerState), DISK_FULL, OUTCOME_UNKNOWN (the records may or may not be in the log:
    /// retry only with a producer id), RESOURCE_EXHAUSTED.
    /// If the leader fails during a request with a producer id, the broker retries at the next leader until the request's
    /// timeout. Without a producer id, it retries only if the records were certainly not appended; otherwise the call
    /// fails with OUTCOME_UNKNOWN.
    public static let produce = Method<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>(
      path: "/newswire.v1.Broker/Produce", kind: .unary)
    /// Like Produce, with many requests in flight in one call. Every request gets a response with its `correlation_id`, in
    /// order for each partition. If a request is refused, its response has `error` set, and the call continues. The call
    /// ends with OK when the client has closed its side and every request has been answered.
    /// Requests without a producer id that wait to be forwarded to the same partition go together. Of those with one, five
    /// go at a time for each partition. A request's `timeout` counts from its turn, if the partition has a leader then.
    /// The broker stops reading while 512 requests, or 8 MiB of records, are unanswered. When it shuts down, it answers
    /// the requests that it has begun, and then ends the call with SHUTTING_DOWN.
    public static let produceStream = Method<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>(
      path: "/newswire.v1.Broker/ProduceStream", kind: .bidirectional)
    /// Reads partitions from a given position, either continuously or up to the current end. Records are sent as soon as
    /// they become readable. A slow client slows down sending (HTTP/2 flow control) and loses nothing.
    /// Errors: OFFSET_OUT_OF_RANGE (metadata: the `offset`, and the range `log_start_offset` to `log_end_offset`),
    /// DATA_CORRUPT. With several partitions, of which any exists, each is the `error` of one; the others continue.
    public static let consume = Method<NewswireV1.ConsumeRequest, NewswireV1.ConsumeResponse>(
      path: "/newswire.v1.Broker/Consume", kind: .serverStreaming)
    /// Reads partitions once, for clients without streaming. Returns when enough data is available or `max_wait` is over.
    /// Errors: as for Consume, always as `error` of the partition.
    public static let fetch = Method<NewswireV1.FetchRequest, NewswireV1.FetchResponse>(
      path: "/newswire.v1.Broker/Fetch", kind: .unary)
    /// Looks up offsets: the earliest, the latest, or the first at or after a timestamp. Each partition has its `error`.
    public static let listOffsets = Method<NewswireV1.ListOffsetsRequest, NewswireV1.ListOffsetsResponse>(
      path: "/newswire.v1.Broker/ListOffsets", kind: .unary)
    /// Allocates a producer id, with which retries write no duplicates. Errors: COORDINATOR_NOT_AVAILABLE.
    public static let allocateProducer = Method<NewswireV1.AllocateProducerRequest, NewswireV1.AllocateProducerResponse>(
      path: "/newswire.v1.Broker/AllocateProducer", kind: .unary)
    /// Deletes the records before an offset on all in-sync replicas, so that no later leader has them. Disk space is freed
    /// once whole segments are before the offset. Errors are returned as `error` of the partition.
    /// Errors: OFFSET_OUT_OF_RANGE (beyond the high watermark), DEADLINE_EXCEEDED (too few replicas are in sync, or some have
    /// not recorded the deletion within 20 s; the records may be deleted on the others: retry).
    public static let deleteRecords = Method<NewswireV1.DeleteRecordsRequest, NewswireV1.DeleteRecordsResponse>(
      path: "/newswire.v1.Broker/DeleteRecords", kind: .unary)
    /// Describes the logs on this broker: sizes, offsets, segments, disk folders. Never forwarded.
    /// Errors: COORDINATOR_NOT_AVAILABLE (the broker has not reached a coordinator since it started).
    public static let describeLogs = Method<NewswireV1.DescribeLogsRequest, NewswireV1.DescribeLogsResponse>(
      path: "/newswire.v1.Broker/DescribeLogs", kind: .unary)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.v1.Broker/Produce", .unary),
      ("/newswire.v1.Broker/ProduceStream", .bidirectional),
      ("/newswire.v1.Broker/Consume", .serverStreaming),
      ("/newswire.v1.Broker/Fetch", .unary),
      ("/newswire.v1.Broker/ListOffsets", .unary),
      ("/newswire.v1.Broker/AllocateProducer", .unary),
      ("/newswire.v1.Broker/DeleteRecords", .unary),
      ("/newswire.v1.Broker/DescribeLogs", .unary),
    ]
  }
}

extension NewswireV1.ProducerState: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ProducerState"
  package typealias Wire = Newswire__V1__ProducerState
  package static let schema = MessageSchema(of: Newswire__V1__ProducerState.self, newswire__v1__producer_state__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ProducerState>) {
    self.producerID = wire.pointee.producer_id
    self.producerEpoch = wire.pointee.producer_epoch
    self.baseSequence = wire.pointee.base_sequence
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ProducerState>, in arena: Arena) {
    newswire__v1__producer_state__init(wire)
    wire.pointee.producer_id = self.producerID
    wire.pointee.producer_epoch = self.producerEpoch
    wire.pointee.base_sequence = self.baseSequence
  }
}

extension NewswireV1.ProduceRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ProduceRequest"
  package typealias Wire = Newswire__V1__ProduceRequest
  package static let schema = MessageSchema(of: Newswire__V1__ProduceRequest.self, newswire__v1__produce_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ProduceRequest>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition_presence_case.rawValue == 3 ? .some(wire.pointee.partition) : nil
    self.acks = .init(rawValue: Int32(bitPattern: wire.pointee.acks.rawValue))
    self.producer = wire.pointee.producer.map { .init(wire: $0) }
    self.timeout = wire.pointee.timeout.map { .init(wire: $0) }
    self.correlationID = wire.pointee.correlation_id
    CValue.assign(&self.transactionalID, wire.pointee.transactional_id)
    self.leaderEpoch = wire.pointee.leader_epoch_presence_case.rawValue == 9 ? .some(wire.pointee.leader_epoch) : nil
    self.writerEpoch = wire.pointee.writer_epoch_presence_case.rawValue == 10 ? .some(wire.pointee.writer_epoch) : nil
    CValue.assign(&self.records, wire.pointee.records, wire.pointee.n_records)
    self.unordered = wire.pointee.unordered != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ProduceRequest>, in arena: Arena) {
    newswire__v1__produce_request__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    if let value = self.partition {
      wire.pointee.partition_presence_case = .init(3)
      wire.pointee.partition = value
    }
    wire.pointee.acks = .init(UInt32(bitPattern: self.acks.rawValue))
    if let message = self.producer { wire.pointee.producer = arena.message(message) }
    if let message = self.timeout { wire.pointee.timeout = arena.message(message) }
    wire.pointee.correlation_id = self.correlationID
    wire.pointee.transactional_id = arena.string(self.transactionalID)
    if let value = self.leaderEpoch {
      wire.pointee.leader_epoch_presence_case = .init(9)
      wire.pointee.leader_epoch = value
    }
    if let value = self.writerEpoch {
      wire.pointee.writer_epoch_presence_case = .init(10)
      wire.pointee.writer_epoch = value
    }
    (wire.pointee.n_records, wire.pointee.records) = arena.messages(self.records)
    wire.pointee.unordered = self.unordered ? 1 : 0
  }

  /// The same as `batches`.
  public var wirePayload: Bytes.Payload {
    get { batches }
    set { batches = newValue }
  }
}

extension NewswireV1.ProduceResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ProduceResponse"
  package typealias Wire = Newswire__V1__ProduceResponse
  package static let schema = MessageSchema(of: Newswire__V1__ProduceResponse.self, newswire__v1__produce_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ProduceResponse>) {
    self.correlationID = wire.pointee.correlation_id
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ProduceResponse>, in arena: Arena) {
    newswire__v1__produce_response__init(wire)
    wire.pointee.correlation_id = self.correlationID
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.ProducedPartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ProducedPartition"
  package typealias Wire = Newswire__V1__ProducedPartition
  package static let schema = MessageSchema(of: Newswire__V1__ProducedPartition.self, newswire__v1__produced_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ProducedPartition>) {
    self.partition = wire.pointee.partition
    self.baseOffset = wire.pointee.base_offset
    self.recordCount = wire.pointee.record_count
    self.recordIndexes = CValue.numbers(wire.pointee.record_indexes, wire.pointee.n_record_indexes)
    self.leaderEpoch = wire.pointee.leader_epoch
    self.timestampMs = wire.pointee.timestamp_ms
    self.replicas = wire.pointee.replicas
    self.replicasSynced = wire.pointee.replicas_synced
    self.logStartOffset = wire.pointee.log_start_offset
    self.duplicate = wire.pointee.duplicate != 0
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ProducedPartition>, in arena: Arena) {
    newswire__v1__produced_partition__init(wire)
    wire.pointee.partition = self.partition
    wire.pointee.base_offset = self.baseOffset
    wire.pointee.record_count = self.recordCount
    (wire.pointee.n_record_indexes, wire.pointee.record_indexes) = arena.numbers(self.recordIndexes)
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.timestamp_ms = self.timestampMs
    wire.pointee.replicas = self.replicas
    wire.pointee.replicas_synced = self.replicasSynced
    wire.pointee.log_start_offset = self.logStartOffset
    wire.pointee.duplicate = self.duplicate ? 1 : 0
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.ConsumeRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ConsumeRequest"
  package typealias Wire = Newswire__V1__ConsumeRequest
  package static let schema = MessageSchema(of: Newswire__V1__ConsumeRequest.self, newswire__v1__consume_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ConsumeRequest>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.form = .init(rawValue: Int32(bitPattern: wire.pointee.form.rawValue))
    self.untilEnd = wire.pointee.until_end != 0
    self.maxBytes = wire.pointee.max_bytes
    self.isolationLevel = .init(rawValue: Int32(bitPattern: wire.pointee.isolation_level.rawValue))
    CValue.assign(&self.rack, wire.pointee.rack)
    self.checked = wire.pointee.checked != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ConsumeRequest>, in arena: Arena) {
    newswire__v1__consume_request__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    wire.pointee.form = .init(UInt32(bitPattern: self.form.rawValue))
    wire.pointee.until_end = self.untilEnd ? 1 : 0
    wire.pointee.max_bytes = self.maxBytes
    wire.pointee.isolation_level = .init(UInt32(bitPattern: self.isolationLevel.rawValue))
    wire.pointee.rack = arena.string(self.rack)
    wire.pointee.checked = self.checked ? 1 : 0
  }
}

extension NewswireV1.ConsumePartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ConsumePartition"
  package typealias Wire = Newswire__V1__ConsumePartition
  package static let schema = MessageSchema(of: Newswire__V1__ConsumePartition.self, newswire__v1__consume_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ConsumePartition>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition_presence_case.rawValue == 3 ? .some(wire.pointee.partition) : nil
    switch wire.pointee.start_case.rawValue {
    case 4: self.start = .offset(wire.pointee.offset)
    case 5: self.start = .timestampMs(wire.pointee.timestamp_ms)
    case 6: self.start = .beginning(wire.pointee.beginning != 0)
    case 7: self.start = .end(wire.pointee.end != 0)
    default: self.start = nil
    }
    self.leaderEpoch = wire.pointee.leader_epoch_presence_case.rawValue == 8 ? .some(wire.pointee.leader_epoch) : nil
    CValue.assign(&self.epochs, wire.pointee.epochs, wire.pointee.n_epochs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ConsumePartition>, in arena: Arena) {
    newswire__v1__consume_partition__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    if let value = self.partition {
      wire.pointee.partition_presence_case = .init(3)
      wire.pointee.partition = value
    }
    switch self.start {
    case .offset(let value)?:
      wire.pointee.start_case = .init(4)
      wire.pointee.offset = value
    case .timestampMs(let value)?:
      wire.pointee.start_case = .init(5)
      wire.pointee.timestamp_ms = value
    case .beginning(let value)?:
      wire.pointee.start_case = .init(6)
      wire.pointee.beginning = value ? 1 : 0
    case .end(let value)?:
      wire.pointee.start_case = .init(7)
      wire.pointee.end = value ? 1 : 0
    case nil: break
    }
    if let value = self.leaderEpoch {
      wire.pointee.leader_epoch_presence_case = .init(8)
      wire.pointee.leader_epoch = value
    }
    (wire.pointee.n_epochs, wire.pointee.epochs) = arena.messages(self.epochs)
  }
}

extension NewswireV1.ConsumeResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ConsumeResponse"
  package typealias Wire = Newswire__V1__ConsumeResponse
  package static let schema = MessageSchema(of: Newswire__V1__ConsumeResponse.self, newswire__v1__consume_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ConsumeResponse>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.highWatermark = wire.pointee.high_watermark
    self.logStartOffset = wire.pointee.log_start_offset
    self.lastStableOffset = wire.pointee.last_stable_offset
    self.nextOffset = wire.pointee.next_offset
    self.leaderEpoch = wire.pointee.leader_epoch
    self.caughtUp = wire.pointee.caught_up != 0
    self.end = wire.pointee.end != 0
    self.error = wire.pointee.error.map { .init(wire: $0) }
    CValue.assign(&self.records, wire.pointee.records, wire.pointee.n_records)
    CValue.assign(&self.epochs, wire.pointee.epochs, wire.pointee.n_epochs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ConsumeResponse>, in arena: Arena) {
    newswire__v1__consume_response__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.high_watermark = self.highWatermark
    wire.pointee.log_start_offset = self.logStartOffset
    wire.pointee.last_stable_offset = self.lastStableOffset
    wire.pointee.next_offset = self.nextOffset
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.caught_up = self.caughtUp ? 1 : 0
    wire.pointee.end = self.end ? 1 : 0
    if let message = self.error { wire.pointee.error = arena.message(message) }
    (wire.pointee.n_records, wire.pointee.records) = arena.messages(self.records)
    (wire.pointee.n_epochs, wire.pointee.epochs) = arena.messages(self.epochs)
  }

  /// The same as `batches`.
  public var wirePayload: Bytes.Payload {
    get { batches }
    set { batches = newValue }
  }
}

extension NewswireV1.FetchRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.FetchRequest"
  package typealias Wire = Newswire__V1__FetchRequest
  package static let schema = MessageSchema(of: Newswire__V1__FetchRequest.self, newswire__v1__fetch_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__FetchRequest>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.form = .init(rawValue: Int32(bitPattern: wire.pointee.form.rawValue))
    self.maxWait = wire.pointee.max_wait.map { .init(wire: $0) }
    self.minBytes = wire.pointee.min_bytes
    self.maxBytes = wire.pointee.max_bytes
    self.isolationLevel = .init(rawValue: Int32(bitPattern: wire.pointee.isolation_level.rawValue))
    CValue.assign(&self.rack, wire.pointee.rack)
    self.checked = wire.pointee.checked != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__FetchRequest>, in arena: Arena) {
    newswire__v1__fetch_request__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    wire.pointee.form = .init(UInt32(bitPattern: self.form.rawValue))
    if let message = self.maxWait { wire.pointee.max_wait = arena.message(message) }
    wire.pointee.min_bytes = self.minBytes
    wire.pointee.max_bytes = self.maxBytes
    wire.pointee.isolation_level = .init(UInt32(bitPattern: self.isolationLevel.rawValue))
    wire.pointee.rack = arena.string(self.rack)
    wire.pointee.checked = self.checked ? 1 : 0
  }
}

extension NewswireV1.FetchPartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.FetchPartition"
  package typealias Wire = Newswire__V1__FetchPartition
  package static let schema = MessageSchema(of: Newswire__V1__FetchPartition.self, newswire__v1__fetch_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__FetchPartition>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.offset = wire.pointee.offset
    self.maxBytes = wire.pointee.max_bytes
    self.leaderEpoch = wire.pointee.leader_epoch_presence_case.rawValue == 6 ? .some(wire.pointee.leader_epoch) : nil
    CValue.assign(&self.epochs, wire.pointee.epochs, wire.pointee.n_epochs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__FetchPartition>, in arena: Arena) {
    newswire__v1__fetch_partition__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.offset = self.offset
    wire.pointee.max_bytes = self.maxBytes
    if let value = self.leaderEpoch {
      wire.pointee.leader_epoch_presence_case = .init(6)
      wire.pointee.leader_epoch = value
    }
    (wire.pointee.n_epochs, wire.pointee.epochs) = arena.messages(self.epochs)
  }
}

extension NewswireV1.FetchResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.FetchResponse"
  package typealias Wire = Newswire__V1__FetchResponse
  package static let schema = MessageSchema(of: Newswire__V1__FetchResponse.self, newswire__v1__fetch_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__FetchResponse>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__FetchResponse>, in arena: Arena) {
    newswire__v1__fetch_response__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }

  /// The same as `batches`.
  public var wirePayload: Bytes.Payload {
    get { batches }
    set { batches = newValue }
  }
}

extension NewswireV1.FetchedPartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.FetchedPartition"
  package typealias Wire = Newswire__V1__FetchedPartition
  package static let schema = MessageSchema(of: Newswire__V1__FetchedPartition.self, newswire__v1__fetched_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__FetchedPartition>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.highWatermark = wire.pointee.high_watermark
    self.logStartOffset = wire.pointee.log_start_offset
    self.lastStableOffset = wire.pointee.last_stable_offset
    self.nextOffset = wire.pointee.next_offset
    self.leaderEpoch = wire.pointee.leader_epoch
    CValue.assign(&self.records, wire.pointee.records, wire.pointee.n_records)
    self.batchesBytes = wire.pointee.batches_bytes
    self.error = wire.pointee.error.map { .init(wire: $0) }
    CValue.assign(&self.epochs, wire.pointee.epochs, wire.pointee.n_epochs)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__FetchedPartition>, in arena: Arena) {
    newswire__v1__fetched_partition__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.high_watermark = self.highWatermark
    wire.pointee.log_start_offset = self.logStartOffset
    wire.pointee.last_stable_offset = self.lastStableOffset
    wire.pointee.next_offset = self.nextOffset
    wire.pointee.leader_epoch = self.leaderEpoch
    (wire.pointee.n_records, wire.pointee.records) = arena.messages(self.records)
    wire.pointee.batches_bytes = self.batchesBytes
    if let message = self.error { wire.pointee.error = arena.message(message) }
    (wire.pointee.n_epochs, wire.pointee.epochs) = arena.messages(self.epochs)
  }
}

extension NewswireV1.ListOffsetsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ListOffsetsRequest"
  package typealias Wire = Newswire__V1__ListOffsetsRequest
  package static let schema = MessageSchema(of: Newswire__V1__ListOffsetsRequest.self, newswire__v1__list_offsets_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ListOffsetsRequest>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.isolationLevel = .init(rawValue: Int32(bitPattern: wire.pointee.isolation_level.rawValue))
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ListOffsetsRequest>, in arena: Arena) {
    newswire__v1__list_offsets_request__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    wire.pointee.isolation_level = .init(UInt32(bitPattern: self.isolationLevel.rawValue))
  }
}

extension NewswireV1.ListOffsetsPartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ListOffsetsPartition"
  package typealias Wire = Newswire__V1__ListOffsetsPartition
  package static let schema = MessageSchema(of: Newswire__V1__ListOffsetsPartition.self, newswire__v1__list_offsets_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ListOffsetsPartition>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    switch wire.pointee.at_case.rawValue {
    case 4: self.at = .earliest(wire.pointee.earliest != 0)
    case 5: self.at = .latest(wire.pointee.latest != 0)
    case 6: self.at = .timestampMs(wire.pointee.timestamp_ms)
    case 7: self.at = .maxTimestamp(wire.pointee.max_timestamp != 0)
    default: self.at = nil
    }
    self.mayBeProvisional = wire.pointee.may_be_provisional != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ListOffsetsPartition>, in arena: Arena) {
    newswire__v1__list_offsets_partition__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    switch self.at {
    case .earliest(let value)?:
      wire.pointee.at_case = .init(4)
      wire.pointee.earliest = value ? 1 : 0
    case .latest(let value)?:
      wire.pointee.at_case = .init(5)
      wire.pointee.latest = value ? 1 : 0
    case .timestampMs(let value)?:
      wire.pointee.at_case = .init(6)
      wire.pointee.timestamp_ms = value
    case .maxTimestamp(let value)?:
      wire.pointee.at_case = .init(7)
      wire.pointee.max_timestamp = value ? 1 : 0
    case nil: break
    }
    wire.pointee.may_be_provisional = self.mayBeProvisional ? 1 : 0
  }
}

extension NewswireV1.ListOffsetsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ListOffsetsResponse"
  package typealias Wire = Newswire__V1__ListOffsetsResponse
  package static let schema = MessageSchema(of: Newswire__V1__ListOffsetsResponse.self, newswire__v1__list_offsets_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ListOffsetsResponse>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ListOffsetsResponse>, in arena: Arena) {
    newswire__v1__list_offsets_response__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireV1.ListedOffset: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ListedOffset"
  package typealias Wire = Newswire__V1__ListedOffset
  package static let schema = MessageSchema(of: Newswire__V1__ListedOffset.self, newswire__v1__listed_offset__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ListedOffset>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.offset = wire.pointee.offset_presence_case.rawValue == 4 ? .some(wire.pointee.offset) : nil
    self.timestampMs = wire.pointee.timestamp_ms
    self.leaderEpoch = wire.pointee.leader_epoch
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ListedOffset>, in arena: Arena) {
    newswire__v1__listed_offset__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    if let value = self.offset {
      wire.pointee.offset_presence_case = .init(4)
      wire.pointee.offset = value
    }
    wire.pointee.timestamp_ms = self.timestampMs
    wire.pointee.leader_epoch = self.leaderEpoch
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.AllocateProducerRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.AllocateProducerRequest"
  package typealias Wire = Newswire__V1__AllocateProducerRequest
  package static let schema = MessageSchema(of: Newswire__V1__AllocateProducerRequest.self, newswire__v1__allocate_producer_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__AllocateProducerRequest>) {
    CValue.assign(&self.transactionalID, wire.pointee.transactional_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__AllocateProducerRequest>, in arena: Arena) {
    newswire__v1__allocate_producer_request__init(wire)
    wire.pointee.transactional_id = arena.string(self.transactionalID)
  }
}

extension NewswireV1.AllocateProducerResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.AllocateProducerResponse"
  package typealias Wire = Newswire__V1__AllocateProducerResponse
  package static let schema = MessageSchema(of: Newswire__V1__AllocateProducerResponse.self, newswire__v1__allocate_producer_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__AllocateProducerResponse>) {
    self.producerID = wire.pointee.producer_id
    self.producerEpoch = wire.pointee.producer_epoch
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__AllocateProducerResponse>, in arena: Arena) {
    newswire__v1__allocate_producer_response__init(wire)
    wire.pointee.producer_id = self.producerID
    wire.pointee.producer_epoch = self.producerEpoch
  }
}

extension NewswireV1.DeleteRecordsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteRecordsRequest"
  package typealias Wire = Newswire__V1__DeleteRecordsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DeleteRecordsRequest.self, newswire__v1__delete_records_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteRecordsRequest>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteRecordsRequest>, in arena: Arena) {
    newswire__v1__delete_records_request__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireV1.DeleteRecordsPartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteRecordsPartition"
  package typealias Wire = Newswire__V1__DeleteRecordsPartition
  package static let schema = MessageSchema(of: Newswire__V1__DeleteRecordsPartition.self, newswire__v1__delete_records_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteRecordsPartition>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    switch wire.pointee.before_case.rawValue {
    case 4: self.before = .beforeOffset(wire.pointee.before_offset)
    case 5: self.before = .everything(wire.pointee.everything != 0)
    default: self.before = nil
    }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteRecordsPartition>, in arena: Arena) {
    newswire__v1__delete_records_partition__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    switch self.before {
    case .beforeOffset(let value)?:
      wire.pointee.before_case = .init(4)
      wire.pointee.before_offset = value
    case .everything(let value)?:
      wire.pointee.before_case = .init(5)
      wire.pointee.everything = value ? 1 : 0
    case nil: break
    }
  }
}

extension NewswireV1.DeleteRecordsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteRecordsResponse"
  package typealias Wire = Newswire__V1__DeleteRecordsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DeleteRecordsResponse.self, newswire__v1__delete_records_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteRecordsResponse>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteRecordsResponse>, in arena: Arena) {
    newswire__v1__delete_records_response__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireV1.DeletedRecords: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeletedRecords"
  package typealias Wire = Newswire__V1__DeletedRecords
  package static let schema = MessageSchema(of: Newswire__V1__DeletedRecords.self, newswire__v1__deleted_records__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeletedRecords>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.logStartOffset = wire.pointee.log_start_offset
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeletedRecords>, in arena: Arena) {
    newswire__v1__deleted_records__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.log_start_offset = self.logStartOffset
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.DescribeLogsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeLogsRequest"
  package typealias Wire = Newswire__V1__DescribeLogsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DescribeLogsRequest.self, newswire__v1__describe_logs_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeLogsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.includeSegments = wire.pointee.include_segments != 0
    self.pageSize = wire.pointee.page_size
    CValue.assign(&self.pageToken, wire.pointee.page_token)
    self.checksum = wire.pointee.checksum.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeLogsRequest>, in arena: Arena) {
    newswire__v1__describe_logs_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.include_segments = self.includeSegments ? 1 : 0
    wire.pointee.page_size = self.pageSize
    wire.pointee.page_token = arena.string(self.pageToken)
    if let message = self.checksum { wire.pointee.checksum = arena.message(message) }
  }
}

extension NewswireV1.ChecksumRange: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ChecksumRange"
  package typealias Wire = Newswire__V1__ChecksumRange
  package static let schema = MessageSchema(of: Newswire__V1__ChecksumRange.self, newswire__v1__checksum_range__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ChecksumRange>) {
    self.startOffset = wire.pointee.start_offset
    self.endOffset = wire.pointee.end_offset
    self.bytesMax = wire.pointee.bytes_max
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ChecksumRange>, in arena: Arena) {
    newswire__v1__checksum_range__init(wire)
    wire.pointee.start_offset = self.startOffset
    wire.pointee.end_offset = self.endOffset
    wire.pointee.bytes_max = self.bytesMax
  }
}

extension NewswireV1.DescribeLogsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeLogsResponse"
  package typealias Wire = Newswire__V1__DescribeLogsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DescribeLogsResponse.self, newswire__v1__describe_logs_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeLogsResponse>) {
    self.brokerID = wire.pointee.broker_id
    CValue.assign(&self.folders, wire.pointee.folders, wire.pointee.n_folders)
    CValue.assign(&self.logs, wire.pointee.logs, wire.pointee.n_logs)
    CValue.assign(&self.nextPageToken, wire.pointee.next_page_token)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeLogsResponse>, in arena: Arena) {
    newswire__v1__describe_logs_response__init(wire)
    wire.pointee.broker_id = self.brokerID
    (wire.pointee.n_folders, wire.pointee.folders) = arena.messages(self.folders)
    (wire.pointee.n_logs, wire.pointee.logs) = arena.messages(self.logs)
    wire.pointee.next_page_token = arena.string(self.nextPageToken)
  }
}

extension NewswireV1.LogFolder: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.LogFolder"
  package typealias Wire = Newswire__V1__LogFolder
  package static let schema = MessageSchema(of: Newswire__V1__LogFolder.self, newswire__v1__log_folder__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__LogFolder>) {
    CValue.assign(&self.folderID, wire.pointee.folder_id)
    CValue.assign(&self.path, wire.pointee.path)
    self.totalBytes = wire.pointee.total_bytes
    self.freeBytes = wire.pointee.free_bytes
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__LogFolder>, in arena: Arena) {
    newswire__v1__log_folder__init(wire)
    wire.pointee.folder_id = arena.bytes(self.folderID)
    wire.pointee.path = arena.string(self.path)
    wire.pointee.total_bytes = self.totalBytes
    wire.pointee.free_bytes = self.freeBytes
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.LogDescription: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.LogDescription"
  package typealias Wire = Newswire__V1__LogDescription
  package static let schema = MessageSchema(of: Newswire__V1__LogDescription.self, newswire__v1__log_description__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__LogDescription>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    CValue.assign(&self.folderID, wire.pointee.folder_id)
    self.leader = wire.pointee.leader != 0
    self.leaderEpoch = wire.pointee.leader_epoch
    self.sizeBytes = wire.pointee.size_bytes
    self.logStartOffset = wire.pointee.log_start_offset
    self.logEndOffset = wire.pointee.log_end_offset
    self.highWatermark = wire.pointee.high_watermark
    self.syncedOffset = wire.pointee.synced_offset
    self.segmentCount = wire.pointee.segment_count
    CValue.assign(&self.segments, wire.pointee.segments, wire.pointee.n_segments)
    self.lastEpoch = wire.pointee.last_epoch
    self.checksum = wire.pointee.checksum.map { .init(wire: $0) }
    self.error = wire.pointee.error.map { .init(wire: $0) }
    self.compaction = wire.pointee.compaction.map { .init(wire: $0) }
    self.scrub = wire.pointee.scrub.map { .init(wire: $0) }
    self.partlyReadable = wire.pointee.partly_readable != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__LogDescription>, in arena: Arena) {
    newswire__v1__log_description__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.folder_id = arena.bytes(self.folderID)
    wire.pointee.leader = self.leader ? 1 : 0
    wire.pointee.leader_epoch = self.leaderEpoch
    wire.pointee.size_bytes = self.sizeBytes
    wire.pointee.log_start_offset = self.logStartOffset
    wire.pointee.log_end_offset = self.logEndOffset
    wire.pointee.high_watermark = self.highWatermark
    wire.pointee.synced_offset = self.syncedOffset
    wire.pointee.segment_count = self.segmentCount
    (wire.pointee.n_segments, wire.pointee.segments) = arena.messages(self.segments)
    wire.pointee.last_epoch = self.lastEpoch
    if let message = self.checksum { wire.pointee.checksum = arena.message(message) }
    if let message = self.error { wire.pointee.error = arena.message(message) }
    if let message = self.compaction { wire.pointee.compaction = arena.message(message) }
    if let message = self.scrub { wire.pointee.scrub = arena.message(message) }
    wire.pointee.partly_readable = self.partlyReadable ? 1 : 0
  }
}

extension NewswireV1.LogChecksum: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.LogChecksum"
  package typealias Wire = Newswire__V1__LogChecksum
  package static let schema = MessageSchema(of: Newswire__V1__LogChecksum.self, newswire__v1__log_checksum__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__LogChecksum>) {
    self.startOffset = wire.pointee.start_offset
    self.endOffset = wire.pointee.end_offset
    self.sizeBytes = wire.pointee.size_bytes
    self.crc32c = wire.pointee.crc32c
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__LogChecksum>, in arena: Arena) {
    newswire__v1__log_checksum__init(wire)
    wire.pointee.start_offset = self.startOffset
    wire.pointee.end_offset = self.endOffset
    wire.pointee.size_bytes = self.sizeBytes
    wire.pointee.crc32c = self.crc32c
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.SegmentDescription: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.SegmentDescription"
  package typealias Wire = Newswire__V1__SegmentDescription
  package static let schema = MessageSchema(of: Newswire__V1__SegmentDescription.self, newswire__v1__segment_description__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__SegmentDescription>) {
    self.baseOffset = wire.pointee.base_offset
    self.endOffset = wire.pointee.end_offset
    self.sizeBytes = wire.pointee.size_bytes
    self.maxTimestampMs = wire.pointee.max_timestamp_ms
    self.active = wire.pointee.active != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__SegmentDescription>, in arena: Arena) {
    newswire__v1__segment_description__init(wire)
    wire.pointee.base_offset = self.baseOffset
    wire.pointee.end_offset = self.endOffset
    wire.pointee.size_bytes = self.sizeBytes
    wire.pointee.max_timestamp_ms = self.maxTimestampMs
    wire.pointee.active = self.active ? 1 : 0
  }
}
