/// Reads a DNS message (RFC 1035, section 4.1). Each method returns nil where the message ends too early or is malformed.
struct DNSReader {
    /// The maximum length of a name in bytes (RFC 1035, section 3.1).
    private static let maxName = 255

    private let bytes: [UInt8]
    private var position = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    mutating func data(_ count: Int) -> ArraySlice<UInt8>? {
        guard count <= bytes.count - position else { return nil }
        defer { position += count }
        return bytes[position..<position + count]
    }

    mutating func uint16() -> Int? { data(2)?.reduce(0) { $0 << 8 | Int($1) } }

    /// Reads a domain name, following compression pointers, and returns its labels in lower case.
    ///
    /// - Complexity: O(1), because a name has at most 255 bytes, and each pointer must lead further back than the last one.
    mutating func name() -> [String]? {
        var labels: [String] = []
        var length = 0
        var at = position
        var end: Int?
        var limit = position
        while at < bytes.count {
            let count = Int(bytes[at])
            switch count {
            case 0:
                position = end ?? at + 1
                return labels
            case 1...63:
                length += 1 + count
                guard length < Self.maxName, at + 1 + count <= bytes.count else { return nil }
                labels.append(String(decoding: bytes[at + 1..<at + 1 + count], as: UTF8.self).lowercased())
                at += 1 + count
            case 0xc0...:
                guard at + 1 < bytes.count else { return nil }
                end = end ?? at + 2
                at = (count & 0x3f) << 8 | Int(bytes[at + 1])
                guard at < limit else { return nil }
                limit = at
            default: return nil
            }
        }
        return nil
    }
}
