import StarlingPrimitives
import StarlingRLP

/// A short text that shows the structure of an untrusted payload, such as `[7, "vote", 0x1a2b3c4d..(32)]`.
///
/// A byte string that contains an RLP list, after at most two type bytes, appears as that list in angle brackets.
struct RLPOutline {
    static let maxLength: Int = 200
    private static let maxDepth: Int = 6
    private static let maxItems: Int = 8

    private(set) var text: String = ""

    init(_ payload: [UInt8]) {
        var reader: RLPReader = RLPReader(payload)
        do { try addItems(&reader, depth: 0) } catch { text = "not RLP: " + Self.text(of: payload[...]) }
    }

    /// Returns the list that a byte string contains, with the type bytes before it.
    static func embeddedList(in bytes: ArraySlice<UInt8>) -> (types: ArraySlice<UInt8>, list: ArraySlice<UInt8>)? {
        // Short strings are often lists by chance.
        guard bytes.count > 4 else { return nil }
        let types: ArraySlice<UInt8> = bytes.prefix(2).prefix { $0 < 0x80 }
        let list: ArraySlice<UInt8> = bytes.dropFirst(types.count)
        var reader: RLPReader = RLPReader(list)
        guard let items = try? reader.readList(), reader.isAtEnd, (try? items.countItems()) != nil else { return nil }
        return (types, list)
    }

    private mutating func addItems(_ reader: inout RLPReader, depth: Int) throws(RLPError) {
        var count: Int = 0
        while !reader.isAtEnd {
            if count > 0 { text += ", " }
            guard count < Self.maxItems, depth <= Self.maxDepth, text.utf8.count < Self.maxLength else {
                text += "+\(try reader.countItems()) more"
                return
            }
            count += 1
            if reader.nextIsList == true {
                var list: RLPReader = try reader.readList()
                text += "["
                try addItems(&list, depth: depth + 1)
                text += "]"
            } else {
                addString(try reader.readBytes(), depth: depth)
            }
        }
    }

    private mutating func addString(_ bytes: ArraySlice<UInt8>, depth: Int) {
        let before: String = text
        if let (types, list) = Self.embeddedList(in: bytes) {
            var reader: RLPReader = RLPReader(list)
            text += "<" + types.map { "\($0) " }.joined()
            if (try? addItems(&reader, depth: depth + 1)) != nil { return text += ">" }
        }
        text = before + Self.text(of: bytes)
    }

    private static func text(of bytes: ArraySlice<UInt8>) -> String {
        if bytes.count >= 3, bytes.allSatisfy({ (0x20..<0x7f).contains($0) }) {
            return "\"" + String(decoding: bytes.prefix(32), as: UTF8.self) + (bytes.count > 32 ? "..\"" : "\"")
        }
        if bytes.count <= 8, bytes.first != 0 { return String(bytes.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }) }
        return "0x" + Hex.encode(bytes.prefix(4)) + (bytes.count > 4 ? "..(\(bytes.count))" : "")
    }
}
