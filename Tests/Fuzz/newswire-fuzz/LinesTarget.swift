import Bytes
import Glibc
import Model
import NewswireClient

import enum Model.Base64

@testable import NewswireCommands

private let lines = LineRecords(
  topic: "t", partition: nil, format: .json, keySeparator: nil, headers: [Header("from", Array("line".utf8))])

/// Interprets bytes as command line input: a JSON record, a line with a key, a time, base64, a file of lines,
/// or an earlier report of `newswire bench`.
///
/// A valid record is printed as `newswire consume` does, and must be parsed as the same record again.
func fuzzLines(_ bytes: UnsafeRawBufferPointer) {
  guard let (number, rest) = choice(bytes) else { return }
  switch number % 6 {
  case 0: checkJSON(rest)
  case 1: checkRecord(rest)
  case 2: checkBase64(rest)
  case 3: checkText(rest)
  case 4: checkLines(rest)
  default: checkReport(rest)
  }
}

private func checkJSON(_ bytes: UnsafeRawBufferPointer) {
  guard let value = try? JSON(bytes) else { return }
  for text in [value.text, value.pretty] {
    guard let again = try? Array(text.utf8).withUnsafeBytes({ try JSON($0) }), again.text == value.text else {
      fatalError("\(text) is not understood as what it was written from")
    }
  }
}

private func checkRecord(_ bytes: UnsafeRawBufferPointer) {
  guard let json = try? JSON(bytes), let record = try? lines.record(json: json) else { return }
  var text = RecordText(.json)
  (record.key ?? []).withUnsafeBytes { key in
    (record.value ?? []).withUnsafeBytes { value in
      text.add(
        TopicPartition("t", 0), offset: 0, timestamp: record.timestamp ?? 0, key: record.key == nil ? nil : key,
        value: record.value == nil ? nil : value, headers: record.headers.dropLast())
    }
  }
  let again = try? text.bytes.withUnsafeBytes { try lines.record(json: try JSON($0)) }
  guard let again, again.key == record.key, again.value == record.value, again.headers == record.headers,
    again.timestamp == record.timestamp ?? 0
  else { fatalError("\(record) is printed as \(String(decoding: text.bytes, as: UTF8.self))") }
}

private func checkBase64(_ rest: UnsafeRawBufferPointer) {
  let text = Array(Base64.encode(Array(rest), isPadded: true).utf8)
  guard text.withUnsafeBytes(Base64.decode) == Array(rest) else { fatalError("base64 loses \(Array(rest))") }
}

private func checkText(_ rest: UnsafeRawBufferPointer) {
  let text = String(decoding: rest, as: UTF8.self)
  if let time = TimestampText.milliseconds(text) {
    guard TimestampText.milliseconds(Timestamp(time).text) == time else { fatalError("\(text) is another time") }
  }
  if let (key, value) = split(rest, at: Array("::".utf8)) {
    guard key.count + 2 + value.count == rest.count else { fatalError("a key and a value have lost something") }
  }
}

/// Every line must be returned as it is, up to the first one that is too long.
private func checkLines(_ bytes: UnsafeRawBufferPointer) {
  let lineBytesMax = 100
  let file = temporaryFile(bytes)
  defer { fclose(file) }
  var expected = Array(bytes).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
  if expected.last?.isEmpty == true { expected.removeLast() }
  let reader = LineReader(descriptor: fileno(file), lineBytesMax: lineBytesMax, bufferBytes: 16)
  var found: [ArraySlice<UInt8>] = []
  while let line = try? reader.next() { found.append(ArraySlice(line)) }
  guard found.elementsEqual(expected.prefix { $0.count <= lineBytesMax }) else { fatalError("other lines are read") }
}

private let report = BenchReport(
  command: "newswire bench produce", moment: 0,
  machine: Machine(cores: 2, processor: "p", memoryMegabytes: 1000, system: "Linux", load: 0.5),
  settings: [.init(name: "batch_bytes", value: .integer(4096))],
  results: [BenchResult(name: "produce", records: 1000, bytes: 1_000_000, seconds: 1)])

private func checkReport(_ bytes: UnsafeRawBufferPointer) {
  guard let earlier = try? JSON(bytes), case .array(let results)? = earlier["results"] else { return }
  let comparison = Comparison(report, earlier, results)
  guard !comparison.text.isEmpty, (try? Array(comparison.json.text.utf8).withUnsafeBytes({ try JSON($0) })) != nil
  else { fatalError("a comparison cannot be printed") }
}

func lineSeeds() -> [[UInt8]] {
  let record = """
    {"topic":"t","partition":0,"offset":5,"timestamp_ms":1700000000000,"key":"k","value_base64":"AP8=",\
    "headers":[{"key":"h","value":"\\u00e9\\n\\ud83d\\ude00"},{"key":"","value":null}]}
    """
  let texts: [(UInt8, [String])] = [
    (0, [#"{"a":[1,-2.5e3,true,null,"x\"\\"],"b":{}}"#, "[[[[[]]]]]", "-0", "9223372036854775807", "1e400"]),
    (1, [record, #"{"value":"v"}"#, #"{"key":null,"value":null,"headers":null}"#]),
    (2, ["AQI=", "newswire", "AQ"]), (3, ["2026-07-01T12:00:00.250Z", "2026-07-01", "k::v::w", "9999-12-31 23:59"]),
    (4, ["one\n\na line that is longer than the buffer\nlast"]), (5, [report.json().text]),
  ]
  return texts.flatMap { kind, texts in texts.map { [kind] + Array($0.utf8) } }
}
