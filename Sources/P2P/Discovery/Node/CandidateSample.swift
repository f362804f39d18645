import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The nodes that discovery has heard of, but hasn't yet verified and reported to its owner.
///
/// Verifying a node and fetching its record takes up to six datagrams, and the owner dials only a few of the nodes that
/// lookups return. So nodes wait here, and are drawn at the rate at which the owner needs candidates.
///
/// Nodes that ping this one wait like relayed ones, and each node has one entry, so neither pinging nor repetition gets
/// a node drawn sooner. Each `NetworkGroup` is equally likely, as in the owner's choice of whom to dial.
package struct CandidateSample: Sendable {
    struct Entry: Sendable {
        let contact: NodeContact
        let version: DiscoveryVersion
        /// The sequence number of the node's record, if the node has already sent it in a pong.
        var seq: UInt64?
    }

    static let capacity: Int = 1_024
    /// The maximum number of nodes in one round of draws, and the size of the first round.
    static let maxRound: Int = 12
    /// The time between rounds while the owner needs candidates. It is long enough for most verifications to finish.
    private static let demandInterval: Duration = .milliseconds(500)
    /// Without demand, one node is drawn at this interval, so that the owner's candidates keep growing.
    private static let idleInterval: Duration = .seconds(2)

    /// Lookups refill the sample when it has fewer nodes than this, which is about five seconds of draws.
    private static let lowWatermark: Int = 128
    /// With fewer draws on demand than this, the network may be small, and scheduled lookups find all of it.
    private static let minDrawsForRefill: Int = 64
    /// If a lookup adds fewer nodes than this, the network is nearly exhausted.
    private static let minRefill: Int = 4

    /// The number of further dial candidates that the owner needs.
    package var demand: Int = Self.maxRound

    private var entries: [Entry] = []
    private var positions: [NodeID: Int] = [:]
    private var groupSizes: [NetworkGroup: Int] = [:]
    /// The nodes that were drawn recently.
    private var drawn: BoundedMap<NodeID, Bool> = BoundedMap(capacity: 256)
    /// The number of draws left in the current round.
    private var allowance: Int = 0
    private var drawsOnDemand: Int = 0
    private var addedSinceRefill: Int = 0
    private var nextRound: Instant = Instant(nanoseconds: .min)

    /// Creates an empty sample.
    package init() {}

    var count: Int { entries.count }

    /// When to call `draw` again; nil if no node waits.
    var deadline: Instant? { entries.isEmpty ? nil : nextRound }

    func wasDrawn(_ id: NodeID) -> Bool { drawn[id] != nil }

    /// Returns whether to start a lookup now: the owner is using up the sample, and the last lookup still found new nodes.
    mutating func beginRefill() -> Bool {
        guard demand > 0, count < Self.lowWatermark, drawsOnDemand >= Self.minDrawsForRefill,
            addedSinceRefill >= Self.minRefill
        else { return false }
        addedSinceRefill = 0
        return true
    }

    /// Adds a node. In a full sample it replaces a random one, preferably of a large network group.
    ///
    /// - Parameter isVerified: whether the node itself has answered. Only then does the entry replace an earlier one.
    mutating func add(_ entry: Entry, isVerified: Bool, random: inout NodeRandom) {
        if let position = positions[entry.contact.id] {
            guard isVerified else { return }
            remove(at: position)
        } else if count == Self.capacity {
            let (one, other): (Int, Int) = (
                .random(in: 0..<count, using: &random), .random(in: 0..<count, using: &random)
            )
            remove(at: groupSize(at: one) >= groupSize(at: other) ? one : other)
        }
        if !isVerified { addedSinceRefill += 1 }
        positions[entry.contact.id] = count
        groupSizes[NetworkGroup(entry.contact.ip), default: 0] += 1
        entries.append(entry)
    }

    /// Removes and returns a random node, if one may be drawn now.
    ///
    /// - Complexity: expected O(count / groups).
    mutating func draw(now: Instant, random: inout NodeRandom) -> Entry? {
        guard !entries.isEmpty else { return nil }
        if nextRound <= now {
            allowance = min(max(1, demand), Self.maxRound)
            nextRound = now + (demand > 0 ? Self.demandInterval : Self.idleInterval)
        }
        guard allowance > 0 else { return nil }
        allowance -= 1
        if demand > 0 { drawsOnDemand += 1 }
        while true {
            // Rejection sampling gives each network group the same weight.
            let position: Int = .random(in: 0..<count, using: &random)
            guard Int.random(in: 0..<groupSize(at: position), using: &random) == 0 else { continue }
            drawn[entries[position].contact.id] = true
            return remove(at: position)
        }
    }

    private func groupSize(at position: Int) -> Int { groupSizes[NetworkGroup(entries[position].contact.ip)] ?? 1 }

    @discardableResult
    private mutating func remove(at position: Int) -> Entry {
        let size: Int = groupSize(at: position)
        entries.swapAt(position, count - 1)
        positions[entries[position].contact.id] = position
        let entry: Entry = entries.removeLast()
        positions[entry.contact.id] = nil
        groupSizes[NetworkGroup(entry.contact.ip)] = size > 1 ? size - 1 : nil
        return entry
    }
}
