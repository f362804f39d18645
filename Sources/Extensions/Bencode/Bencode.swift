/// A bencoded value (BEP 3).
package enum Bencode: Hashable, Sendable {
    case integer(Int64)
    case bytes([UInt8])
    case list([Bencode])
    case dictionary([[UInt8]: Bencode])

    package init(_ text: String) { self = .bytes(Array(text.utf8)) }

    package init(_ number: some BinaryInteger) { self = .integer(Int64(clamping: number)) }

    /// Creates a dictionary of the entries that aren't nil.
    package init(_ entries: KeyValuePairs<String, Bencode?>) {
        var dictionary: [[UInt8]: Bencode] = [:]
        for (key, value) in entries { dictionary[Array(key.utf8)] = value }
        self = .dictionary(dictionary)
    }

    package var integer: Int64? { if case .integer(let value) = self { value } else { nil } }
    package var bytes: [UInt8]? { if case .bytes(let value) = self { value } else { nil } }
    package var list: [Bencode]? { if case .list(let value) = self { value } else { nil } }
    /// Nil unless this is a byte string of valid UTF-8.
    package var text: String? { bytes.flatMap { String(validating: $0, as: UTF8.self) } }

    /// The entry of a dictionary; nil for other values.
    package subscript(key: String) -> Bencode? {
        if case .dictionary(let entries) = self { entries[Array(key.utf8)] } else { nil }
    }

    /// The canonical encoding, with the keys in ascending order.
    package var encoded: [UInt8] {
        var output: [UInt8] = []
        append(to: &output)
        return output
    }

    private func append(to output: inout [UInt8]) {
        switch self {
        case .integer(let value): output += "i\(value)e".utf8
        case .bytes(let bytes):
            output += "\(bytes.count):".utf8
            output += bytes
        case .list(let items):
            output.append(UInt8(ascii: "l"))
            for item in items { item.append(to: &output) }
            output.append(UInt8(ascii: "e"))
        case .dictionary(let entries):
            output.append(UInt8(ascii: "d"))
            for (key, value) in entries.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
                Bencode.bytes(key).append(to: &output)
                value.append(to: &output)
            }
            output.append(UInt8(ascii: "e"))
        }
    }
}
