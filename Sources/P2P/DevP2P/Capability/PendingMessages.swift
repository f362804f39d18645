public import DequeModule

/// The received messages that wait for one host.
@usableFromInline
package struct PendingMessages: Sendable {
    @usableFromInline var calls: Deque<HostCall>
    @usableFromInline package var observer: (any MessageObserver)?

    @inlinable package init() { calls = [] }

    package var isEmpty: Bool { calls.isEmpty }

    package mutating func append(_ call: HostCall) { calls.append(call) }

    /// Removes the next message, which the caller must handle at once.
    package mutating func popFirst() -> HostCall? {
        let call: HostCall? = calls.popFirst()
        if let observer, case .received(let connection, let index, let id, let payload)? = call {
            observer.handling(id, payload, of: index, from: connection)
        }
        return call
    }
}
