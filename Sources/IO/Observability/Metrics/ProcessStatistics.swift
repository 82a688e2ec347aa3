import Glibc

extension Metrics {
  /// Adds the standard process metrics: memory, CPU time, open files and start time.
  public func addProcessMetrics() {
    let startedAt = Double(clock(CLOCK_REALTIME)) / 1e9
    observe(
      GaugeDescription("process_start_time_seconds", "Start time of the process, in seconds since 1970."),
      read: { startedAt })
    observe(
      GaugeDescription("process_resident_memory_bytes", "Resident memory of the process, in bytes."),
      read: { Double(ProcessStatistics.residentBytes) })
    observe(
      CounterDescription("process_cpu_seconds_total", "CPU time used by the process, in seconds."),
      read: { ProcessStatistics.processorSeconds })
    observe(
      GaugeDescription("process_open_fds", "Open file descriptors."),
      read: { Double(ProcessStatistics.openDescriptors) })
    observe(
      GaugeDescription("process_max_fds", "Maximum number of open file descriptors."),
      read: { Double(ProcessStatistics.descriptorsMax) })
  }
}

/// The operating system's statistics about this process.
public enum ProcessStatistics {
  /// Resident memory in bytes; 0 if unknown.
  public static var residentBytes: Int {
    guard let file = fopen("/proc/self/statm", "re") else { return 0 }
    defer { fclose(file) }
    var line = [CChar](repeating: 0, count: 128)
    guard fgets(&line, Int32(line.count), file) != nil else { return 0 }
    let words = String(decoding: line.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self).split(
      separator: " ")
    return words.count > 1 ? (Int(words[1]) ?? 0) * Int(sysconf(Int32(_SC_PAGESIZE))) : 0
  }

  /// CPU time used, in user and kernel mode.
  public static var processorSeconds: Double { Double(clock(CLOCK_PROCESS_CPUTIME_ID)) / 1e9 }

  /// The number of open descriptors; 0 if unknown.
  public static var openDescriptors: Int {
    guard let folder = opendir("/proc/self/fd") else { return 0 }
    defer { closedir(folder) }
    var count = 0
    while let entry = readdir(folder) {
      if entry.pointee.d_name.0 != CChar(bitPattern: UInt8(ascii: ".")) { count += 1 }
    }
    return max(0, count - 1)
  }

  /// The maximum number of open descriptors.
  public static var descriptorsMax: Int {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return 0 }
    return Int(clamping: limit.rlim_cur)
  }
}
