import Glibc
import Model
import Runtime

@testable import DiskIO

/// Runs a target without libFuzzer, for tests: first with every input in some folders, then with mutations of them
/// until the time is over. The same seed gives the same mutations.
struct Replay {
  let target: FuzzTarget
  /// The file to which each input is written before it runs, so that a crashing one is preserved.
  let keptInput: String

  private var random: Seeded

  init(_ target: FuzzTarget, seed: UInt64, keptInput: String) {
    self.target = target
    self.keptInput = keptInput
    random = Seeded(seed)
  }

  /// Runs the target's own seeds and the files in `folders`, then mutations of them for `seconds` seconds.
  mutating func run(seconds: Int, folders: [String]) throws {
    let kept = open(keptInput, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
    guard kept >= 0 else { throw Unreadable(path: keptInput) }
    defer { close(kept) }
    let inputs = try target.seeds() + folders.flatMap { try files(in: $0) }
    for input in inputs { tryOut(input, kept) }
    let end = monotonicNow() + .seconds(seconds)
    while monotonicNow() < end {
      var input = inputs[Int.random(in: 0..<inputs.count, using: &random)]
      for _ in 0..<Int.random(in: 1...4, using: &random) { change(&input, inputs) }
      tryOut(Array(input.prefix(16 << 10)), kept)
    }
  }

  private func tryOut(_ input: [UInt8], _ kept: Int32) {
    guard ftruncate(kept, 0) == 0, pwrite(kept, input, input.count, 0) == input.count else {
      fatalError("cannot write \(keptInput)")
    }
    input.withUnsafeBytes { target.run($0) }
  }

  private mutating func change(_ input: inout [UInt8], _ others: [[UInt8]]) {
    let place = Int.random(in: 0...input.count, using: &random)
    switch Int.random(in: 0..<6, using: &random) {
    case 0 where place < input.count: input[place] ^= 1 << UInt8.random(in: 0..<8, using: &random)
    case 1 where place < input.count: input[place] = [0, 1, 0x7f, 0x80, 0xff].randomElement(using: &random)!
    case 2: input.insert(UInt8.random(in: 0...255, using: &random), at: place)
    case 3: input.removeSubrange(place..<min(input.count, place + Int.random(in: 1...16, using: &random)))
    case 4:
      let other = others[Int.random(in: 0..<others.count, using: &random)]
      input.replaceSubrange(place..., with: other.suffix(Int.random(in: 0...other.count, using: &random)))
    default:
      let number = [Int64.min, .max, -1, 0, 1 << 31, 1 << 32].randomElement(using: &random)!
      let bytes = withUnsafeBytes(of: number.bigEndian) { Array($0) }.suffix([2, 4, 8].randomElement(using: &random)!)
      input.replaceSubrange(place..<min(input.count, place + bytes.count), with: bytes)
    }
  }

  /// None if the folder does not exist: most targets have no findings.
  private func files(in folder: String) throws -> [[UInt8]] {
    guard try SystemCalls.size(folder) != nil else { return [] }
    return try SystemCalls.names(in: folder).sorted().compactMap {
      try SystemCalls.contents("\(folder)/\($0)", bytesMax: 1 << 20)
    }
  }

  private struct Unreadable: Error { let path: String }
}
