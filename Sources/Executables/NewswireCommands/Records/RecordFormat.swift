internal import NewswireClient

internal import enum Model.Base64

/// The text format of records.
enum RecordFormat: String, CaseIterable, Sendable {
  /// The value and a newline, optionally with the key before it.
  case value
  /// A JSON object on one line. It represents every part of a record, whatever its bytes.
  case json
}

/// A text buffer of formatted records, which is written in one piece.
struct RecordText {
  private let format: RecordFormat
  /// The separator between key and value; nil to leave out the key.
  private let keySeparator: [UInt8]?
  private(set) var bytes: [UInt8] = []

  init(_ format: RecordFormat, keySeparator: String? = nil) {
    self.format = format
    self.keySeparator = keySeparator.map { Array($0.utf8) }
  }

  mutating func removeAll() { bytes.removeAll(keepingCapacity: true) }

  mutating func add(
    _ partition: TopicPartition, offset: Int64, timestamp: Int64, key: UnsafeRawBufferPointer?,
    value: UnsafeRawBufferPointer?, headers: @autoclosure () -> [Header]
  ) {
    switch format {
    case .value:
      if let keySeparator {
        if let key { bytes += key }
        bytes += keySeparator
      }
      if let value { bytes += value }
    case .json:
      add("{\"topic\":", quoting: partition.topic)
      add(",\"partition\":", Int64(partition.partition))
      add(",\"offset\":", offset)
      add(",\"timestamp_ms\":", timestamp)
      add("key", key)
      add("value", value)
      add(",\"headers\":[")
      for (index, header) in headers().enumerated() {
        add(index > 0 ? ",{\"key\":" : "{\"key\":", quoting: header.key)
        if let value = header.value { value.withUnsafeBytes { add("value", $0) } } else { add("value", nil) }
        add("}")
      }
      add("]}")
    }
    bytes.append(10)
  }

  private mutating func add(_ text: String) {
    var text = text
    text.withUTF8 { bytes += $0 }
  }

  private mutating func add(_ lead: String, _ number: Int64) {
    add(lead)
    add(String(number))
  }

  private mutating func add(_ lead: String, quoting text: String) {
    add(lead)
    bytes.append(jsonQuoting: text)
  }

  /// Adds a member: as text if the bytes are valid UTF-8, otherwise in base64 under the name with the suffix `_base64`.
  private mutating func add(_ name: String, _ content: UnsafeRawBufferPointer?) {
    add(",\"")
    add(name)
    guard let content else { return add("\":null") }
    if let text = String(validating: content, as: UTF8.self) {
      add("\":", quoting: text)
    } else {
      add("_base64\":\"\(Base64.encode(Array(content), isPadded: true))\"")
    }
  }
}
