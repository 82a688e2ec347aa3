import DiskIO
import Model
import Testing

@testable import BrokerService
@testable import SegmentedLog

@Suite("Which replica is read through next")
struct ScrubScheduleTests {
  private let places = (0..<3).map { index in
    TopicPartition(topic: UUID128(high: 1, low: 1), partition: PartitionIndex(Int32(index)))
  }

  private let version = LogVersion(LogIdentity(), generation: 0)

  private func place(_ offset: Int64, _ position: Int) -> SegmentCheck.CheckedPlace {
    SegmentCheck.CheckedPlace(
      position: LogPosition(offset: Offset(offset), segment: SegmentID(Offset(0)), position: position), records: 0,
      version: version)
  }

  private func replicas(_ places: [TopicPartition]) -> PartitionMap<Void> {
    places.reduce(into: PartitionMap()) { $0[$1] = () }
  }

  private func after(_ seconds: Int64) -> Instant { Instant(seconds * 1_000_000_000) }

  @Test("a pass that is put off goes on in a later round, once its replica is ready")
  func putOff() {
    let all = places.reduce(into: PartitionMap()) { $0[$1] = $1 }
    var schedule = ScrubSchedule(interval: .seconds(100))
    #expect(schedule.next(among: all, at: after(0)) == places[0])
    schedule.reached(place(7, 70), reading: 70, of: 700)
    schedule.putOff()
    #expect(schedule.next(among: all, at: after(1)) { $0 == places[2] } == places[2])
    #expect(schedule.firstOffset == .zero)
    schedule.passed(at: after(1))
    #expect(schedule.next(among: all, at: after(2)) { $0 == places[2] } == nil)
    #expect(schedule.next(among: all, at: after(3)) == places[0])
    #expect(schedule.firstOffset == Offset(7))
    schedule.passed(at: after(3))
    #expect(schedule.next(among: all, at: after(103)) { $0 == places[0] } == places[0])
    #expect(schedule.firstOffset == .zero)
  }

  @Test("every replica in turn, each as a whole, and again only when it is due")
  func turns() {
    var schedule = ScrubSchedule(interval: .seconds(100))
    for (second, place) in places.enumerated() {
      #expect(schedule.next(among: replicas(places), at: after(Int64(second))) == place)
      let reached = self.place(7, 70)
      schedule.reached(reached, reading: 70, of: 70)
      #expect(schedule.next(among: replicas([]), at: after(Int64(second))) == place)
      #expect(schedule.current?.reached == reached)
      schedule.passed(at: after(Int64(second)))
    }
    #expect(schedule.next(among: replicas(places), at: after(99)) == nil)
    #expect(schedule.next(among: replicas(places), at: after(102)) == places[0])
    #expect(schedule.current?.reached == nil)
    schedule.passed(at: after(102))
    #expect(schedule.next(among: replicas(places), at: after(103)) == places[1])
  }

  @Test("one whose pass is to be repeated is due at once")
  func repeated() {
    var schedule = ScrubSchedule(interval: .seconds(100))
    while schedule.next(among: replicas(places), at: after(0)) != nil { schedule.passed(at: after(0)) }
    schedule.repeatPass(of: places[1])
    #expect(schedule.next(among: replicas(places), at: after(1)) == places[1])
  }

  @Test("a pass ends when it has read more than the log held at first, however fast that grows")
  func growing() {
    var schedule = ScrubSchedule(interval: .seconds(100))
    for next in places {
      #expect(schedule.next(among: replicas(places), at: after(0)) == next)
      for piece in 1...4 {
        #expect(!schedule.hasReadEnough)
        schedule.reached(place(Int64(piece), 100 * piece), reading: 100, of: 300 * piece)
      }
      #expect(schedule.hasReadEnough)
      schedule.passed(at: after(0))
    }
  }

  @Test("the first round can begin anywhere, and leaves none out")
  func beginning() {
    var schedule = ScrubSchedule(interval: .seconds(100), firstShare: 0.5)
    for place in [places[1], places[2], places[0], nil] {
      #expect(schedule.next(among: replicas(places), at: after(0)) == place)
      schedule.passed(at: after(0))
    }
  }

  @Test("a bookmark follows the round, and only the first pass begins at its offset")
  func bookmarks() {
    var schedule = ScrubSchedule(interval: .seconds(100))
    let recalled = ScrubBookmark(places[1], at: Offset(5))
    schedule.resume(at: recalled)
    #expect(schedule.next(among: replicas([]), at: after(0)) == nil && schedule.bookmark == recalled)
    #expect(schedule.next(among: replicas(places), at: after(0)) == places[1])
    #expect(schedule.firstOffset == Offset(5) && schedule.bookmark == recalled)
    schedule.reached(place(7, 70), reading: 70, of: 700)
    #expect(schedule.bookmark == ScrubBookmark(places[1], at: Offset(7)))
    schedule.passed(at: after(0))
    for next in [places[2], places[0]] {
      #expect(schedule.bookmark == ScrubBookmark(next, at: .zero))
      #expect(schedule.next(among: replicas(places), at: after(1)) == next)
      schedule.passed(at: after(1))
    }
    #expect(schedule.bookmark == nil)
    #expect(schedule.next(among: replicas(places), at: after(100)) == places[1] && schedule.firstOffset == .zero)
  }

  @Test("a bookmark in a replica that is gone leads to the start of the next one")
  func bookmarkGone() {
    var schedule = ScrubSchedule(interval: .seconds(100))
    schedule.resume(at: ScrubBookmark(places[1], at: Offset(5)))
    #expect(schedule.next(among: replicas([places[0], places[2]]), at: after(0)) == places[2])
    #expect(schedule.firstOffset == .zero)
  }

  @Test("one that is new comes first, and one that is gone is forgotten")
  func changes() {
    var schedule = ScrubSchedule(interval: .seconds(1))
    #expect(schedule.next(among: replicas([places[1]]), at: after(0)) == places[1])
    schedule.passed(at: after(0))
    #expect(schedule.next(among: replicas([places[0], places[1]]), at: after(50)) == places[0])
    schedule.passed(at: after(51))
    #expect(schedule.next(among: replicas([places[2]]), at: after(51)) == places[2])
    schedule.passed(at: after(51))
    #expect(schedule.next(among: replicas([places[1]]), at: after(51)) == places[1])
  }
}
