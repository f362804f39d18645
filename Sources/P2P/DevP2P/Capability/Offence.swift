/// A kind of peer misbehavior. The set is fixed, and the peer book assigns each kind its penalty.
public enum Offence: String, Hashable, Sendable, CaseIterable {
    /// A payload that is not valid RLP for its message type.
    case malformedMessage
    /// A message id that the capability doesn't define.
    case unknownMessageID
    /// A message that exceeds a size or element limit.
    case oversizedMessage
    /// A message that violates a rule of its protocol.
    case protocolBreach
    /// A response that matches no request.
    case unsolicitedResponse
    /// A response that is empty or lacks the requested data.
    case uselessResponse
    /// A response that is provably wrong.
    case invalidResponse
    /// A compact block that doesn't match its own header.
    case falseCompactBlock
    /// A request that timed out.
    case requestTimeout
    /// A block header that violates a consensus rule.
    case invalidHeader
    /// A block that violates a consensus rule.
    case invalidBlock
    /// A transaction that can never become valid.
    case invalidTransaction
    /// A gossip message that the topic's owner rejects, and that an honest node wouldn't have forwarded.
    case invalidMessage
    /// The peer announced a message and didn't deliver it.
    case brokenPromise
    /// The peer grafted onto a mesh during its backoff period.
    case backoffBreach
    /// The peer exceeded the rate limit for a message type.
    case spam
    /// The peer has a different network id, genesis block or fork id.
    case wrongFork
    /// The key exchange or Hello failed.
    case badHandshake
    /// The key exchange or Hello timed out.
    case handshakeTimeout
    /// A frame with a valid MAC, but with corrupt compression or an out-of-range message id.
    case badFrame
    /// The session timed out without a Disconnect message.
    case connectionTimeout
    /// The peer reads this node's messages too slowly.
    case slowReader
    /// A dial that got no response.
    case unreachable
}

extension Offence {
    /// The human-readable name, such as "malformed message".
    public var words: String {
        switch self {
        case .unknownMessageID: "unknown message id"
        default: rawValue.map { $0.isUppercase ? " " + $0.lowercased() : String($0) }.joined()
        }
    }
}
