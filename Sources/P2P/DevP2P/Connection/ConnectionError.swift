public import StarlingRLP
public import StarlingRLPx

/// A peer's violation of the RLPx transport or the devp2p base protocol.
public enum ConnectionError: Error, Hashable, Sendable {
    /// The RLPx key exchange (auth and ack) failed.
    case handshake(RLPxError)
    /// An RLPx frame is invalid, for example because of a wrong MAC or an excessive size.
    case frame(RLPxError)
    /// A payload that is not a valid snappy block.
    case corruptCompression
    /// A payload that decompresses to more bytes than its protocol allows. It was refused before allocation.
    case oversizedMessage(bytes: Int, limit: Int)
    /// A Hello that doesn't decode.
    case malformedHello(RLPError)
    /// A Hello whose key isn't 64 bytes, or is all zero.
    case invalidIdentity
    /// Another message before Hello.
    case helloExpected(code: UInt64)
    /// A message code outside the ranges of all shared capabilities.
    case codeOutOfRange(UInt64)
    /// The peer exceeded the ping rate limit (`ConnectionLimits.pingBurst` and `pingsPerSecond`).
    case pingFlood
}

extension ConnectionError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .handshake(let error): "handshake: \(error)"
        case .frame(let error): "frame: \(error)"
        case .corruptCompression: "corrupt snappy block"
        case .oversizedMessage(let bytes, let limit): "message of \(bytes) bytes, at most \(limit) allowed"
        case .malformedHello(let error): "malformed hello: \(error)"
        case .invalidIdentity: "invalid node key in hello"
        case .helloExpected(let code): "message code \(code) before hello"
        case .codeOutOfRange(let code): "message code \(code) out of range"
        case .pingFlood: "ping flood"
        }
    }

    /// The peer's offence. It is nil for a wrong MAC, because an attacker who injects data into the TCP connection or
    /// replays a recorded key exchange could otherwise get an innocent node penalized.
    public var offence: Offence? {
        switch self {
        case .frame(.badHeaderMAC), .frame(.badFrameMAC): nil
        case .handshake, .malformedHello, .invalidIdentity, .helloExpected: .badHandshake
        case .frame, .corruptCompression, .codeOutOfRange: .badFrame
        case .oversizedMessage: .oversizedMessage
        case .pingFlood: .spam
        }
    }

    /// The reason in the Disconnect that the peer gets before the connection closes. Nil for none: like go-ethereum, we
    /// send no reason for errors of the transport and of Hello.
    var disconnectReason: DisconnectReason? {
        switch self {
        case .oversizedMessage: .subprotocolError
        case .pingFlood: .protocolBreach
        case .handshake, .frame, .corruptCompression, .malformedHello, .invalidIdentity, .helloExpected,
            .codeOutOfRange:
            nil
        }
    }
}
