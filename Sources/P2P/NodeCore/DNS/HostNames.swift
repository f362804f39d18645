import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Schedules the DNS lookups of nodes that are configured by host name. A name is resolved when its node is dialed,
/// repeatedly until it has an address, and while the node is disconnected, because its address may change.
///
/// A name has at most one pending lookup, and doesn't wait for those of other names.
struct HostNames: Sendable {
    enum Role: Sendable {
        case bootnode
        case staticPeer
    }

    /// The consequence of a lookup's result or timeout.
    enum Outcome: Equatable {
        /// The node has this address now.
        case moved(NodeContact, Role)
        /// There is no address; the name is looked up again after `again`.
        case failed(HostNotFound, again: Duration)
        case nothing
    }

    /// The state of a name, for diagnostics.
    struct Name: Sendable {
        let url: EnodeURL
        let host: String
        let ip: IPAddress?
        /// Whether lookups have failed, and none has ever succeeded.
        let isUnresolved: Bool
    }

    private struct Entry: Sendable {
        let url: EnodeURL
        let host: String
        let id: NodeID
        let role: Role
        /// The time of the next lookup, unless one is pending.
        var next: Instant
        var failures = 0
        /// The most recently resolved address.
        var ip: IPAddress?
        var resolvedAt: Instant?
        var pending: Pending?

        /// The time of the next lookup or timeout; nil after a timeout, while a late response may still arrive.
        var deadline: Instant? {
            guard let pending else { return next }
            return pending.isOverdue ? nil : pending.since + HostNames.timeout
        }
    }

    private struct Pending: Sendable {
        let number: UInt64
        let since: Instant
        /// Whether the node is being dialed at its last known address.
        let isForDial: Bool
        var isOverdue = false
    }

    static let maxCount = 256
    /// The time after which a lookup is reported as failed. A later response is still used.
    static let timeout = Duration.seconds(10)
    /// The time between two lookups of a name whose node isn't connected.
    private static let interval = Duration.seconds(30)
    /// A dial within this time of a response starts no lookup. Otherwise a name whose address keeps changing would make
    /// the node dial continuously.
    private static let freshness = Duration.seconds(5)
    /// The maximum time between two lookups of a name without an address.
    private static let maxBackoff = Duration.seconds(300)

    private var entries: [Entry] = []
    private var lastNumber: UInt64 = 0

    func names(_ role: Role) -> [Name] {
        entries.filter { $0.role == role }.map {
            Name(url: $0.url, host: $0.host, ip: $0.ip, isUnresolved: $0.ip == nil && $0.failures > 0)
        }
    }

    /// Whether `add` would stay within `maxCount`.
    func hasCapacity(for url: EnodeURL, _ role: Role) -> Bool {
        let id = url.publicKey.nodeID
        return entries.count { $0.id != id || $0.role != role } < Self.maxCount
    }

    /// Adds a node whose host is a name, or replaces its entry.
    ///
    /// - Returns: false if its host is an address, or if there are too many names.
    @discardableResult
    mutating func add(_ url: EnodeURL, _ role: Role, now: Instant) -> Bool {
        guard case .name(let host) = url.host else { return false }
        let id = url.publicKey.nodeID
        entries.removeAll { $0.id == id && $0.role == role }
        guard entries.count < Self.maxCount else { return false }
        entries.append(Entry(url: url, host: host, id: id, role: role, next: now))
        return true
    }

    /// Removes a static peer: the operator no longer wants it, or has given its address.
    mutating func removeStatic(_ id: NodeID) { entries.removeAll { $0.id == id && $0.role == .staticPeer } }

    /// Handles a dial to a node's last known address. Returns a lookup that refreshes it for the next dial, if needed.
    mutating func dialing(_ id: NodeID, now: Instant) -> NameLookup? {
        guard let index = entries.firstIndex(where: { $0.id == id && $0.role == .staticPeer }),
            entries[index].pending == nil,
            entries[index].resolvedAt.map({ now - $0 >= Self.freshness }) ?? true
        else { return nil }
        return startLookup(index, isForDial: true, now: now)
    }

    /// When to call `overdue` and `due` next; nil if nothing is scheduled.
    ///
    /// - Complexity: O(names).
    var deadline: Instant? {
        var earliest: Instant?
        for entry in entries {
            if let deadline = entry.deadline { earliest = min(earliest ?? deadline, deadline) }
        }
        return earliest
    }

    /// Returns the lookups to start now.
    ///
    /// - Parameter needsConnection: whether the node is wanted and not connected.
    mutating func due(now: Instant, needsConnection: (NodeID, Role) -> Bool) -> [NameLookup] {
        var lookups: [NameLookup] = []
        for index in entries.indices where entries[index].pending == nil && entries[index].next <= now {
            if entries[index].ip == nil || needsConnection(entries[index].id, entries[index].role) {
                lookups.append(startLookup(index, isForDial: false, now: now))
            } else {
                entries[index].next = now + Self.interval
            }
        }
        return lookups
    }

    /// Reports each timed-out lookup once. It stays pending, because a late response is still used.
    mutating func overdue(now: Instant) -> [Outcome] {
        var outcomes: [Outcome] = []
        for index in entries.indices {
            guard let pending = entries[index].pending, !pending.isOverdue, now - pending.since >= Self.timeout else {
                continue
            }
            entries[index].pending?.isOverdue = true
            outcomes.append(failed(index, now: now, isTimeout: true))
        }
        return outcomes
    }

    /// Handles a lookup's response. `addresses` is empty if the host has none.
    mutating func resolved(_ lookup: NameLookup, _ addresses: [IPAddress], now: Instant) -> Outcome {
        guard let index = entries.firstIndex(where: { $0.pending?.number == lookup.number }),
            let pending = entries[index].pending
        else { return .nothing }
        entries[index].pending = nil
        let known = entries[index].ip
        guard let ip = Self.choose(addresses, known: known, isForDial: pending.isForDial) else {
            return pending.isOverdue ? .nothing : failed(index, now: now, isTimeout: false)
        }
        entries[index].failures = 0
        entries[index].resolvedAt = now
        entries[index].next = now + Self.interval
        entries[index].ip = ip
        return ip == known ? .nothing : .moved(entries[index].url.contact(at: ip), entries[index].role)
    }

    private mutating func startLookup(_ index: Int, isForDial: Bool, now: Instant) -> NameLookup {
        lastNumber += 1
        entries[index].pending = Pending(number: lastNumber, since: now, isForDial: isForDial)
        return NameLookup(number: lastNumber, host: entries[index].host)
    }

    private mutating func failed(_ index: Int, now: Instant, isTimeout: Bool) -> Outcome {
        let delay = min(.seconds(5 << min(entries[index].failures, 6)), Self.maxBackoff)
        entries[index].failures += 1
        entries[index].next = now + delay
        return .failed(HostNotFound(host: entries[index].host, isTimeout: isTimeout), again: delay)
    }

    /// Chooses one of several addresses. The address that is being dialed is kept while the host has it; if the node
    /// wasn't reached there, the next address is tried.
    private static func choose(_ addresses: [IPAddress], known: IPAddress?, isForDial: Bool) -> IPAddress? {
        guard let known, let index = addresses.firstIndex(of: known) else { return addresses.first }
        return isForDial ? known : addresses[(index + 1) % addresses.count]
    }
}
