/// The closed list of things that a peer can do wrong. One table in the peer book weighs them.
public enum Offence: String, Hashable, Sendable, CaseIterable {
    /// A payload that isn't the RLP of its message.
    case malformedMessage
    /// A message id that the capability doesn't use.
    case unknownMessageID
    /// More bytes or elements than allowed.
    case oversizedMessage
    /// A message that breaks a rule of its protocol.
    case protocolBreach
    /// A response to no request.
    case unsolicitedResponse
    /// A response that doesn't help: empty, or not what was asked for.
    case uselessResponse
    /// A response that is provably false.
    case invalidResponse
    /// A compact block that doesn't match its own header.
    case falseCompactBlock
    /// No response in time.
    case requestTimeout
    /// A block header that violates a consensus rule.
    case invalidHeader
    /// A block that violates a consensus rule.
    case invalidBlock
    /// A transaction that can never become valid.
    case invalidTransaction
    /// A message of a topic that its owner rejects, and that an honest node wouldn't have forwarded.
    case invalidMessage
    /// The peer announced a message and didn't deliver it.
    case brokenPromise
    /// The peer grafted into a mesh again before its backoff ended.
    case backoffBreach
    /// Too many messages of an allowed kind.
    case spam
    /// Another network, genesis or fork.
    case wrongFork
    /// The key exchange or Hello failed.
    case badHandshake
    /// The key exchange or Hello didn't complete in time.
    case handshakeTimeout
    /// A frame with a correct MAC but broken content: corrupt compression, or a message id outside all ranges.
    case badFrame
    /// The session fell silent, without a Disconnect.
    case connectionTimeout
    /// The peer reads what it is sent too slowly.
    case slowReader
    /// A dial without an answer.
    case unreachable
}

extension Offence {
    /// The name in words, for people.
    public var words: String {
        switch self {
        case .unknownMessageID: "unknown message id"
        default: rawValue.map { $0.isUppercase ? " " + $0.lowercased() : String($0) }.joined()
        }
    }
}
