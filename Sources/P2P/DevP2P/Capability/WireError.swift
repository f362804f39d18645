public import StarlingRLP

/// Why a payload is not a valid message of its capability.
public enum WireError: Error, Hashable, Sendable {
    /// An id within the capability's range that no message has.
    case unknownMessageID(UInt8)
    /// The payload doesn't have the message's RLP structure.
    case malformed(RLPError)
    /// More elements or bytes than the capability allows.
    case limitExceeded(limit: Int)
    /// The payload decodes, but violates a rule of the capability.
    case ruleBroken
}

extension WireError {
    /// Converts an RLP error. `tooMany` becomes `limitExceeded`, which is a different offence than `malformed`.
    package init(_ error: RLPError) {
        self = if case .tooMany(let limit) = error { .limitExceeded(limit: limit) } else { .malformed(error) }
    }

    /// Decodes one value from the first RLP item of a payload. Bytes after it are ignored, as in go-ethereum.
    public static func decode<Value: RLPDecodable>(
        _ type: Value.Type = Value.self, from payload: ArraySlice<UInt8>
    ) throws(WireError) -> Value {
        var reader = RLPReader(payload)
        do {
            return try Value(from: &reader)
        } catch {
            throw .malformed(error)
        }
    }

    /// Decodes a payload that is one list. An element that `body` leaves unread is an error; bytes after the list are
    /// ignored, as in go-ethereum.
    ///
    ///     try WireError.decodeList(payload) { (list) throws(RLPError) in (try list.read(), try list.read()) }
    public static func decodeList<Value>(
        _ payload: ArraySlice<UInt8>, _ body: (inout RLPReader) throws(RLPError) -> Value
    ) throws(WireError) -> Value {
        var reader = RLPReader(ignoringPadding: payload)
        do {
            var list = try reader.readList()
            let value = try body(&list)
            try list.expectEnd()
            return value
        } catch {
            throw .malformed(error)
        }
    }
}

extension WireError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unknownMessageID(let id): "the message id \(id) is unknown"
        case .malformed(let error): "the message is malformed: \(error)"
        case .limitExceeded(let limit): "the message exceeds the limit of \(limit) elements or bytes"
        case .ruleBroken: "the message violates its protocol"
        }
    }
}
