import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The scores and bans of nodes and addresses. They outlive the connection.
///
/// When full, it evicts the lowest score among the oldest few entries, and prefers nodes that aren't banned.
struct Standings: Sendable {
    /// An address is banned once `bannedNodesPerAddress` of its nodes are banned.
    struct AddressBan: Hashable, Sendable {
        var nodes: [NodeID]
        var until: Instant
    }

    private let capacity: Int
    private(set) var nodes: [NodeID: Standing] = [:]
    /// The keys of `nodes`, oldest first.
    private var order: [NodeID] = []
    private(set) var addresses: [IPAddress: AddressBan] = [:]

    init(capacity: Int) { self.capacity = max(1, capacity) }

    subscript(_ id: NodeID) -> Standing? { nodes[id] }

    /// A node's active ban.
    func ban(of id: NodeID, now: Instant) -> Standing.Ban? {
        guard let standing = nodes[id], standing.isBanned(now: now) else { return nil }
        return standing.ban
    }

    func isBanned(_ ip: IPAddress, _ table: ReputationTable, now: Instant) -> Bool {
        guard let ban = addresses[ip] else { return false }
        return ban.until > now && ban.nodes.count >= table[.bannedNodesPerAddress]
    }

    // MARK: Transitions (see `Standing.State`)

    /// Adds the points of an offence, and returns the standing afterwards.
    mutating func penalize(
        _ points: Int, to id: NodeID, for offence: Offence, _ table: ReputationTable, now: Instant
    ) -> Standing {
        var standing = nodes[id] ?? Standing(asOf: now)
        guard points > 0 else { return standing }
        standing.penalize(points, for: offence, table, now: now)
        store(standing, for: id, table, now: now)
        return standing
    }

    /// Ends the `ignored` state early.
    mutating func stopIgnoring(_ id: NodeID) { nodes[id]?.latchedState = .clear }

    /// Excludes a node that is disconnected for its score.
    mutating func exclude(_ id: NodeID) { nodes[id]?.latchedState = .excluded }

    /// Bans a node, and returns when the ban ends.
    mutating func ban(
        _ id: NodeID, at ip: IPAddress?, for offence: Offence, _ table: ReputationTable, now: Instant
    ) -> Instant {
        var standing = nodes[id] ?? Standing(asOf: now)
        standing.ban(for: offence, table, now: now)
        store(standing, for: id, table, now: now)
        let until = standing.ban?.until ?? now
        if let ip, !ip.isLAN { countBan(of: id, at: ip, until: until, table, now: now) }
        return until
    }

    /// Forgets the offences of a node, and ends its ban.
    mutating func pardon(_ id: NodeID, now: Instant) {
        nodes[id]?.ban = nil
        nodes[id]?.resetScore(now: now)
    }

    mutating func liftAddressBans(where matches: (IPAddress) -> Bool) {
        addresses = addresses.filter { !matches($0.key) }
    }

    // MARK: Storage

    /// Restores a node's standing from an earlier run, unless this run has one.
    mutating func restore(_ standing: Standing, of id: NodeID, _ table: ReputationTable, now: Instant) {
        guard nodes[id] == nil, nodes.count < capacity else { return }
        store(standing, for: id, table, now: now)
    }

    /// Restores an address ban from an earlier run, unless this run has one. Private addresses are never banned, but
    /// earlier releases stored bans for 100.64.0.0/10.
    mutating func restore(_ ban: AddressBan, of ip: IPAddress) {
        guard !ip.isLAN, addresses[ip] == nil, addresses.count < capacity else { return }
        addresses[ip] = ban
    }

    private mutating func countBan(
        of id: NodeID, at ip: IPAddress, until: Instant, _ table: ReputationTable, now: Instant
    ) {
        addresses = addresses.filter { $0.value.until > now }
        guard addresses.count < capacity || addresses[ip] != nil else { return }
        var ban = addresses[ip] ?? AddressBan(nodes: [], until: until)
        if !ban.nodes.contains(id), ban.nodes.count < table[.bannedNodesPerAddress] { ban.nodes.append(id) }
        ban.until = max(ban.until, until)
        addresses[ip] = ban
    }

    private mutating func store(_ standing: Standing, for id: NodeID, _ table: ReputationTable, now: Instant) {
        if nodes.updateValue(standing, forKey: id) == nil { order.append(id) }
        guard nodes.count > capacity else { return }
        let sample = order.prefix(16).indices.filter {
            order[$0] != id && nodes[order[$0]]?.isBanned(now: now) != true
        }
        // A flood of minor offences must not evict a serious one.
        let scores = sample.map { ($0, nodes[order[$0]]?.score(table, now: now) ?? 0) }
        let index = scores.min { $0.1 < $1.1 }?.0 ?? order.startIndex
        nodes[order.remove(at: index)] = nil
    }
}
