public import Primitives

/// An event of a driver that may say that a validator has broken the protocol. A verdict fails if it names an honest one.
public protocol Accusation: Sendable {
    /// The validator; nil for an event that accuses nobody.
    var accused: Address? { get }
}
