package import CMessages
import Glibc

/// Converts C values to Swift values. The input has been validated: lengths are correct and strings are UTF-8.
package enum CValue {
  package static func string(_ text: UnsafePointer<CChar>?) -> String {
    text.map { String(cString: $0) } ?? ""
  }

  package static func bytes(_ data: ProtobufCBinaryData) -> [UInt8] {
    Array(UnsafeBufferPointer(start: data.data, count: data.len))
  }

  package static func message<M: WireMessage>(_ wire: UnsafePointer<M.Wire>?) -> M {
    wire.map { M(wire: $0) } ?? M()
  }

  package static func message<M: WireMessage>(_ wire: UnsafeMutablePointer<M.Wire>?) -> M {
    message(UnsafePointer(wire))
  }

  package static func numbers<Number>(_ first: UnsafeMutablePointer<Number>?, _ count: Int) -> [Number] {
    Array(UnsafeBufferPointer(start: first, count: count))
  }

  package static func array<C, Element>(
    _ first: UnsafeMutablePointer<C>?, _ count: Int, _ convert: (C) -> Element
  ) -> [Element] {
    UnsafeBufferPointer(start: first, count: count).map(convert)
  }

  /// Converts the entries of a map. If a key occurs more than once, the last entry counts.
  package static func dictionary<Entry, Key: Hashable, Value>(
    _ first: UnsafeMutablePointer<UnsafeMutablePointer<Entry>?>?, _ count: Int,
    _ convert: (UnsafeMutablePointer<Entry>) -> (Key, Value)
  ) -> [Key: Value] {
    var result: [Key: Value] = [:]
    result.reserveCapacity(count)
    for case let entry? in UnsafeBufferPointer(start: first, count: count) {
      let (key, value) = convert(entry)
      result[key] = value
    }
    return result
  }
}

/// Overwrites Swift values with C values. A value's memory is kept if it can be.
extension CValue {
  package static func assign(_ target: inout String, _ text: UnsafePointer<CChar>?) {
    guard let text, text.pointee != 0 else { return target = "" }
    let isSame = target.withUTF8 {
      !$0.isEmpty && $0.count == strlen(text) && memcmp($0.baseAddress!, text, $0.count) == 0
    }
    if !isSame { target = string(text) }
  }

  package static func assign(_ target: inout [UInt8], _ data: ProtobufCBinaryData) {
    guard data.len > 0, data.len <= target.capacity else { return target = bytes(data) }
    // Ids repeat, and may be shared with whoever has kept the last one.
    if data.len == 16, target.count == 16, memcmp(target, data.data, 16) == 0 { return }
    target.replaceSubrange(target.indices, with: UnsafeBufferPointer(start: data.data, count: data.len))
  }

  package static func assign(_ target: inout [UInt8]?, _ data: ProtobufCBinaryData?) {
    guard let data else { return target = nil }
    var bytes = target.take() ?? []
    assign(&bytes, data)
    target = bytes
  }

  package static func assign<M: WireMessage>(
    _ target: inout [M], _ first: UnsafeMutablePointer<UnsafeMutablePointer<M.Wire>?>?, _ count: Int
  ) {
    let list = UnsafeBufferPointer(start: first, count: count)
    guard count == target.count else { return target = list.map { message($0) } }
    for index in list.indices {
      if let wire = list[index] { target[index].assign(wire) } else { target[index] = M() }
    }
  }
}

/// Converts Swift values to C values, allocated in the arena.
extension Arena {
  func allocate<C>(_ type: C.Type, _ count: Int = 1) -> UnsafeMutablePointer<C> {
    raw(MemoryLayout<C>.stride * count).bindMemory(to: type, capacity: count)
  }

  /// A null-terminated copy of the text. protobuf-c ends strings at the first NUL, so any inside become U+FFFD.
  package func string(_ text: String) -> UnsafeMutablePointer<CChar> {
    var text = text
    let copy = text.withUTF8(terminated)
    return strlen(copy) == text.utf8.count ? copy : string(withoutNUL(text))
  }

  /// A copy of the bytes, followed by a NUL.
  func terminated(_ utf8: UnsafeBufferPointer<UInt8>) -> UnsafeMutablePointer<CChar> {
    let copy = raw(utf8.count + 1)
    if let source = utf8.baseAddress { copy.copyMemory(from: source, byteCount: utf8.count) }
    copy.storeBytes(of: 0, toByteOffset: utf8.count, as: UInt8.self)
    return copy.assumingMemoryBound(to: CChar.self)
  }

  private func withoutNUL(_ text: String) -> String {
    var scalars = String.UnicodeScalarView()
    scalars.append(contentsOf: text.unicodeScalars.map { $0 == "\0" ? "\u{FFFD}" : $0 })
    return String(scalars)
  }

  package func bytes(_ bytes: [UInt8]) -> ProtobufCBinaryData {
    let (count, data) = numbers(bytes)
    return ProtobufCBinaryData(len: count, data: data)
  }

  package func message<M: WireMessage>(_ message: M) -> UnsafeMutablePointer<M.Wire> {
    let wire = allocate(M.Wire.self)
    message.fill(wire, in: self)
    return wire
  }

  package func numbers<Number: BitwiseCopyable>(_ list: [Number]) -> (Int, UnsafeMutablePointer<Number>?) {
    guard !list.isEmpty else { return (0, nil) }
    let copy = allocate(Number.self, list.count)
    list.withUnsafeBufferPointer { copy.initialize(from: $0.baseAddress.unsafelyUnwrapped, count: list.count) }
    return (list.count, copy)
  }

  package func array<Element, C>(
    _ list: [Element], _ convert: (Element) -> C
  ) -> (Int, UnsafeMutablePointer<C>?) {
    guard !list.isEmpty else { return (0, nil) }
    let copy = allocate(C.self, list.count)
    for (index, element) in list.enumerated() { (copy + index).initialize(to: convert(element)) }
    return (list.count, copy)
  }

  package func messages<M: WireMessage>(
    _ list: [M]
  ) -> (Int, UnsafeMutablePointer<UnsafeMutablePointer<M.Wire>?>?) {
    guard !list.isEmpty else { return (0, nil) }
    let structs = allocate(M.Wire.self, list.count)
    let pointers = allocate(UnsafeMutablePointer<M.Wire>?.self, list.count)
    let list = list.span
    for index in list.indices {
      list[index].fill(structs + index, in: self)
      (pointers + index).initialize(to: structs + index)
    }
    return (list.count, pointers)
  }

  /// The entries sorted by key, so that equal maps have equal encodings.
  package func dictionary<Key: Comparable, Value, Entry>(
    _ map: [Key: Value], _ initialize: (UnsafeMutablePointer<Entry>) -> Void,
    _ fill: (UnsafeMutablePointer<Entry>, Key, Value) -> Void
  ) -> (Int, UnsafeMutablePointer<UnsafeMutablePointer<Entry>?>?) {
    array(map.sorted { $0.key < $1.key }) { pair in
      let entry = allocate(Entry.self)
      initialize(entry)
      fill(entry, pair.key, pair.value)
      return entry
    }
  }
}
