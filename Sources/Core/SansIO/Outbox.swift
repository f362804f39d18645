/// The effects that a state machine requests, in order, until its caller drains them.
///
/// `drain` moves the array out instead of copying it, so each batch of effects is one allocation.
public struct Outbox<Effect: Sendable>: Sendable {
    @usableFromInline var appended: [Effect] = []

    /// The effects appended since the last `drain`, in order.
    @inlinable public var effects: [Effect] { appended }

    /// Creates an empty outbox.
    public init() {}

    /// Whether there are no effects.
    @inlinable public var isEmpty: Bool { effects.isEmpty }

    /// Appends an effect.
    @inlinable public mutating func append(_ effect: Effect) { appended.append(effect) }

    /// Returns all effects and leaves the outbox empty.
    @inlinable
    public mutating func drain() -> [Effect] {
        defer { appended = [] }
        return effects
    }
}
