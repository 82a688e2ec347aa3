import Model
import Testing

@Suite("Model")
struct ModelTests {
  @Test(
    "murmur2 agrees with Kafka's Java client",
    arguments: [
      ("21", -973_932_308), ("foobar", -790_332_482), ("a-little-bit-long-string", -985_981_536),
      ("a-little-bit-longer-string", -1_486_304_829), ("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58_897_971),
      ("abc", 479_470_107),
    ] as [(String, Int32)])
  func murmur2Vectors(key: String, hash: Int32) {
    #expect(murmur2(Array(key.utf8)) == hash)
  }

  @Test("a group's shard is Java's String.hashCode modulo the shard count")
  func groupShards() {
    #expect(javaHashCode("hello") == 99_162_322)
    #expect(javaHashCode("polygenelubricants") == .min)
    #expect(groupShard(of: "hello", shardCount: 50) == PartitionIndex(22))
    #expect(groupShard(of: "polygenelubricants", shardCount: 50) == PartitionIndex(0))
  }

  @Test("a UUID survives its text and its bytes, and nothing else is taken for one")
  func uuidForms() throws {
    let id = try #require(UUID128("0f8fad5b-d9cb-469f-a165-70867728950e"))
    #expect(id.description == "0f8fad5b-d9cb-469f-a165-70867728950e")
    #expect(UUID128(bytes: id.bytes) == id && UUID128(id.description.uppercased()) == id)
    #expect(UUID128(bytes: id.bytes.dropLast()) == nil)
    for wrong in [
      "", "0f8fad5bd9cb469fa16570867728950e", "0f8fad5b-d9cb-469f-a165-70867728950g",
      "+f8fad5b-d9cb-469f-a165-70867728950e", "0f8fad5-bd9cb-469f-a165-70867728950e",
      "0f8fad5b0d9cb-469f-a165-70867728950e",
    ] {
      #expect(UUID128(wrong) == nil, "\(wrong)")
    }
  }

  @Test(
    "topic names that Kafka refuses are refused",
    arguments: ["", ".", "..", "a b", "naïve", "a/b", String(repeating: "x", count: 250)])
  func wrongNames(name: String) {
    #expect(throws: InvalidName.self) { try TopicName(name) }
  }

  @Test("names that start with two underscores belong to the cluster")
  func internalNames() throws {
    #expect(try TopicName("__consumer_offsets").isInternal)
    #expect(try !TopicName("_orders.v1-x").isInternal)
  }

  @Test("times are written as the calendar has them")
  func times() {
    #expect(Timestamp(0).text == "1970-01-01T00:00:00.000Z")
    #expect(Timestamp(951_782_399_999).text == "2000-02-28T23:59:59.999Z")
    #expect(Timestamp(951_782_400_000).text == "2000-02-29T00:00:00.000Z")
    #expect(Timestamp(1_795_422_473_928).text == "2026-11-23T08:27:53.928Z")
    #expect(Timestamp(4_107_542_400_000).text == "2100-03-01T00:00:00.000Z")
    #expect(Timestamp(-1).text == "1969-12-31T23:59:59.999Z")
    #expect(Timestamp(-47_161_958_400_000).text == "0475-07-01T00:00:00.000Z")
    #expect(Timestamp(.min).text == "-292275055-05-16T16:47:04.192Z")
  }

  @Test("a moment saturates instead of overflowing")
  func instants() {
    #expect(Instant(.max) + .seconds(1) == Instant(.max))
    #expect(Instant(5) + .nanoseconds(7) == Instant(12))
    #expect(Instant(12) - Instant(5) == .nanoseconds(7))
    #expect(Duration.seconds(Int64.max).nanoseconds == .max)
    #expect((Duration.nanoseconds(Int64.max) + .nanoseconds(1)).nanoseconds == .max)
    #expect((Duration.milliseconds(Int64.min) - .milliseconds(1)).milliseconds == .min)
    #expect(Duration.milliseconds(1500).milliseconds == 1500)
  }

  @Test("every reason of the catalogue says what to do, and none is published as OK")
  func catalogue() {
    for reason in ErrorReason.allCases {
      #expect(!reason.entry.advice.isEmpty)
      #expect(reason.entry.code != .ok)
    }
  }
}
