/// A rule that a header can break. Each consensus may add its own:
///
///     extension HeaderRule { static let proposer = HeaderRule("the proposer is the one of this round") }
public struct HeaderRule: Hashable, Sendable, CustomStringConvertible {
    /// The rule as a sentence.
    public let description: String

    /// Creates a rule from a sentence that is true for valid headers.
    public init(_ description: StaticString) { self.description = "\(description)" }
}

extension HeaderRule {
    /// Yellow Paper, section 4.4.4.
    public static let parent = HeaderRule("the number and parent hash must follow the parent")
    /// Yellow Paper, section 4.4.4. Where blocks have a period, the earliest is the parent's timestamp plus the period.
    public static let timestamp = HeaderRule("the timestamp must not be earlier than the parent allows")
    /// go-ethereum's `MaxGasLimit`.
    public static let gasLimitRange = HeaderRule("the gas limit must be below 2^63")
    /// Yellow Paper, section 4.4.4.
    public static let gasUsed = HeaderRule("the gas used must not exceed the gas limit")
    /// Yellow Paper, section 4.4.4. The minimum is 5,000. The first London block compares with twice the parent's
    /// limit (EIP-1559).
    public static let gasLimit = HeaderRule("the gas limit must differ from the parent's by less than 1/1024")
    /// EIP-1559.
    public static let baseFee = HeaderRule("from London on, the base fee must match the value computed from the parent")
    /// EIP-4844, EIP-7918.
    public static let blobGas = HeaderRule(
        "the excess blob gas must match the value computed from the parent, and the blob gas used must be valid")
    /// `HeaderRules.checkForkFields` names the EIPs.
    public static let forkFields = HeaderRule("the header must have exactly the fields of its fork")
    /// `HeaderRules.checkNoWithdrawals`.
    public static let noWithdrawals = HeaderRule("a chain without a beacon chain must have no withdrawals")
}
