public import DequeModule
public import SansIO

/// Several hosts whose capabilities follow each other in the node's list: all those of a node, or those of a chain.
///
/// A host is known by its place in `members`. What it wants done waits, in order, until the owner of the group takes it.
/// What each message passes is inlinable, so that each group compiles it for its own types.
@usableFromInline
package protocol HostGroup: Sendable {
    /// What the hosts tell the owner of the group.
    associatedtype Event: Sendable

    /// The hosts, in the order of their capabilities.
    var members: [HostMember<Self>] { get }

    /// What the group knows of its hosts.
    var roster: HostRoster<Event> { get set }
}

/// A host of a group, and how the group reaches it.
@usableFromInline
package struct HostMember<Group: HostGroup>: Sendable {
    /// By which type the group knows it; nil for one that is known by its place only.
    @usableFromInline package let type: ObjectIdentifier?
    /// The names of its capabilities that are known before it is made.
    package let names: [CapabilityName]
    /// Shows the host, for rare questions: it is copied.
    let show: @Sendable (Group, (any CapabilityHosting) -> Void) -> Void
    let place: @Sendable (inout Group, _ index: Int) -> Void
    @usableFromInline let sent: @Sendable (inout Group, OutboundMessage) -> Void
    @usableFromInline let take:
        @Sendable (inout Group, HostCall, inout HostContext<any Sendable>) -> HostAnswer<Group.Event>

    /// A host of any type.
    @usableFromInline package init(
        _ type: Any.Type? = nil, names: [CapabilityName] = [],
        show: @escaping @Sendable (Group, (any CapabilityHosting) -> Void) -> Void,
        place: @escaping @Sendable (inout Group, _ index: Int) -> Void,
        sent: @escaping @Sendable (inout Group, OutboundMessage) -> Void,
        take: @escaping @Sendable (inout Group, HostCall, inout HostContext<any Sendable>) -> HostAnswer<Group.Event>
    ) {
        (self.type, self.names) = (type.map(ObjectIdentifier.init), names)
        (self.show, self.place, self.sent, self.take) = (show, place, sent, take)
    }

    /// The host of one capability.
    ///
    /// - Parameters:
    ///   - event: makes an event of the capability one of the group.
    ///   - reach: calls its argument with the host, which is a property of the group.
    @inlinable
    package init<C: Capability>(
        _ event: @escaping @Sendable (C.Event) -> Group.Event,
        _ reach: @escaping @Sendable (inout Group, (inout CapabilityHost<C>) -> Void) -> Void
    ) {
        self.init(
            C.self, names: C.descriptors.map(\.name),
            show: { group, body in
                var copy = group
                reach(&copy) { body($0) }
            },
            place: { group, index in reach(&group) { $0.index = index } },
            sent: { group, message in reach(&group) { $0.sent(message) } },
            take: { group, call, node in
                var answer = HostAnswer<Group.Event>()
                reach(&group) { host in
                    answer.effects = node.lend { host.take(call, &$0) }.map { $0.map(event) }
                    answer.deadline = host.deadline
                }
                return answer
            })
    }
}

/// What a host wants after a call.
@usableFromInline
package struct HostAnswer<Event: Sendable>: Sendable {
    @usableFromInline package var effects: [HostEffect<Event>]
    /// When it wants to be called next; nil for never.
    @usableFromInline package var deadline: Instant?

    @inlinable
    package init(_ effects: [HostEffect<Event>] = [], deadline: Instant? = nil) {
        (self.effects, self.deadline) = (effects, deadline)
    }
}

/// Which host of a group has which capability, when each wants to be called, and what they want done.
@usableFromInline
package struct HostRoster<Event: Sendable>: Sendable {
    package typealias Effects = Deque<(host: Int, effect: HostEffect<Event>)>

    /// The index of the first capability in the node's list.
    @usableFromInline package fileprivate(set) var first = 0
    package fileprivate(set) var descriptors: [CapabilityDescriptor] = []
    /// For each capability, the place of its host.
    @usableFromInline var owners: [Int] = []
    fileprivate var handshakes: [Bool] = []
    @usableFromInline var deadlines: [Instant?] = []
    @usableFromInline var effects = Deque<(host: Int, effect: HostEffect<Event>)>()

    package init() {}

    /// Whether no effect waits.
    @inlinable
    package var isSettled: Bool { effects.isEmpty }

    /// When one of the hosts wants to be called next; nil for never.
    @inlinable
    package var deadline: Instant? {
        var earliest: Instant?
        for case let deadline? in deadlines where deadline < earliest ?? .distantFuture { earliest = deadline }
        return earliest
    }

    /// Whether a host's deadline is reached.
    @inlinable
    package func isDue(_ host: Int, now: Instant) -> Bool { deadlines[host].map { $0 <= now } ?? false }

    /// Removes and returns the next effect, with the place of its host.
    @inlinable
    package mutating func popEffect() -> (host: Int, effect: HostEffect<Event>)? { effects.popFirst() }

    /// Removes and returns the pending effects. Appending them again lets newer effects overtake them.
    package mutating func takeEffects() -> Effects {
        defer { effects = [] }
        return effects
    }

    package mutating func append(_ pending: Effects) { effects.append(contentsOf: pending) }
}

