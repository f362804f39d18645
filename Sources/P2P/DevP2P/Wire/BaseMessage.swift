import StarlingRLP

/// Codes and payloads of the base protocol `p2p`, which precedes all capabilities.
enum BaseMessage {
    /// The base protocol reserves the codes below this. Codes 4 to 15 are unused, and ignored.
    static let codeCount: UInt64 = 16

    static let hello: UInt64 = 0
    static let disconnect: UInt64 = 1
    static let ping: UInt64 = 2
    static let pong: UInt64 = 3

    /// The payload of Ping and Pong: an empty list.
    static func emptyList(isCompressed: Bool) -> [UInt8] { isCompressed ? [0x01, 0x00, 0xc0] : [0xc0] }
}

extension DisconnectReason {
    /// The payload of Disconnect, uncompressed.
    var payload: [UInt8] {
        var writer = RLPWriter()
        writer.list { $0.write(rawValue) }
        return writer.bytes
    }

    /// Reads the reason in a peer's Disconnect, compressed or not; nil if it is unknown.
    ///
    /// The payload should be compressed after Hello and uncompressed before it, but clients differ: Nethermind sends it
    /// uncompressed after Hello when it has no free slot. A list with a reason is never a valid snappy block, so the
    /// two forms can be told apart.
    init?(received payload: [UInt8]) {
        let plain = payload.withUnsafeBytes { try? Snappy.decompress($0, limit: Hello.maxBytes) }
        if let plain, !plain.isEmpty {
            self.init(payload: plain[...])
        } else {
            self.init(payload: payload[...])
        }
    }

    /// Reads the reason in the payload of a peer's Disconnect; nil if it is unknown.
    ///
    /// Lenient like go-ethereum: it accepts a list whose first element is the reason, or the bare reason, and zero
    /// written as the byte 00, as some clients do.
    init?(payload: ArraySlice<UInt8>) {
        var reader = RLPReader(payload)
        if reader.nextIsList == true {
            guard let list = try? reader.readList() else { return nil }
            reader = list
        }
        guard let bytes = try? reader.readBytes(limit: 1) else { return nil }
        self.init(rawValue: bytes.first ?? 0)
    }
}
