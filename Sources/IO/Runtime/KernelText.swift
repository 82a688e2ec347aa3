internal import Glibc

/// The first 4 KiB of a file in /proc or /sys; nil if it is empty or cannot be read.
func kernelText(_ path: String) -> String? {
  let file = open(path, O_RDONLY | O_CLOEXEC)
  guard file >= 0 else { return nil }
  defer { close(file) }
  let text = String(unsafeUninitializedCapacity: 4096) { max(read(file, $0.baseAddress, $0.count), 0) }
  return text.isEmpty ? nil : text
}
