internal import CShims

/// How many cores a process can keep busy.
///
/// libuv's answer depends on its version: it ignores a container's CPU quota, or multiplies it by the container's weight.
public enum Cores {
  /// Those that this process may run on, or fewer if a CPU quota allows no more.
  public static let count = min(Int(newswire_allowed_cores()), quota(reading: kernelText) ?? .max)

  /// The lowest CPU quota of this process's control groups and their parents, in cores, rounded up; nil without one.
  static func quota(reading read: (String) -> String?) -> Int? {
    var quotas: [Int?] = []
    // Each line is "hierarchy:controllers:path". Version 2 has a single hierarchy, and names no controllers.
    for line in read("/proc/self/cgroup")?.split(separator: "\n") ?? [] {
      let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard fields.count == 3, fields[1].isEmpty || fields[1].split(separator: ",").contains("cpu") else { continue }
      let (root, files) =
        fields[1].isEmpty
        ? ("/sys/fs/cgroup", ["cpu.max"]) : ("/sys/fs/cgroup/cpu", ["cpu.cfs_quota_us", "cpu.cfs_period_us"])
      // A container may see its own group as the root, and nothing below it.
      let names = fields[2].split(separator: "/")
      for depth in 0...names.count {
        let folder = root + names.prefix(depth).map { "/\($0)" }.joined()
        quotas.append(cores(in: files.compactMap { read("\(folder)/\($0)") }.joined(separator: " ")))
      }
    }
    return quotas.compactMap { $0 }.min()
  }

  /// `text` has the time allowed in each period, or "max" or -1 for any, and then the length of that period.
  private static func cores(in text: String) -> Int? {
    let numbers = text.split(whereSeparator: \.isWhitespace).compactMap { UInt64($0) }
    guard numbers.count == 2, numbers[0] > 0, numbers[1] > 0 else { return nil }
    return Int(clamping: (numbers[0] - 1) / numbers[1] + 1)
  }
}
