public import StarlingDevP2P

// Human-readable text for logs. Programs should use the raw values and `PeerEvent.label`, which are stable.

extension PeerEvent.Kind {
    /// The kind as human-readable text, for example `candidate added`.
    public var words: String {
        switch self {
        case .subnetClosed: "subnet closed"
        default: rawValue.map { $0.isUppercase ? " " + $0.lowercased() : String($0) }.joined()
        }
    }
}

extension CandidateRefusal: CustomStringConvertible {
    public var description: String {
        switch self {
        case .isSelf: "it is this node itself"
        case .notDialable: "its address or TCP port can't be dialed"
        case .wrongFork: "its node record names another chain or an incompatible fork"
        case .notEthereum: "its node record names no Ethereum chain"
        case .banned: "it is banned"
        case .insufficientWork: "its node id has too little proof of work"
        case .hearsayFull: "its address is unverified, and the quota for addresses from peer exchange is full"
        }
    }
}

extension CandidateLoss: CustomStringConvertible {
    public var description: String {
        switch self {
        case .pushedOut: "a newer candidate has replaced it"
        case .givenUp(1): "the last dial failed"
        case .givenUp(let failures): "the last \(failures) dials failed"
        case .removed: "the operator has removed it"
        }
    }
}

extension DialReason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .staticPeer: "it is a static peer"
        case .trustedPeer: "it is a trusted peer"
        case .anchor: "a slot is free, and it was one of the best peers of an earlier run"
        case .discovered: "a slot is free, and it is a candidate"
        }
    }
}

extension InboundRefusal: CustomStringConvertible {
    public var description: String {
        switch self {
        case .throttled: "its address is reconnecting too quickly"
        case .tooManyPending: "too many pending handshakes"
        case .tooManyPendingFromAddress: "too many pending handshakes from its address"
        case .subnetFull: "its subnet has the maximum number of connections"
        case .addressBanned: "its address is banned"
        }
    }
}

extension PeerRefusal: CustomStringConvertible {
    public var description: String {
        switch self {
        case .isSelf: "it is this node itself"
        case .banned: "it is banned"
        case .excluded: "it was disconnected for its score, which is still too high"
        case .insufficientWork: "its node id has too little proof of work"
        case .subnetClosed: "its subnet's score is too high to admit new nodes"
        case .tooManyPeers: "all slots are taken"
        case .inboundSlotsFull: "all inbound slots are taken"
        case .tooManyPendingSessions: "too many sessions are being opened"
        case .alreadyConnected: "it is already connected"
        case .unexpectedIdentity: "it isn't the node that was dialed"
        case .subnetFull: "its subnet has the maximum number of connections"
        }
    }
}

extension DialFailure: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unreachable: "it can't be reached"
        case .badHandshake: "the handshake failed"
        case .tooManyPeers: "it has no free slot"
        case .alreadyConnected: "both nodes dialed simultaneously"
        case .useless: "it has no capability or chain in common with this node"
        case .wrongIdentity: "a different node is listening at its address"
        case .closed: "the session ended without an error"
        case .accused: "it reported a protocol violation by this node"
        case .misbehaved: "this node disconnected it for an offence"
        }
    }
}
