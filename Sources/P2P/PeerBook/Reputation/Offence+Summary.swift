package import StarlingDevP2P

extension Offence {
    /// The description of the violated rule, for a report that has none.
    package var rule: String { summary.prefix(1).lowercased() + summary.dropFirst().dropLast() }

    var summary: String {
        switch kind {
        case .malformedMessage: "The payload is not valid RLP for its message type."
        case .unknownMessageID: "The message id is not defined by the capability."
        case .oversizedMessage: "The message exceeds a size or element limit."
        case .protocolBreach: "The message violates a rule of its protocol."
        case .unsolicitedResponse: "The response matches no request."
        case .uselessResponse: "The response is empty or lacks the requested data."
        case .invalidResponse: "The response is provably wrong."
        case .falseCompactBlock: "A compact block doesn't match its header."
        case .requestTimeout: "A request timed out."
        case .invalidHeader: "A header violates a consensus rule."
        case .invalidBlock: "A block violates a consensus rule."
        case .invalidTransaction: "A transaction can never become valid."
        case .invalidMessage: "The topic's owner rejected a gossip message."
        case .brokenPromise: "The peer announced a message but didn't deliver it."
        case .backoffBreach: "The peer grafted onto a mesh during its backoff period."
        case .spam: "The peer exceeded the rate limit for a message type."
        case .wrongFork: "The peer has a different network id, genesis block or fork id."
        case .badHandshake: "The key exchange or Hello failed."
        case .handshakeTimeout: "The key exchange or Hello timed out."
        case .badFrame: "A frame with a valid MAC has corrupt compression or an out-of-range message id."
        case .connectionTimeout: "The session went silent without a Disconnect message."
        case .slowReader: "The peer reads too slowly."
        case .unreachable: "A dial failed. Dial backoff handles this case."
        }
    }
}