extension HostGroup {
    /// The hosts, for rare questions: they are copied.
    package var all: [any CapabilityHosting] {
        var hosts: [any CapabilityHosting] = []
        for member in members { member.show(self) { hosts.append($0) } }
        return hosts
    }

    /// Gives each host its capabilities in the node's list, from `first` on. Call it when a host was added.
    package mutating func place(from first: Int) {
        let hosts = all
        var (descriptors, owners): ([CapabilityDescriptor], [Int]) = ([], [])
        for (place, member) in members.enumerated() {
            member.place(&self, first + descriptors.count)
            descriptors += hosts[place].descriptors
            owners += hosts[place].descriptors.map { _ in place }
        }
        (roster.first, roster.descriptors, roster.owners) = (first, descriptors, owners)
        let placed = all
        roster.handshakes = owners.enumerated().map { placed[$1].hasHandshake(at: first + $0) }
        roster.deadlines = hosts.map(\.deadline)
    }

    /// The place of the host with a type of capability.
    @inlinable
    package func place(of type: Any.Type) -> Int {
        guard let place = members.firstIndex(where: { $0.type == ObjectIdentifier(type) }) else {
            preconditionFailure("a group has only the capabilities that it lists")
        }
        return place
    }

    /// The place of the host that has the capability at an index of the node's list.
    @inlinable
    package func owner(of capability: Int) -> Int { roster.owners[capability - roster.first] }

    /// The host that has the capability at an index of the node's list, for rare questions.
    package func host(of capability: Int) -> any CapabilityHosting { all[owner(of: capability)] }

    /// Whether a session begins with a handshake of the capability at an index of the node's list.
    package func hasHandshake(at capability: Int) -> Bool { roster.handshakes[capability - roster.first] }

    /// Counts a message that is sent to one peer.
    @inlinable
    package mutating func sent(_ message: OutboundMessage) {
        members[owner(of: message.capability)].sent(&self, message)
    }

    /// Makes one call to a host.
    @inlinable
    package mutating func call(_ host: Int, _ call: HostCall, _ node: inout HostContext<any Sendable>) {
        collect(host, &node) { $0.members[host].take(&$0, call, &$1) }
    }

    /// Calls methods that only one capability has.
    ///
    /// - Parameters: as for `HostMember.init(_:_:)`.
    @inlinable
    package mutating func with<C: Capability>(
        _ event: (C.Event) -> Event, _ reach: @escaping (inout Self, (inout CapabilityHost<C>) -> Void) -> Void,
        _ node: inout HostContext<any Sendable>, _ body: (inout C, inout CapabilityContext<C>) -> Void
    ) {
        collect(place(of: C.self), &node) { group, node in
            var answer = HostAnswer<Event>()
            reach(&group) { host in
                answer.effects = node.lend { host.withContext(&$0, body) }.map { $0.map(event) }
                answer.deadline = host.deadline
            }
            return answer
        }
    }

    /// Calls a host in a way that its owner knows, and collects what it wants done.
    @inlinable
    package mutating func collect(
        _ host: Int, _ node: inout HostContext<any Sendable>,
        _ body: (inout Self, inout HostContext<any Sendable>) -> HostAnswer<Event>
    ) {
        let answer = body(&self, &node)
        roster.deadlines[host] = answer.deadline
        for effect in answer.effects { roster.effects.append((host, effect)) }
    }
}

// For the owner of a group that is a host itself: the node knows only one host, which has the jobs of all.
extension HostGroup {
    /// The effect as the node above gets it. The ticket of a job then says whose it is.
    ///
    /// - Parameter host: nil for a job of the owner.
    @inlinable
    package func passing(_ effect: HostEffect<any Sendable>, of host: Int?) -> HostEffect<any Sendable> {
        let place = host.map { UInt64($0) + 1 } ?? 0
        func ticket(_ ticket: UInt64) -> UInt64 { ticket * UInt64(members.count + 1) + place }
        return switch effect {
        case .run(let job): .run(job.renamed(ticket(job.ticket)))
        case .serve(let job): .serve(job.renamed(ticket(job.ticket)))
        default: effect
        }
    }

    /// Whose job has ended, by the ticket of the node above; the host is nil for a job of the owner.
    @inlinable
    package func owner(ofTicket ticket: UInt64) -> (host: Int?, ticket: UInt64) {
        let (own, place) = ticket.quotientAndRemainder(dividingBy: UInt64(members.count + 1))
        return (place == 0 ? nil : Int(place) - 1, own)
    }
}

extension CapabilityHosting {
    /// Makes one call to a host of any type. The context must have no effects.
    @inlinable
    package mutating func answer(
        to call: HostCall, _ node: inout HostContext<any Sendable>
    ) -> HostAnswer<any Sendable> {
        take(call, &node)
        defer { node.effects = [] }
        return HostAnswer(node.effects, deadline: deadline)
    }
}
