public import DequeModule
public import StarlingSansIO

/// The capability indices, deadlines and pending effects of several hosts: those of a node, or those of a chain.
///
/// The roster's owner stores the hosts and calls them. The per-message code is inlinable, so that each owner specializes it.
@usableFromInline
package struct HostRoster<Host: Equatable & Sendable, Event: Sendable>: Sendable {
    /// The index of the first capability in the node's list.
    @usableFromInline package let firstIndex: Int
    /// The hosts, in the order of their capabilities.
    @usableFromInline package fileprivate(set) var hosts: [Host] = []
    package fileprivate(set) var descriptors: [CapabilityDescriptor] = []
    /// The effects that the owner has yet to perform, oldest first.
    @usableFromInline package var effects: Deque<(host: Host, effect: HostEffect<Event>)> = []
    /// One entry per descriptor.
    @usableFromInline var capabilities: [(owner: Host, hasHandshake: Bool)] = []
    /// One entry per host.
    @usableFromInline var deadlines: [Instant?] = []

    package init(firstIndex: Int = 0) { self.firstIndex = firstIndex }

    /// The earliest deadline of any host.
    @inlinable
    package var deadline: Instant? {
        var earliest: Instant?
        for case let deadline? in deadlines where deadline < earliest ?? .distantFuture { earliest = deadline }
        return earliest
    }

    @inlinable
    package func isDue(_ host: Host, now: Instant) -> Bool { deadlines[position(of: host)].map { $0 <= now } ?? false }

    /// Returns a host's index in `hosts`.
    @inlinable
    package func position(of host: Host) -> Int {
        guard let position = hosts.firstIndex(of: host) else { preconditionFailure("the host isn't in the roster") }
        return position
    }

    /// Returns the host of the capability at an index of the node's list.
    @inlinable
    package func owner(of capability: Int) -> Host { capabilities[capability - firstIndex].owner }

    package func maxMessageBytes(of capability: Int) -> Int {
        descriptors[capability - firstIndex].limits.maxMessageBytes
    }

    package func hasHandshake(at capability: Int) -> Bool { capabilities[capability - firstIndex].hasHandshake }

    /// Stores a host's deadline, and queues its effects.
    ///
    /// - Parameter output: nil if the host is optional and absent.
    @inlinable
    package mutating func enqueue<Emitted>(
        _ output: HostOutput<Emitted>?, from host: Host, as event: (Emitted) -> Event
    ) {
        guard let output else { return }
        deadlines[position(of: host)] = output.deadline
        for effect in output.effects { effects.append((host, effect.map(event))) }
    }
}

/// The result of one call to a host.
@usableFromInline
package typealias HostOutput<Event: Sendable> = (effects: [HostEffect<Event>], deadline: Instant?)

extension CapabilityHosting {
    /// Appends the host to a roster, which assigns the indices of its capabilities.
    package mutating func join<Host, Event>(_ roster: inout HostRoster<Host, Event>, as host: Host) {
        index = roster.firstIndex + roster.descriptors.count
        roster.hosts.append(host)
        roster.deadlines.append(deadline)
        roster.descriptors += descriptors
        for offset in descriptors.indices { roster.capabilities.append((host, hasHandshake(at: index + offset))) }
    }

    /// Passes a call to a host of any type, and returns its output. The effects already in `node` are unchanged.
    @inlinable
    package mutating func dispatch(_ call: HostCall, _ node: inout HostContext<any Sendable>) -> HostOutput<
        any Sendable
    > {
        let earlier = exchange(&node.effects, with: [])
        take(call, &node)
        return (exchange(&node.effects, with: earlier), deadline)
    }
}

extension CapabilityHost {
    /// Passes a call to the capability, and keeps the type of its events.
    @inlinable
    package mutating func call(_ call: HostCall, _ node: inout HostContext<any Sendable>) -> HostOutput<C.Event> {
        (node.lend { take(call, &$0) }, deadline)
    }

    /// Calls `body` with the capability and a context, for methods that aren't part of the `Capability` protocol.
    @inlinable
    package mutating func run(
        _ node: inout HostContext<any Sendable>, _ body: (inout C, inout CapabilityContext<C>) -> Void
    ) -> HostOutput<C.Event> {
        (node.lend { withContext(&$0, body) }, deadline)
    }
}
