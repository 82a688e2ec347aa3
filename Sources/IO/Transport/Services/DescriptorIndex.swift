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
    let fields = Field.all(in: bytes)
    var dependencies: [String] = []
    let package: String = fields.first(where: { $0.number == 2 })?.text ?? ""
    for field in fields {
      switch field.number {
      case 3: dependencies.append(field.text)
      case 4: addMessage(field.bytes, in: package, name)
      case 5: addEnum(field.bytes, in: package, name)
      case 6: addService(field.bytes, in: package, name)
      case 7: addExtension(field.bytes, in: package, name)
      default: break
      }
    }
    files[name] = File(bytes: bytes, dependencies: dependencies)
  }

  private mutating func addMessage(_ bytes: [UInt8], in scope: String, _ file: String) {
    let symbol = define(bytes, in: scope, file)
    for field in Field.all(in: bytes) {
      switch field.number {
      case 2, 8: define(field.bytes, in: symbol, file)
      case 3: addMessage(field.bytes, in: symbol, file)
      case 4: addEnum(field.bytes, in: symbol, file)
      case 6: addExtension(field.bytes, in: symbol, file)
      default: break
      }
    }
  }

  /// Enum values belong to the scope that contains the enum.
  private mutating func addEnum(_ bytes: [UInt8], in scope: String, _ file: String) {
    define(bytes, in: scope, file)
    for field in Field.all(in: bytes) where field.number == 2 { define(field.bytes, in: scope, file) }
  }

  private mutating func addService(_ bytes: [UInt8], in scope: String, _ file: String) {
    let symbol = define(bytes, in: scope, file)
    services.insert(symbol)
    for field in Field.all(in: bytes) where field.number == 2 { define(field.bytes, in: symbol, file) }
  }

  private mutating func addExtension(_ bytes: [UInt8], in scope: String, _ file: String) {
    define(bytes, in: scope, file)
    let fields = Field.all(in: bytes)
    guard let number = fields.first(where: { $0.number == 3 })?.value,
      let type = fields.first(where: { $0.number == 2 })?.text
    else { return }
    let name = type.hasPrefix(".") ? String(type.dropFirst()) : type
    fileOfExtension[Extension(type: name, number: Int32(truncatingIfNeeded: number))] = file
  }

  /// Adds a definition, whose name is in field 1. Returns its full name.
  @discardableResult
  private mutating func define(_ bytes: [UInt8], in scope: String, _ file: String) -> String {
    let name: String = Field.all(in: bytes).first(where: { $0.number == 1 })?.text ?? ""
    let symbol = scope.isEmpty ? name : "\(scope).\(name)"
    fileOfSymbol[symbol] = file
    return symbol
  }
}

/// A field of a serialized message.
private struct Field {
  let number: UInt32
  /// The value of a varint.
  var value: UInt64 = 0
  /// The contents of a string, bytes or message field.
  var bytes: [UInt8] = []

  var text: String { String(decoding: bytes, as: UTF8.self) }

  /// The fields of these two kinds, up to the first unreadable one.
  static func all(in message: [UInt8]) -> [Field] {
    message.withUnsafeBufferPointer { message in
      guard let start = message.baseAddress else { return [] }
      var (reader, fields) = (WireReader(start, start + message.count), [Field]())
      while let (number, wireType) = reader.tag() {
        switch wireType {
        case 0:
          guard let value = reader.varint() else { return fields }
          fields.append(Field(number: number, value: value))
        case 2:
          guard let bytes = reader.lengthPrefixed() else { return fields }
          fields.append(Field(number: number, bytes: Array(bytes)))
        default: guard reader.skip(wireType: wireType) else { return fields }
        }
      }
      return fields
    }
  }
}
