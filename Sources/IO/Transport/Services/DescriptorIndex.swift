import Messages

/// An index of the definitions in compiled `.proto` files, for reflection.
///
/// Parses only the necessary fields of `FileDescriptorProto`. The files come from this program's own build; an
/// unreadable one is indexed up to the error.
struct DescriptorIndex: Sendable {
  /// A file, as returned by reflection.
  struct File: Sendable {
    let bytes: [UInt8]
    let dependencies: [String]
  }

  /// An extension of a message: `extend Foo { … = 123; }`.
  struct Extension: Hashable, Sendable {
    let type: String
    let number: Int32
  }

  private(set) var files: [String: File] = [:]
  private(set) var services: Set<String> = []
  private var fileOfSymbol: [String: String] = [:]
  private var fileOfExtension: [Extension: String] = [:]

  /// Indexes the given files.
  init(_ files: [(name: String, bytes: [UInt8])]) {
    for file in files { add(file.name, file.bytes) }
  }

  /// The file with this name, followed by everything it imports directly or indirectly, each file once.
  func fileWithImports(_ name: String) -> [File]? {
    guard let first = files[name] else { return nil }
    var found = [first]
    var seen: Set<String> = [name]
    var next = 0
    while next < found.count {
      for dependency in found[next].dependencies where seen.insert(dependency).inserted {
        if let file = files[dependency] { found.append(file) }
      }
      next += 1
    }
    return found
  }

  /// The file that defines a message, field, enum, value, service or method with this full name.
  func file(ofSymbol symbol: String) -> String? { fileOfSymbol[symbol] }

  /// The file that defines this extension.
  func file(ofExtension number: Int32, of type: String) -> String? {
    fileOfExtension[Extension(type: type, number: number)]
  }

  /// The numbers of a message's extensions, in order; nil if the message does not exist.
  func extensionNumbers(of type: String) -> [Int32]? {
    guard fileOfSymbol[type] != nil else { return nil }
    return fileOfExtension.keys.filter { $0.type == type }.map(\.number).sorted()
  }

  private mutating func add(_ name: String, _ bytes: [UInt8]) {
    let file = Descriptor(bytes[...])
    let package = file.text(2)
    for message in file.parts(4) { addMessage(message, in: package, name) }
    for type in file.parts(5) { addEnum(type, in: package, name) }
    for service in file.parts(6) { addService(service, in: package, name) }
    for field in file.parts(7) { addExtension(field, in: package, name) }
    files[name] = File(bytes: bytes, dependencies: file.texts(3))
  }

  private mutating func addMessage(_ message: Descriptor, in scope: String, _ file: String) {
    let symbol = define(message, in: scope, file)
    for fieldOrOneof in message.parts(2) + message.parts(8) { define(fieldOrOneof, in: symbol, file) }
    for nested in message.parts(3) { addMessage(nested, in: symbol, file) }
    for type in message.parts(4) { addEnum(type, in: symbol, file) }
    for field in message.parts(6) { addExtension(field, in: symbol, file) }
  }

  /// Enum values belong to the scope that contains the enum.
  private mutating func addEnum(_ type: Descriptor, in scope: String, _ file: String) {
    define(type, in: scope, file)
    for value in type.parts(2) { define(value, in: scope, file) }
  }

  private mutating func addService(_ service: Descriptor, in scope: String, _ file: String) {
    let symbol = define(service, in: scope, file)
    services.insert(symbol)
    for method in service.parts(2) { define(method, in: symbol, file) }
  }

  private mutating func addExtension(_ field: Descriptor, in scope: String, _ file: String) {
    define(field, in: scope, file)
    guard let number = field.integer(3) else { return }
    let type = String(field.text(2).drop { $0 == "." })
    fileOfExtension[Extension(type: type, number: Int32(truncatingIfNeeded: number))] = file
  }

  /// Adds a definition, whose name is in field 1. Returns its full name.
  @discardableResult
  private mutating func define(_ definition: Descriptor, in scope: String, _ file: String) -> String {
    let symbol = scope.isEmpty ? definition.text(1) : "\(scope).\(definition.text(1))"
    fileOfSymbol[symbol] = file
    return symbol
  }
}

/// The fields of a serialized descriptor by number, up to the first unreadable one.
private struct Descriptor {
  private var integers: [(number: UInt32, value: UInt64)] = []
  /// Strings and messages.
  private var contents: [(number: UInt32, bytes: ArraySlice<UInt8>)] = []

  init(_ message: ArraySlice<UInt8>) {
    message.withUnsafeBufferPointer { all in
      guard let start = all.baseAddress else { return }
      var reader = WireReader(start, start + all.count)
      while let (number, wireType) = reader.tag() {
        switch wireType {
        case 0:
          guard let value = reader.varint() else { return }
          integers.append((number, value))
        case 2:
          guard let bytes = reader.lengthPrefixed(), let first = bytes.baseAddress else { return }
          contents.append((number, message.dropFirst(first - start).prefix(bytes.count)))
        default: guard reader.skip(wireType: wireType) else { return }
        }
      }
    }
  }

  func integer(_ number: UInt32) -> UInt64? { integers.first { $0.number == number }?.value }
  func text(_ number: UInt32) -> String { texts(number).first ?? "" }
  func texts(_ number: UInt32) -> [String] { all(number).map { String(decoding: $0, as: UTF8.self) } }
  func parts(_ number: UInt32) -> [Descriptor] { all(number).map(Descriptor.init) }

  private func all(_ number: UInt32) -> [ArraySlice<UInt8>] { contents.filter { $0.number == number }.map(\.bytes) }
}
