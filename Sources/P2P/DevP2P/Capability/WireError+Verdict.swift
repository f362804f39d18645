extension WireError {
    /// The offence of a peer that sends such a payload.
    public var offence: Offence {
        switch self {
        case .unknownMessageID: .unknownMessageID
        case .malformed: .malformedMessage
        case .limitExceeded: .oversizedMessage
        case .ruleBroken: .protocolBreach
        }
    }

    /// The reason in the Disconnect that is sent to the peer. It matches the observed behavior of go-ethereum's `eth`:
    /// 0x02 for a payload that doesn't decode, and 0x10 for one that decodes but violates the protocol.
    public var disconnectReason: DisconnectReason {
        switch self {
        case .malformed: .protocolBreach
        case .unknownMessageID, .limitExceeded, .ruleBroken: .subprotocolError
        }
    }
}
