public import StarlingPrimitives

/// An engine event that may report a validator's misbehaviour. The fuzzer fails if it names an honest validator.
public protocol Accusation: Sendable {
    /// The accused validator; nil if the event reports no misbehaviour.
    var accused: Address? { get }
}

/// The event to emit when a `VoteTally` finds an `equivocation`.
public struct TwoVotes: Accusation, CustomStringConvertible {
    public let accused: Address?

    public init(accused: Address) { self.accused = accused }

    public var description: String { "\(accused ?? Address()) has cast two votes in one round" }
}
