import Model

/// A broker's disk folder, which keeps replicas as `LogFolder` does.
final class SimulatedFolder {
  let id: UUID128
  /// False if the next process will start without it.
  var isMounted = true
  /// The last registration under which it was usable.
  var epoch = BrokerEpoch(0)
  /// The files of each replica.
  var disks: [TopicPartition: SimulatedDisk] = [:]
  /// The replicas that have been created here, and not been removed since.
  private(set) var held: Set<TopicPartition> = []
  /// The same as it is on disk, where removals arrive later.
  private var listed: Set<TopicPartition> = []
  private var aside: [TopicPartition: SimulatedDisk] = [:]

  init(_ id: UUID128) { self.id = id }

  var sortedDisks: [(key: TopicPartition, value: SimulatedDisk)] { disks.sorted { $0.key < $1.key } }

  /// Opens the folder for a new process, and takes back the replicas that were put aside.
  func open() {
    disks.merge(aside) { present, _ in present }
    aside = [:]
    held = listed.union(disks.keys)
    writeList()
  }

  /// Ends the faults of all replicas' files, including those put aside, which the next process takes back.
  func heal() {
    for disk in Array(disks.values) + aside.values { (disk.bytesMax, disk.failingSync) = (.max, nil) }
  }

  func writeList() { listed = held }

  /// The files of a replica, which are new if it has none.
  func disk(of place: TopicPartition) -> SimulatedDisk {
    let disk = disks[place] ?? SimulatedDisk()
    disks[place] = disk
    aside[place] = nil
    held.insert(place)
    writeList()
    return disk
  }

  /// Removes a replica until the next start.
  func setAside(_ place: TopicPartition) {
    aside[place] = disks.removeValue(forKey: place)
    aside[place]?.mayBeOutdated = true
    held.remove(place)
  }

  func delete(_ place: TopicPartition) {
    setAside(place)
    aside[place] = nil
  }
}
