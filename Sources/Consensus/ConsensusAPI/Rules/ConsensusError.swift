public import StarlingKeyValue
public import StarlingPrimitives
public import StarlingSansIO

/// The reason why a header isn't accepted, or can't be verified.
public enum ConsensusError: Error, Hashable, Sendable {
    /// The header breaks a rule and will never be valid. Sending it is a protocol violation.
    case brokenRule(HeaderRule)
    /// The header's timestamp is ahead of the clock; it may be valid from this time on.
    case futureBlock(until: Instant)
    /// An ancestor that the rules need is not in the store.
    case unknownAncestor(Hash32)
    /// The rules can't check seals, and the block isn't on the trusted chain (`FollowRules`). It may be valid.
    case untrusted(Hash32)
    /// The header belongs to a fork whose rules this version lacks. It may be valid.
    case missingRules(String)
    /// The records of the rules can't be read or decoded.
    case storage(StorageError)
}

extension ConsensusError: CustomStringConvertible {
    /// One sentence for the user.
    public var description: String {
        switch self {
        case .brokenRule(let rule): "broken rule: \(rule)"
        case .futureBlock(let until): "the timestamp is in the future (Unix time \(until.unixSeconds))"
        case .unknownAncestor(let hash): "the ancestor \(hash) is unknown"
        case .untrusted(let hash): "\(hash) is not on the trusted chain"
        case .missingRules(let why): why
        case .storage(let error): "\(error)"
        }
    }
}
