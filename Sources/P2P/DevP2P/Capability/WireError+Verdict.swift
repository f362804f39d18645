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

    /// The reason in the Disconnect that the peer gets. It follows go-ethereum's `eth`, as measured: 0x02 for a payload
    /// that doesn't decode, 0x10 for one that decodes but breaks the rules.
    public var disconnectReason: DisconnectReason {
        switch self {
        case .malformed: .protocolBreach
        case .unknownMessageID, .limitExceeded, .ruleBroken: .subprotocolError
        }
    }
}
