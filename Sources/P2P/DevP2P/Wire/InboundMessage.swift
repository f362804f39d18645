import StarlingRLP

/// The decoded content of a frame on a ready connection.
enum InboundMessage {
    /// A message of the capability at this position in `MessageCodes.ranges`.
    case capability(place: Int, id: UInt8, payload: [UInt8])
    case disconnect(DisconnectReason?)
    case ping
    case pong
    /// A second Hello, or an unused code of the base protocol.
    case ignored
    case broken(ConnectionError)

    init(code: UInt64, payload: Span<UInt8>, codes: MessageCodes, isCompressed: Bool) {
        guard code >= BaseMessage.codeCount else {
            self = Self.base(code, payload)
            return
        }
        guard let (place, id) = codes.resolve(code) else {
            self = .broken(.codeOutOfRange(code))
            return
        }
        let limit = codes.ranges[place].limits.maxMessageBytes
        switch isCompressed ? Self.decompress(payload, limit: limit) : Self.copy(payload, limit: limit) {
        case .success(let payload): self = .capability(place: place, id: id, payload: payload)
        case .failure(let error): self = .broken(error)
        }
    }

    private static func base(_ code: UInt64, _ payload: Span<UInt8>) -> Self {
        switch code {
        case BaseMessage.disconnect: disconnect(payload.withUnsafeBufferPointer { Array($0) }, payload)
        // The payloads of Ping and Pong carry no information, so they aren't decompressed.
        case BaseMessage.ping: .ping
        case BaseMessage.pong: .pong
        default: .ignored
        }
    }

    /// Decodes a Disconnect, which ends the session whatever its payload. Only a payload that declares an oversized
    /// length is an offence, unless it is valid RLP: an uncompressed payload can look like such a snappy block.
    private static func disconnect(_ bytes: [UInt8], _ payload: Span<UInt8>) -> Self {
        if case .failure(.oversizedMessage(let size, let limit)) = decompress(payload, limit: Hello.maxBytes),
            (try? RLPValidator.validate(bytes[...])) == nil
        {
            return .broken(.oversizedMessage(bytes: size, limit: limit))
        }
        return .disconnect(DisconnectReason(received: bytes))
    }

    private static func copy(_ payload: Span<UInt8>, limit: Int) -> Result<[UInt8], ConnectionError> {
        guard payload.count <= limit else {
            return .failure(.oversizedMessage(bytes: payload.count, limit: limit))
        }
        return .success(payload.withUnsafeBufferPointer { Array($0) })
    }

    private static func decompress(_ payload: Span<UInt8>, limit: Int) -> Result<[UInt8], ConnectionError> {
        do {
            return .success(
                try payload.withUnsafeBytes { (block) throws(Snappy.Failure) in
                    try Snappy.decompress(block, limit: limit)
                })
        } catch {
            switch error {
            case .corrupt, .implausible: return .failure(.corruptCompression)
            case .oversized(let bytes): return .failure(.oversizedMessage(bytes: bytes, limit: limit))
            }
        }
    }
}
