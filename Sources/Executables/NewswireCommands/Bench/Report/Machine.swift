internal import Glibc
internal import Runtime
internal import Transport

/// The machine on which a measurement was made.
struct Machine: Hashable, Sendable {
  let cores: Int
  let processor: String
  let memoryMegabytes: Int64
  let system: String
  /// The load average of the last minute before the measurement.
  let load: Double

  /// Describes this machine.
  static func current() -> Machine {
    var name = utsname()
    uname(&name)
    func text<Field>(_ field: Field) -> String {
      withUnsafeBytes(of: field) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
    }
    return Machine(
      cores: Cores.count, processor: processorName() ?? text(name.machine),
      memoryMegabytes: Int64(sysconf(Int32(_SC_PHYS_PAGES))) * Int64(sysconf(Int32(_SC_PAGESIZE))) / 1_000_000,
      system: "\(text(name.sysname)) \(text(name.release)) \(text(name.machine))",
      load: SystemText.read("/proc/loadavg").flatMap { Double($0.prefix { $0 != " " }) } ?? 0)
  }

  private static func processorName() -> String? {
    SystemText.read("/proc/cpuinfo")?.split(separator: "\n").first { $0.hasPrefix("model name") }
      .flatMap { $0.split(separator: ":").dropFirst().first }
      .map { String($0.drop { $0 == " " }) }
  }

  /// What is the same for each run on this machine.
  var traits: [JSON.Member] {
    [
      .init(name: "cores", value: JSON(cores)), .init(name: "processor", value: .string(processor)),
      .init(name: "system", value: .string(system)), .init(name: "aes_gcm", value: .string(TLSContext.cipherLibrary)),
    ]
  }

  /// The machine as JSON.
  var json: JSON {
    .object(
      traits + [
        .init(name: "memory_megabytes", value: JSON(memoryMegabytes)), .init(name: "load_before", value: JSON(load)),
      ])
  }
}
