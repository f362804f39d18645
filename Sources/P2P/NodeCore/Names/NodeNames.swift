import EthCrypto
import NodeRecord
import Primitives
import SansIO

/// The nodes that are known by host name, and the schedule of the lookups. A name is looked up when its node is
/// dialed, repeatedly until there is an address, and while the node isn't connected, because its address may change.
///
/// A name has at most one pending lookup, and doesn't wait for those of other names.
struct NodeNames: Sendable {
    enum Use: Sendable {
        /// Discovery starts from it.
        case bootnode
        /// A connection to it is kept.
        case staticPeer
    }

    /// The consequence of a lookup's result or timeout.
    enum Outcome: Equatable {
        /// The node has this address now.
        case moved(NodeContact, Use)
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
        let use: Use
        /// The time of the next lookup, unless one is pending.
        var next: Instant
        var failures = 0
        /// The address of the last answer.
        var ip: IPAddress?
        var answeredAt: Instant?
        var pending: Pending?

        /// The time of the next lookup or timeout; nil after a timeout, while a late answer may still arrive.
        var deadline: Instant? {
            guard let pending else { return next }
            return pending.isOverdue ? nil : pending.since + NodeNames.timeout
        }
    }

    private struct Pending: Sendable {
        let number: UInt64
        let since: Instant
        /// Whether the node is being dialed at its last known address.
        let isForDial: Bool
        var isOverdue = false
    }

    /// The maximum number of names.
    static let maxCount = 256
    /// After this time without an answer the lookup is reported as failed; a later answer still counts.
    static let timeout = Duration.seconds(10)
    /// The time between two lookups of a name whose node isn't connected.
    private static let interval = Duration.seconds(30)
    /// A dial within this time after an answer looks nothing up. Otherwise a name whose address keeps changing would
    /// make the node dial without a pause.
    private static let freshness = Duration.seconds(5)
    /// The maximum time between two lookups of a name without an address.
    private static let longestPause = Duration.seconds(300)

    private var entries: [Entry] = []
    private var lastNumber: UInt64 = 0

    /// The names with this use.
    func names(_ use: Use) -> [Name] {
        entries.filter { $0.use == use }.map {
            Name(url: $0.url, host: $0.host, ip: $0.ip, isUnresolved: $0.ip == nil && $0.failures > 0)
        }
    }

    /// Whether `add` has room for the node.
    func hasRoom(for url: EnodeURL, _ use: Use) -> Bool {
        let id = url.publicKey.nodeID
        return entries.count { $0.id != id || $0.use != use } < Self.maxCount
    }

    /// Adds a node whose host is a name, or replaces its entry.
    ///
    /// - Returns: false if its host is an address, or if there are too many names.
    @discardableResult
    mutating func add(_ url: EnodeURL, _ use: Use, now: Instant) -> Bool {
        guard case .name(let host) = url.host else { return false }
        let id = url.publicKey.nodeID
        entries.removeAll { $0.id == id && $0.use == use }
        guard entries.count < Self.maxCount else { return false }
        entries.append(Entry(url: url, host: host, id: id, use: use, next: now))
        return true
    }

    /// Removes a static peer: the operator no longer wants it, or has given its address.
    mutating func removeStatic(_ id: NodeID) { entries.removeAll { $0.id == id && $0.use == .staticPeer } }

    /// Reports that a node is being dialed at the address that is known. Returns the lookup to begin meanwhile, for the
    /// next dial; nil if none is needed.
    mutating func dialing(_ id: NodeID, now: Instant) -> NameLookup? {
        guard let index = entries.firstIndex(where: { $0.id == id && $0.use == .staticPeer }),
            entries[index].pending == nil,
            entries[index].answeredAt.map({ now - $0 >= Self.freshness }) ?? true
        else { return nil }
        return begin(index, isForDial: true, now: now)
    }

    /// The time at which `overdue` and `due` are to be called next; nil if there is nothing to wait for.
    ///
    /// - Complexity: O(names).
    var deadline: Instant? {
        var earliest: Instant?
        for entry in entries {
            if let deadline = entry.deadline { earliest = min(earliest ?? deadline, deadline) }
        }
        return earliest
    }

    /// The lookups to begin now.
    ///
    /// - Parameter isMissed: whether the node is wanted and not connected.
    mutating func due(now: Instant, isMissed: (NodeID, Use) -> Bool) -> [NameLookup] {
        var lookups: [NameLookup] = []
        for index in entries.indices where entries[index].pending == nil && entries[index].next <= now {
            if entries[index].ip == nil || isMissed(entries[index].id, entries[index].use) {
                lookups.append(begin(index, isForDial: false, now: now))
            } else {
                entries[index].next = now + Self.interval
            }
        }
        return lookups
    }

    /// Reports the lookups that weren't answered in time, each once. They stay pending, because a late answer counts.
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

    /// Handles the answer to a lookup.
    ///
    /// - Parameter addresses: those of the host; empty if it has none.
    mutating func answered(_ lookup: NameLookup, _ addresses: [IPAddress], now: Instant) -> Outcome {
        guard let index = entries.firstIndex(where: { $0.pending?.number == lookup.number }),
            let pending = entries[index].pending
        else { return .nothing }
        entries[index].pending = nil
        let known = entries[index].ip
        guard let ip = Self.choose(addresses, known: known, isForDial: pending.isForDial) else {
            return pending.isOverdue ? .nothing : failed(index, now: now, isTimeout: false)
        }
        entries[index].failures = 0
        entries[index].answeredAt = now
        entries[index].next = now + Self.interval
        entries[index].ip = ip
        return ip == known ? .nothing : .moved(entries[index].url.contact(at: ip), entries[index].use)
    }

    private mutating func begin(_ index: Int, isForDial: Bool, now: Instant) -> NameLookup {
        lastNumber += 1
        entries[index].pending = Pending(number: lastNumber, since: now, isForDial: isForDial)
        return NameLookup(number: lastNumber, host: entries[index].host)
    }

    private mutating func failed(_ index: Int, now: Instant, isTimeout: Bool) -> Outcome {
        let pause = min(.seconds(5 << min(entries[index].failures, 6)), Self.longestPause)
        entries[index].failures += 1
        entries[index].next = now + pause
        return .failed(HostNotFound(host: entries[index].host, isTimeout: isTimeout), again: pause)
    }

    /// Chooses one of several addresses. The address that is being dialed is kept while the host has it; if the node
    /// wasn't reached there, the next address follows.
    private static func choose(_ addresses: [IPAddress], known: IPAddress?, isForDial: Bool) -> IPAddress? {
        guard let known, let index = addresses.firstIndex(of: known) else { return addresses.first }
        return isForDial ? known : addresses[(index + 1) % addresses.count]
    }
}
