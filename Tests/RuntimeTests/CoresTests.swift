import Testing

@testable import Runtime

@Suite("The cores of a process")
struct CoresTests {
  private func quota(of groups: String, _ files: [String: String]) -> Int? {
    Cores.quota { $0 == "/proc/self/cgroup" ? groups : files[String($0.dropFirst("/sys/fs/cgroup/".count))] }
  }

  @Test(
    "are limited by a quota, rounded up",
    arguments: [
      ("800000 100000\n", 8), ("250000 100000\n", 3), ("1000 100000\n", 1), ("max 100000\n", nil), ("0 0\n", nil),
      ("100000\n", nil),
    ] as [(String, Int?)])
  func rounded(limit: String, cores: Int?) {
    #expect(quota(of: "0::/\n", ["cpu.max": limit, "cpu.weight": "39\n"]) == cores)
  }

  @Test("are limited by the lowest quota of its group and those above it")
  func nested() {
    let files = ["a/cpu.max": "400000 100000\n", "a/b:c/cpu.max": "600000 100000\n", "d/cpu.max": "100000 100000\n"]
    #expect(quota(of: "0::/a/b:c/e\n", files) == 4)
  }

  @Test("are limited in the first version of control groups too", arguments: [("200000\n", 2), ("-1\n", nil)])
  func firstVersion(limit: String, cores: Int?) {
    let files = [
      "cpu/cpu.cfs_quota_us": limit, "cpu/cpu.cfs_period_us": "100000\n",
      "cpu/other/cpu.cfs_quota_us": "100000\n", "cpu/other/cpu.cfs_period_us": "100000\n",
    ]
    #expect(quota(of: "3:cpuset:/other\n2:cpu,cpuacct:/docker/1f\n0::/\n", files) == cores)
  }

  @Test("are not limited where the kernel tells nothing")
  func unknown() {
    #expect(Cores.quota { _ in nil } == nil)
    #expect(Cores.count >= 1)
  }
}
