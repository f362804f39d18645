import StarlingNodeRecord
import StarlingPrimitives

/// A multicast DNS message (RFC 6762): a query for the nodes on the local network, or a response with node records.
///
/// Each node is an instance of a DNS-SD service (RFC 6763). An instance's TXT record holds its node record as text, in
/// strings of at most 255 bytes as in EIP-1459. There are no SRV or address records: a node's address is the message's
/// source address, and its ports are in its node record.
enum MulticastMessage: Hashable, Sendable {
    case question
    /// The texts of node records (`enr:…`), not verified.
    case answer([String])

    static let service = ["_devp2p", "_udp", "local"]
    /// The maximum length of a message (RFC 6762, section 17).
    static let maxBytes = 9_000
    /// The maximum number of questions, and of records, in a message that is read.
    private static let maxEntries = 64
    /// The TTL of the records: 4,500 seconds, big-endian (RFC 6762, section 10).
    private static let lifetime: [UInt8] = [0, 0, 0x11, 0x94]

    private enum RecordType {
        static let pointer = 12
        static let text = 16
        static let any = 255
    }

    // MARK: Reading

    /// Parses a message; nil if it is malformed or concerns another service.
    init?(_ bytes: [UInt8]) {
        var reader = DNSReader(bytes)
        // Messages with another opcode or an error code are ignored (RFC 6762, section 18).
        guard bytes.count <= Self.maxBytes, reader.uint16() != nil, let flags = reader.uint16(), flags & 0x780f == 0,
            let questions = reader.uint16(), let answers = reader.uint16(), let authorities = reader.uint16(),
            let others = reader.uint16(), questions <= Self.maxEntries,
            answers + authorities + others <= Self.maxEntries
        else { return nil }
        var isAsked = false
        for _ in 0..<questions {
            guard let name = reader.name(), let type = reader.uint16(), reader.uint16() != nil else { return nil }
            if name == Self.service, type == RecordType.pointer || type == RecordType.any { isAsked = true }
        }
        // The QR bit distinguishes a response from a query.
        guard flags & 0x8000 != 0 else {
            guard isAsked else { return nil }
            self = .question
            return
        }
        var texts: [String] = []
        // Each record has a name, a type, six bytes of class and TTL, and length-prefixed data.
        for _ in 0..<answers + authorities + others {
            guard let name = reader.name(), let type = reader.uint16(), reader.data(6) != nil,
                let length = reader.uint16(), let data = reader.data(length)
            else { return nil }
            guard type == RecordType.text, name.dropFirst() == Self.service[...], let text = Self.joined(data) else {
                continue
            }
            texts.append(text)
        }
        guard !texts.isEmpty else { return nil }
        self = .answer(texts)
    }

    /// Concatenates the length-prefixed strings of a TXT record; nil if one is truncated.
    private static func joined(_ data: ArraySlice<UInt8>) -> String? {
        var text: [UInt8] = []
        var rest = data
        while let count = rest.popFirst().map(Int.init) {
            guard count <= rest.count else { return nil }
            text += rest.prefix(count)
            rest = rest.dropFirst(count)
        }
        return String(decoding: text, as: UTF8.self)
    }

    // MARK: Writing

    /// The PTR query for all instances of the service.
    static let questionBytes: [UInt8] = header(questions: 1) + name(service) + entry(RecordType.pointer)

    /// Returns the response that announces a node: a PTR record for its instance, and the instance's TXT record.
    static func announcement(of record: NodeRecord) -> [UInt8] {
        let instance = name([String(record.id.hex.prefix(32))] + service)
        let text = Array(record.description.utf8)
        let strings = stride(from: 0, to: text.count, by: 255).flatMap { start in
            let part = text[start..<min(start + 255, text.count)]
            return [UInt8(part.count)] + part
        }
        return header(records: 2) + name(service) + entry(RecordType.pointer) + lifetime + counted(instance)
            + instance + entry(RecordType.text) + lifetime + counted(strings)
    }

    private static func header(questions: UInt8 = 0, records: UInt8 = 0) -> [UInt8] {
        // 0x84 sets the flags QR (response) and AA (authoritative answer).
        [0, 0, records > 0 ? 0x84 : 0, 0, 0, questions, 0, records, 0, 0, 0, 0]
    }

    private static func name(_ labels: [String]) -> [UInt8] {
        labels.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) } + [0]
    }

    /// The type of a record or question, and the class IN.
    private static func entry(_ type: Int) -> [UInt8] { [0, UInt8(type), 0, 1] }

    private static func counted(_ data: [UInt8]) -> [UInt8] {
        [UInt8(data.count >> 8), UInt8(data.count & 0xff)] + data
    }
}
