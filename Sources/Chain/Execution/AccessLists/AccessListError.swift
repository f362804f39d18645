package import StarlingRLP

/// The reason why a block access list is invalid.
package enum AccessListError: Error, Hashable, Sendable {
    /// The bytes aren't RLP with the structure of an access list.
    case malformed(RLPError)
    case brokenRule(AccessListRule)
}

/// A rule for access lists (EIP-7928). The raw value states the rule, for error messages.
package enum AccessListRule: String, Hashable, Sendable, CaseIterable {
    case addressOrder = "each address is there once, in ascending order"
    case slotOrder = "each slot of an account is there once, in ascending order"
    case indexOrder = "the changes of a value are in the order of the transactions, at most one for each"
    case lastIndex = "no change comes from a later transaction than the block has"
    case writtenSlots = "each slot with changes has at least one"
    case readSlots = "a slot is either read only or written"
    case size = "there is 2,000 gas for each address and slot"
}

extension AccessListError: CustomStringConvertible {
    /// One sentence for the user.
    package var description: String {
        switch self {
        case .malformed(let error): "\(error)"
        case .brokenRule(let rule): "broken rule: \(rule.rawValue)"
        }
    }
}
