public import Primitives

/// An event of a driver that may say that a validator has broken the protocol. A verdict fails if it names an honest one.
public protocol Accusation: Sendable {
    /// The validator; nil for an event that accuses nobody.
    var accused: Address? { get }
}

/// The event of a driver whose tally has found an `equivocation`.
public struct TwoVotes: Accusation, CustomStringConvertible {
    public let accused: Address?

    public init(accused: Address) { self.accused = accused }

    public var description: String { "\(accused ?? Address()) has cast two votes in one round" }
}
