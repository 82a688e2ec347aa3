import Bytes
import Messages
import Testing

@Suite("The records of a request, in one piece of memory")
struct RecordListTests {
  private typealias API = NewswireV1

  private let records = [
    API.Record(),
    API.Record(timestampMs: -1, key: [], value: []),
    API.Record(timestampMs: 1 << 41, key: [1], value: Array(repeating: 2, count: 20_000)),
    API.Record(value: [4], headers: [.init(key: ""), .init(key: "ä", value: []), .init(key: "b", value: [3])]),
  ]

  private func read(_ list: RecordList) -> [NewswireV1.Record] {
    list.withEntries { entries in
      entries.map { entry in
        API.Record(
          timestampMs: entry.timestampMs, key: entry.key.map(Array.init), value: entry.value.map(Array.init),
          headers: entry.headers.map {
            API.Header(key: String(decoding: $0.key, as: UTF8.self), value: $0.value.map(Array.init))
          })
      }
    }
  }

  @Test("what is missing stays apart from what is empty")
  func contents() throws {
    let request = API.ProduceRequest(records: RecordList(records))
    #expect(read(request.records) == records)
    #expect(read(try API.ProduceRequest(decoding: request.serialized).records) == records)
  }

  @Test("they are encoded like any records")
  func sameBytes() {
    let records = records.filter { $0.serialized.count < 128 } + [API.Record(offset: 5)]
    let fields: [UInt8] = records.flatMap { [0x5A, UInt8($0.serialized.count)] + $0.serialized }
    #expect(API.ProduceRequest(records: RecordList(records)).serialized == fields)
  }

  @Test("it knows its sizes")
  func sizes() {
    let list = RecordList(records)
    #expect(list.count == 4 && list.headersCount == 3 && list.contentBytes == 20_006)
    #expect(list.withEntries { $0.map(\.contentBytes) } == [0, 0, 20_001, 5])
    #expect(list.withEntries { $0.map(\.index) } == [0, 1, 2, 3])
  }

  @Test("decoding into a request leaves nothing of its records, and changes no copy")
  func reused() throws {
    var request = API.ProduceRequest(records: RecordList(records))
    let kept = request
    for next in [[records[3]], [records[1]], [], records] {
      try request.decode(ByteSlice(API.ProduceRequest(records: RecordList(next)).serialized))
      #expect(read(request.records) == next && request.records == RecordList(next))
      #expect(read(kept.records) == records)
    }
  }
}
