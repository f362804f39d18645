import Chain
import SansIO
import Storage

/// Chooses how to repair a state that was downloaded from several pivots: with access lists if peers have them, otherwise by
/// comparing trie nodes.
struct RepairChoice: Sendable {
    enum Step: Sendable {
        case wait, followLists, compareTries
        /// Download the whole state again, for this reason.
        case restart(String)
    }

    /// Whether the access lists of blocks lead to the pivot.
    private enum Lists {
        case untried
        /// So many of them aren't here yet. `end` is when to give up if no other comes.
        case awaited(count: Int, until: Instant, end: Instant)
        /// They don't, with the reason.
        case useless(String)
    }

    private static let listPause: Duration = .seconds(2)
    /// After this time without a new one, no peer has the missing access lists.
    private static let listPatience: Duration = .seconds(300)
    /// How long a state is kept while it can't be repaired. By then downloading it again would have been faster.
    private static let patience: Duration = .seconds(24 * 3_600)

    private var lists: Lists = .untried
    /// The pivot to which a task follows access lists. What it says of the lists holds for this one only.
    private var listsPivot: StatePivot?
    /// Since when peers have served neither the access lists nor trie nodes.
    private(set) var stuckSince: Instant?

    func deadline(after now: Instant) -> Instant? {
        if case .awaited(_, let moment, _) = lists, moment > now { return moment }
        return stuckSince.flatMap { $0 + Self.patience > now ? $0 + Self.patience : nil }
    }

    mutating func pivotMoved(now: Instant) {
        if case .awaited(let count, _, let end) = lists {
            lists = .awaited(count: count, until: now, end: end)
        } else {
            lists = .untried
        }
    }

    /// The stored state has changed. Some lists were of use, and the next ones may be.
    mutating func progressed() {
        stuckSince = nil
        if case .awaited = lists { lists = .untried }
    }

    /// - Parameter blocks: those whose access lists are missing; none if the chain has left the pivot, and another one is awaited.
    /// - Returns: whether to request them.
    mutating func listsMissing(_ blocks: [BlockID], hasPeers: Bool, now: Instant) -> Bool {
        var end: Instant = now + Self.listPatience
        // Once a new one has come, the others may come too.
        if case .awaited(let count, _, let earlier) = lists, count > 0, count <= blocks.count, hasPeers {
            end = earlier
        }
        if let first = blocks.first, end <= now {
            lists = .useless("no peer has the access list of block \(first.number)")
            return false
        }
        lists = .awaited(count: blocks.count, until: now + Self.listPause, end: end)
        return !blocks.isEmpty
    }

    mutating func listsFailed(_ reason: String, pivot: StatePivot?) {
        if listsPivot == pivot { lists = .useless(reason) }
    }

    mutating func next(for pivot: StatePivot, _ peers: some Collection<StatePeer>, now: Instant) -> Step {
        switch lists {
        case .awaited(_, let moment, _) where moment > now: return .wait
        case .untried, .awaited:
            listsPivot = pivot
            return .followLists
        case .useless where peers.contains(where: \.hasNodes):
            stuckSince = nil
            return .compareTries
        case .useless(let reason):
            // snap/2 has no trie nodes. Wait for a snap/1 peer, or for the next pivot, with which the lists are tried again.
            guard !peers.isEmpty else { return .wait }
            let start: Instant = stuckSince ?? now
            stuckSince = start
            return now - start < Self.patience ? .wait : .restart(reason)
        }
    }
}
