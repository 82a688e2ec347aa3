import Bytes
import Messages
import Testing

@Suite("Records that are encoded apart from their response")
struct RecordPackerTests {
  private typealias API = NewswireV1

  private let records = [
    API.Record(),
    API.Record(offset: 1, timestampMs: -1, key: [], value: []),
    API.Record(offset: 300, timestampMs: 1 << 41, key: [1], value: Array(repeating: 2, count: 20_000)),
    API.Record(offset: .max, headers: [.init(key: ""), .init(key: "ä", value: []), .init(key: "b", value: [3])]),
  ]

  private func append(_ record: NewswireV1.Record, to packer: inout RecordPacker) -> Bool {
    var lent: [ByteSlice] = []
    func lend(_ bytes: [UInt8]) -> UnsafeRawBufferPointer {
      lent.append(ByteSlice(bytes))
      return lent[lent.count - 1].withUnsafeBytes { $0 }
    }
    defer { withExtendedLifetime(lent) {} }
    return packer.append(
      offset: record.offset, timestampMs: record.timestampMs, key: record.key.map(lend), value: record.value.map(lend),
      headers: record.headers.map { (lend(Array($0.key.utf8)), $0.value.map(lend)) })
  }

  private func packed(_ records: [NewswireV1.Record], for field: PackedRecords.Field) -> PackedRecords {
    var packer = RecordPacker(for: field, weightMax: .max)
    for record in records { #expect(append(record, to: &packer)) }
    return packer.finish()
  }

  @Test("they are the bytes that the response would have had")
  func sameBytes() {
    #expect(packed(records, for: .consumed).bytes.array == API.ConsumeResponse(records: records).serialized)
    #expect(packed(records, for: .fetched).bytes.array == API.FetchedPartition(records: records).serialized)
  }

  @Test("they can be taken from another broker's answer, wherever they stand in it")
  func consumedApart() throws {
    let rest = API.ConsumeResponse(topic: "t", nextOffset: 7)
    let (first, others) = (packed([records[0]], for: .consumed), packed(Array(records[1...]), for: .consumed))
    let (head, all) = (ByteSlice(rest.serialized), packed(records, for: .consumed))
    for pieces in [[head, all.bytes], [all.bytes, head], [first.bytes, head, others.bytes]] {
      let message = ByteSlice(joining: pieces)
      let (response, found) = try API.ConsumeResponse.decode(apart: message)
      #expect(response == rest && found.bytes == all.bytes && found.weight == all.weight)
      #expect(found.bytes.storage !== message.storage)
    }
  }

  @Test("each partition of a fetch keeps its own")
  func fetchedApart() throws {
    let lists = [records, [], [records[3]]]
    let whole = API.FetchResponse(partitions: lists.map { .init(topic: "t", nextOffset: 9, records: $0) })
    let (response, found) = try API.FetchResponse.decode(apart: ByteSlice(whole.serialized))
    #expect(response.partitions == lists.map { _ in .init(topic: "t", nextOffset: 9) })
    #expect(found.map(\.bytes) == lists.map { packed($0, for: .fetched).bytes })
    #expect(found.map(\.weight) == lists.map { packed($0, for: .fetched).weight })
  }

  @Test("batches that are passed on are not copied")
  func batchesApart() throws {
    let batches = Payload.bytes(ByteSlice([1, 2, 3]))
    let consumed = ByteSlice(API.ConsumeResponse(topic: "t", batches: batches).serialized)
    #expect(try API.ConsumeResponse.decode(apart: consumed).0.batches.slice?.storage === consumed.storage)
    let fetched = ByteSlice(API.FetchResponse(partitions: [.init(), .init(topic: "t")], batches: batches).serialized)
    #expect(try API.FetchResponse.decode(apart: fetched).0.batches.slice?.storage === fetched.storage)
  }

  @Test("broken records are not passed on", arguments: [[0x62, 3, 8], [0x60, 1], [0x62, 2, 0x2A, 5], [0x62, 1, 0]])
  func brokenApart(bytes: [UInt8]) {
    #expect(throws: MessageError.self) { try API.ConsumeResponse.decode(apart: ByteSlice(bytes)) }
  }

  @Test("a response in pieces is the response", arguments: [0, 127, 128, 16_383, 16_384])
  func inPieces(count: Int) throws {
    let bytes = [UInt8](repeating: 7, count: count)
    var response = API.FetchResponse(partitions: [.init(topic: "a"), .init(), .init(topic: "b")])
    let pieces = response.pieces(records: [
      [packed([.init(value: bytes)], for: .fetched).bytes, packed(records, for: .fetched).bytes], [], [],
    ])
    response.partitions[0].records = [.init(value: bytes)] + records
    #expect(try API.FetchResponse(decoding: ByteSlice(joining: pieces)) == response)
  }

  @Test("only the first record may exceed the limit")
  func limit() {
    var packer = RecordPacker(for: .consumed, weightMax: 100)
    #expect(append(records[2], to: &packer) && !append(records[0], to: &packer))
    #expect(packer.finish().bytes == packed([records[2]], for: .consumed).bytes)
    #expect((0..<5).map { _ in append(records[0], to: &packer) } == [true, true, true, false, false])
    #expect(packer.finish().weight == 3 * 26 && packer.finish().bytes.isEmpty)
  }

  @Test("a header's key that is not text is replaced, and counts as what it has become")
  func notText() throws {
    var packer = RecordPacker(for: .consumed, weightMax: .max)
    let key = [UInt8](repeating: 0xFF, count: 100) + [0]
    _ = key.withUnsafeBytes { packer.append(offset: 0, timestampMs: 0, key: nil, value: nil, headers: [($0, nil)]) }
    let found = packer.finish()
    let header = try API.ConsumeResponse(decoding: found.bytes).records.first?.headers.first
    #expect(header?.key == String(repeating: "\u{FFFD}", count: 101) && found.weight > 303)
  }

  @Test("memory that was expected in vain is not held")
  func tight() {
    var packer = RecordPacker(for: .consumed, weightMax: 1 << 20)
    packer.expect(1 << 20)
    #expect(append(records[1], to: &packer))
    #expect(packer.finish().bytes.storage?.capacity ?? .max < 100)
  }

  @Test("the largest response of the smallest records or headers can be decoded", arguments: [0, 100])
  func smallest(headersCount: Int) throws {
    let record = API.Record(
      offset: 1, timestampMs: 1, key: [], value: [],
      headers: Array(repeating: .init(key: "k", value: []), count: headersCount))
    let one = packed([record], for: .consumed)
    let count = (7 << 19) / one.weight
    let response = try API.ConsumeResponse(decoding: ByteSlice(joining: Array(repeating: one.bytes, count: count)))
    #expect(response.records.count == count)
  }
}
