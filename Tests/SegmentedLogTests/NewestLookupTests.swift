import Model
import RecordBatch
import SegmentedLog
import Simulation
import Testing

@Suite("The latest timestamp among the records that can be read")
struct NewestLookupTests {
  @Test("it is found from every start to every limit, in any order of timestamps", arguments: [1, 7, 60] as [Int64])
  func everyRange(step: Int64) throws {
    let host = try SimulatedHost(LogConfiguration(segmentBytesMax: 700, indexIntervalBytes: 100, retentionAge: nil))
    let times = (0..<60).map { Timestamp(1000 + $0 * step % 61) }
    for first in stride(from: 0, to: times.count, by: 3) {
      var builder = RecordBatchBuilder()
      for time in times[first..<first + 3] { builder.append(key: nil, value: [1], timestamp: time) }
      try host.append(try builder.build())
    }
    try host.perform()
    #expect(host.log.segmentsCount > 2)
    for start in 0...times.count {
      host.ask { log, effects in log.deleteRecords(before: Offset(Int64(start)), now: Timestamp(0), into: &effects) }
      try host.perform()
      for limit in stride(from: 0, through: times.count, by: 3) {
        let found = try host.log.newestLookup(below: Offset(Int64(limit))).perform(on: host.disk, decompressor: nil)
        #expect(found == times[start..<max(start, limit)].max(), "from \(start) to \(limit)")
      }
    }
  }
}
