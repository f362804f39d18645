import StarlingPrimitives
import StarlingSansIO

/// The penalty scores of subnets. Each accumulates the offences of all its nodes, and decays like a node's score.
///
/// Node IDs are free and IP addresses aren't, so a subnet's score reduces the slots for its new nodes. Connected peers
/// are unaffected. Local networks have no score. When full, it evicts the lowest score among the oldest few entries.
struct SubnetScores: Sendable {
    struct Entry: Hashable, Sendable {
        /// When the score reaches zero.
        var clearAt: Instant
        /// Set at `subnetCloseAt`. The subnet is closed until the score has fallen to `subnetReopenAt`.
        var reachedClose = false
    }

    private let capacity: Int
    private(set) var entries: [Subnet: Entry] = [:]
    private var order: [Subnet] = []

    init(capacity: Int) { self.capacity = max(1, capacity) }

    func score(of ip: IPAddress, _ table: ReputationTable, now: Instant) -> Int {
        score(entries[Subnet(ip)], table, now: now)
    }

    /// Whether new nodes of the subnet get no slot.
    func isClosed(_ ip: IPAddress, _ table: ReputationTable, now: Instant) -> Bool {
        guard let entry = entries[Subnet(ip)] else { return false }
        return isClosed(entry, table, now: now)
    }

    /// The connection limit for an address's subnet: `limit` up to a score of `subnetTightenAt`, then decreasing
    /// linearly, and 0 if the subnet is closed.
    func maxPeers(of limit: Int, at ip: IPAddress, _ table: ReputationTable, now: Instant) -> Int {
        guard let entry = entries[Subnet(ip)] else { return limit }
        if isClosed(entry, table, now: now) { return 0 }
        let excess = score(entry, table, now: now) - table[.subnetTightenAt]
        guard excess > 0 else { return limit }
        let span = table[.subnetCloseAt] - table[.subnetTightenAt]
        return max(1, limit * (span - min(span, excess)) / span)
    }

    /// Adds the subnet's part of an offence's points.
    ///
    /// - Returns: whether that has closed the subnet.
    mutating func penalize(_ points: Int, to ip: IPAddress, _ table: ReputationTable, now: Instant) -> Bool {
        let part = points * table[.subnetPercent] / 100
        guard part > 0, !ip.isLAN else { return false }
        let subnet = Subnet(ip)
        var entry = entries[subnet] ?? Entry(clearAt: now)
        let wasClosed = isClosed(entry, table, now: now)
        let longest = now + table.point * table[.subnetMaximum]
        entry.clearAt = min(max(entry.clearAt, now) + table.point * part, longest)
        entry.reachedClose = wasClosed || score(entry, table, now: now) >= table[.subnetCloseAt]
        store(entry, for: subnet, table, now: now)
        return entry.reachedClose && !wasClosed
    }

    /// Clears the scores of the subnets whose first address matches.
    mutating func clear(where matches: (IPAddress) -> Bool, now: Instant) {
        for subnet in order where matches(subnet.first) { entries[subnet] = Entry(clearAt: now) }
    }

    /// Restores an entry from an earlier run, unless this run has one. Private subnets have no score, but earlier
    /// releases stored scores for 100.64.0.0/10.
    mutating func restore(_ entry: Entry, of subnet: Subnet, _ table: ReputationTable, now: Instant) {
        guard !subnet.first.isLAN, entries[subnet] == nil, entries.count < capacity else { return }
        store(entry, for: subnet, table, now: now)
    }

    private func score(_ entry: Entry?, _ table: ReputationTable, now: Instant) -> Int {
        guard let entry else { return 0 }
        return Int(max(0, (entry.clearAt - now).nanoseconds) / table.point.nanoseconds)
    }

    private func isClosed(_ entry: Entry, _ table: ReputationTable, now: Instant) -> Bool {
        entry.reachedClose && score(entry, table, now: now) > table[.subnetReopenAt]
    }

    private mutating func store(_ entry: Entry, for subnet: Subnet, _ table: ReputationTable, now: Instant) {
        if entries.updateValue(entry, forKey: subnet) == nil { order.append(subnet) }
        guard entries.count > capacity else { return }
        let sample = order.prefix(16).indices.filter { order[$0] != subnet }
        let lowest = sample.min {
            score(entries[order[$0]], table, now: now) < score(entries[order[$1]], table, now: now)
        }
        entries[order.remove(at: lowest ?? order.startIndex)] = nil
    }
}
