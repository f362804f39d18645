/// A peer's misbehavior. The set of kinds is fixed, and the peer book assigns each kind its penalty.
///
/// An offence may carry details for the operator. They don't affect equality, so a pattern such as `case .spam` matches any spam.
public struct Offence: Hashable, Sendable, CaseIterable, RawRepresentable, CustomStringConvertible {
    package enum Kind: String, Sendable, CaseIterable {
        case malformedMessage, unknownMessageID, oversizedMessage, protocolBreach, unsolicitedResponse, uselessResponse,
            invalidResponse, falseCompactBlock
        case requestTimeout, invalidHeader, invalidBlock, invalidTransaction, invalidMessage, brokenPromise,
            backoffBreach
        case spam, wrongFork, badHandshake, handshakeTimeout, badFrame, connectionTimeout, slowReader, unreachable
    }

    /// The details are boxed, so that they don't enlarge every effect.
    private enum Details: Sendable {
        case absent
        indirect case present(OffenceDetail)
    }

    package let kind: Kind
    private let details: Details

    package init(_ kind: Kind, detail: OffenceDetail? = nil) {
        self.kind = kind
        details = detail.map(Details.present) ?? .absent
    }

    /// Creates the offence with this name, such as `malformedMessage`.
    public init?(rawValue: String) {
        guard let kind = Kind(rawValue: rawValue) else { return nil }
        self.init(kind)
    }

    /// Every kind of offence, without details.
    public static let allCases: [Offence] = Kind.allCases.map { Offence($0) }

    /// The name of the kind, such as `malformedMessage`.
    public var rawValue: String { kind.rawValue }
    public var description: String { rawValue }

    /// The human-readable name, such as "malformed message".
    public var words: String {
        switch kind {
        case .unknownMessageID: "unknown message id"
        default: rawValue.map { $0.isUppercase ? " " + $0.lowercased() : String($0) }.joined()
        }
    }

    package var detail: OffenceDetail? { if case .present(let detail) = details { detail } else { nil } }

    public static func == (left: Self, right: Self) -> Bool { left.kind == right.kind }

    public func hash(into hasher: inout Hasher) { hasher.combine(kind) }
}

extension Offence {
    /// A payload that is not valid RLP for its message type.
    public static let malformedMessage = Offence(Kind.malformedMessage)
    /// A message id that the capability doesn't define.
    public static let unknownMessageID = Offence(Kind.unknownMessageID)
    /// A message that exceeds a size or element limit.
    public static let oversizedMessage = Offence(Kind.oversizedMessage)
    /// A message that violates a rule of its protocol.
    public static let protocolBreach = Offence(Kind.protocolBreach)
    /// A response that matches no request.
    public static let unsolicitedResponse = Offence(Kind.unsolicitedResponse)
    /// A response that is empty or lacks the requested data.
    public static let uselessResponse = Offence(Kind.uselessResponse)
    /// A response that is provably wrong.
    public static let invalidResponse = Offence(Kind.invalidResponse)
    /// A compact block that doesn't match its own header.
    public static let falseCompactBlock = Offence(Kind.falseCompactBlock)
    /// A request that timed out.
    public static let requestTimeout = Offence(Kind.requestTimeout)
    /// A block header that violates a consensus rule.
    public static let invalidHeader = Offence(Kind.invalidHeader)
    /// A block that violates a consensus rule.
    public static let invalidBlock = Offence(Kind.invalidBlock)
    /// A transaction that can never become valid.
    public static let invalidTransaction = Offence(Kind.invalidTransaction)
    /// A gossip message that the topic's owner rejects, and that an honest node wouldn't have forwarded.
    public static let invalidMessage = Offence(Kind.invalidMessage)
    /// The peer announced a message and didn't deliver it.
    public static let brokenPromise = Offence(Kind.brokenPromise)
    /// The peer grafted onto a mesh during its backoff period.
    public static let backoffBreach = Offence(Kind.backoffBreach)
    /// The peer exceeded the rate limit for a message type.
    public static let spam = Offence(Kind.spam)
    /// The peer has a different network id, genesis block or fork id.
    public static let wrongFork = Offence(Kind.wrongFork)
    /// The key exchange or Hello failed.
    public static let badHandshake = Offence(Kind.badHandshake)
    /// The key exchange or Hello timed out.
    public static let handshakeTimeout = Offence(Kind.handshakeTimeout)
    /// A frame with a valid MAC, but with corrupt compression or an out-of-range message id.
    public static let badFrame = Offence(Kind.badFrame)
    /// The session timed out without a Disconnect message.
    public static let connectionTimeout = Offence(Kind.connectionTimeout)
    /// The peer reads this node's messages too slowly.
    public static let slowReader = Offence(Kind.slowReader)
    /// A dial that got no response.
    public static let unreachable = Offence(Kind.unreachable)
}
