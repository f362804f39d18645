import StarlingBencode
import StarlingPrimitives

/// The error codes of BEP 5 and 44.
enum KRPCError: Int, Error {
    case storageFull = 202
    case invalidQuery = 203
    case unknownMethod = 204
    case valueTooLarge = 205
    case invalidSignature = 206
    case saltTooLarge = 207
    case casMismatch = 301
    case sequenceTooLow = 302
}

/// A received DHT datagram (BEP 5).
struct KRPCMessage {
    enum Kind {
        case query(method: String)
        case response
        case error(code: Int)
    }

    /// Above the largest valid message, so that an oversized value still gets its error code.
    static let maxBytes: Int = 2048
    private static let maxTransactionBytes: Int = 16

    let kind: Kind
    let transaction: [UInt8]
    /// The arguments of a query, or the results of a response.
    let body: Bencode
    let sender: Hash20?
    private let root: Bencode
    private let bytes: [UInt8]

    init?(_ bytes: [UInt8]) {
        guard bytes.count <= Self.maxBytes, let root = try? BencodeReader.parse(bytes[...]),
            let transaction = root["t"]?.bytes, transaction.count <= Self.maxTransactionBytes
        else { return nil }
        switch root["y"]?.text {
        case "q": (kind, body) = (.query(method: root["q"]?.text ?? ""), root["a"] ?? .list([]))
        case "r": (kind, body) = (.response, root["r"] ?? .list([]))
        case "e": (kind, body) = (.error(code: Int(clamping: root["e"]?.list?.first?.integer ?? 0)), .list([]))
        default: return nil
        }
        (self.transaction, self.root, self.bytes) = (transaction, root, bytes)
        sender = body["id"]?.bytes.flatMap { Hash20($0) }
    }

    /// Whether the sender answers no queries (BEP 43).
    var isReadOnly: Bool { root["ro"]?.integer == 1 }

    /// Our address as the responder sees it (BEP 42).
    var reportedIP: IPAddress? { root["ip"]?.bytes.flatMap { Endpoint(compact: $0[...])?.ip } }

    func hash(_ key: String) -> Hash20? { body[key]?.bytes.flatMap { Hash20($0) } }

    /// The unverified item of a `put` query or a `get` response. Responses don't include the salt.
    func item(salt: [UInt8]) -> DHTItem? {
        let path: String = if case .query = kind { "a" } else { "r" }
        guard body["v"] != nil, let value = try? BencodeReader(bytes[...]).rawValue(at: path, "v") else { return nil }
        guard let key = body["k"] else { return .immutable(bencoded: Array(value)) }
        guard let publicKey = key.bytes.flatMap({ Hash32($0) }), let sequence = body["seq"]?.integer,
            let signature = body["sig"]?.bytes
        else { return nil }
        return .signed(
            SignedValue(
                publicKey: publicKey, salt: salt, sequence: sequence, bencoded: Array(value), signature: signature))
    }

    /// The contacts in the `nodes` field.
    var nodes: [DHTContact] { DHTContact.list(compact: body["nodes"]?.bytes ?? []) }
}

/// Encodes the arguments of a query or the results of a response, and the message around them.
struct KRPCBody {
    private var bytes: [UInt8] = []

    /// - Parameters:
    ///   - fields: in ascending order of their keys; nil ones are omitted.
    ///   - value: the `v` field, which is copied as is, because its hash or signature covers the exact bytes.
    init(_ fields: KeyValuePairs<String, Bencode?>, value: [UInt8]? = nil) {
        bytes.reserveCapacity(384)
        bytes += "d".utf8
        for case (let key, let field?) in fields {
            bytes += Bencode(key).encoded
            bytes += field.encoded
        }
        if let value { bytes += Array("1:v".utf8) + value }
        bytes += "e".utf8
    }

    func query(_ method: String, transaction: [UInt8], isReadOnly: Bool) -> [UInt8] {
        let flag: String = isReadOnly ? "2:roi1e" : ""
        return Self.message("d1:a", [bytes, Array("1:q\(method.utf8.count):\(method)\(flag)".utf8)], transaction, "q")
    }

    func response(to asker: Endpoint, transaction: [UInt8]) -> [UInt8] {
        Self.message("d2:ip6:", [asker.compact, Array("1:r".utf8), bytes], transaction, "r")
    }

    static func error(_ error: KRPCError, transaction: [UInt8]) -> [UInt8] {
        message("d1:e", [Bencode.list([Bencode(error.rawValue), Bencode("\(error)")]).encoded], transaction, "e")
    }

    private static func message(_ start: String, _ parts: [[UInt8]], _ transaction: [UInt8], _ kind: String) -> [UInt8]
    {
        var message: [UInt8] = []
        message.reserveCapacity(parts.reduce(48) { $0 + $1.count })
        message += start.utf8
        for part in parts { message += part }
        message += "1:t\(transaction.count):".utf8
        message += transaction
        message += "1:y1:\(kind)e".utf8
        return message
    }
}
