import CFaultyDisk
import Foundation
import Testing

/// Injects faults into system calls on files while it exists.
final class Fault {
  /// The kinds of faults.
  enum Kind: String, CaseIterable, Sendable {
    /// The call fails with an I/O error. A sync that fails loses all unsynced data.
    case broken
    /// The call fails after writing part of the bytes.
    case torn
    case full
    /// Only part of the bytes are read or written, without an error.
    case short
    case interrupted
    /// The process has too many open files.
    case tooManyFiles
    /// The call blocks until the fault ends.
    case held
    /// No fault: calls are only counted.
    case none

    /// The calls that the fault can affect.
    var calls: Int {
      switch self {
      case .broken, .none:
        faulty_open | faulty_read | faulty_write | faulty_sync | faulty_truncate | faulty_rename
          | faulty_remove | faulty_look | faulty_list | faulty_make_folder
      case .torn: faulty_write
      case .full: faulty_open | faulty_write | faulty_sync | faulty_truncate | faulty_rename | faulty_make_folder
      case .short, .interrupted: faulty_read | faulty_write
      case .tooManyFiles: faulty_open | faulty_list
      case .held: faulty_sync
      }
    }

    fileprivate var error: Int32 {
      switch self {
      case .broken, .torn: EIO
      case .full: ENOSPC
      case .short, .held, .none: 0
      case .interrupted: EINTR
      case .tooManyFiles: EMFILE
      }
    }
  }

  private let number: Int32
  /// The final report. After the end, the fault's number may be reused.
  private var last: (seen: Int, changed: Int, call: Int32, file: String)?

  /// Injects `kind` into `times` calls on files that match `pattern`, after `skipped` successful ones. With `isDirect`,
  /// only calls that bypass the page cache are affected.
  init(
    _ kind: Kind, _ pattern: String, calls: Int? = nil, after skipped: Int = 0, times: Int = 1, isDirect: Bool = false
  ) {
    let isPart = kind == .short || kind == .torn
    let flags =
      (kind == .held ? faulty_holds : kind == .broken ? faulty_loses : 0) | (isDirect ? faulty_is_direct : 0)
    number = faulty_begin(
      pattern,
      faulty_rule(
        calls: UInt32(calls ?? kind.calls), flags: UInt32(flags), error: kind.error, bytes_max: isPart ? 7 : -1,
        skipped: skipped, times: kind == .none ? 0 : times))
    precondition(number >= 0, "too many faults at once")
  }

  deinit { end() }

  /// Ends the fault: all calls work again.
  func end() {
    guard last == nil else { return }
    last = report
    faulty_end(number)
  }

  /// Runs `live` repeatedly, with the fault at a later call each time, until all `places` have been affected. `live`
  /// injects the fault after `skipped` calls, records where it occurred, and returns the number of calls.
  ///
  /// Thread scheduling varies, so a place missed in one round may be reached in another.
  static func everywhere(
    _ places: Set<String>, _ live: (_ skipped: Int, _ met: inout Set<String>) async throws -> Int
  ) async throws {
    var met: Set<String> = []
    for _ in 0..<5 {
      var number = 0
      while case let seen = try await live(number, &met), seen > number { number += 1 }
      if places.isSubset(of: met) { return }
    }
    Issue.record("only \(met.sorted())")
  }

  private var report: (seen: Int, changed: Int, call: Int32, file: String) {
    if let last { return last }
    var path = [CChar](repeating: 0, count: Int(PATH_MAX))
    faulty_last_file(number, &path, path.count)
    let file = path.withUnsafeBufferPointer { String(cString: $0.baseAddress!) }
    return (faulty_seen(number), faulty_changed(number), faulty_last_call(number), file)
  }

  /// How many calls it could have affected.
  var seenCount: Int { report.seen }

  /// How many calls it has affected.
  var changedCount: Int { report.changed }

  /// The file of the last affected call.
  var file: String { report.file }

  /// The last affected call and the kind of file, such as `write .log`; nil if there was none.
  var place: String? {
    let names = [
      faulty_open: "open", faulty_read: "read", faulty_write: "write", faulty_sync: "sync",
      faulty_truncate: "truncate", faulty_rename: "rename", faulty_remove: "remove", faulty_status: "status",
      faulty_look: "look", faulty_list: "list", faulty_make_folder: "make",
    ]
    guard let call = names[Int(report.call)] else { return nil }
    let name = URL(fileURLWithPath: file).lastPathComponent
    if let dot = name.lastIndex(of: ".") { return "\(call) \(name[dot...])" }
    return "\(call) \(["lock", "folder", "manifest", "epochs"].contains(name) ? name : "names")"
  }
}
