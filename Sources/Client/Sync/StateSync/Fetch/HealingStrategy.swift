import StarlingBlocks
import StarlingDevP2P
import StarlingSansIO

/// Chooses how to heal a state that was downloaded from several pivots: with access lists if peers have them, otherwise
/// by comparing trie nodes.
///
/// Only snap/1 has trie nodes, so the node then reconnects to peers with that version (`Downloads.nextDowngrade`). While a
/// snap/1 peer is connected, it keeps requesting them, even if the responses are empty: the planner reports the stall, and
/// failing peers are replaced. The download starts over only if the lists are unusable and no peer offers snap/1.
struct HealingStrategy: Sendable {
    enum Step: Sendable {
        case wait, applyLists, compareTries
        /// Download the whole state again, for this reason.
        case restart(String)
    }

    /// The status of healing with access lists.
    private enum Lists {
        case untried
        /// `count` lists are missing. Retry at `until`, and give up at `end` unless another one arrives.
        case awaited(count: Int, until: Instant, end: Instant)
        /// The lists don't lead to the pivot, with the reason.
        case unusable(String)
    }

    private static let listPause: Duration = .seconds(2)
    /// If no list arrives for this long, the missing ones count as unavailable.
    private static let listPatience: Duration = .seconds(30)
    /// How long a state is kept while the lists are unusable and only snap/2 peers are connected. By then downloading
    /// it again would have been faster.
    private static let patience: Duration = .seconds(24 * 3_600)

    private var lists: Lists = .untried
    /// The pivot of the task that applies access lists. Its failure is valid for this pivot only.
    private var listsPivot: StatePivot?
    /// When the lists were first found unusable with only snap/2 peers connected. Progress resets it to nil, and so
    /// does a snap/1 peer, whether or not it serves trie nodes.
    private(set) var stuckSince: Instant?
    /// Whether access lists have failed in this download.
    private(set) var needsTrieNodes: Bool = false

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

    /// Records that the stored state has advanced, so that the next lists are tried at once.
    mutating func progressed() {
        stuckSince = nil
        if case .awaited = lists { lists = .untried }
    }

    /// - Parameter blocks: the blocks whose access lists are missing; empty if the pivot is no longer canonical, and a
    ///   new one is awaited.
    /// - Returns: whether to request them.
    mutating func listsMissing(_ blocks: [BlockID], hasPeers: Bool, now: Instant) -> Bool {
        var end: Instant = now + Self.listPatience
        // Each list that arrives extends the deadline for the others.
        if case .awaited(let count, _, let earlier) = lists, count > 0, count <= blocks.count, hasPeers {
            end = earlier
        }
        if let first = blocks.first, end <= now {
            lists = .unusable("no peer has the access list of block \(first.number)")
            return false
        }
        lists = .awaited(count: blocks.count, until: now + Self.listPause, end: end)
        return !blocks.isEmpty
    }

    mutating func listsFailed(_ reason: String, pivot: StatePivot?) {
        if listsPivot == pivot { lists = .unusable(reason) }
    }

    mutating func next(for pivot: StatePivot, _ peers: [Peer], now: Instant) -> Step {
        if case .unusable = lists { needsTrieNodes = true }
        switch lists {
        case .awaited(_, let moment, _) where moment > now: return .wait
        case .untried, .awaited:
            listsPivot = pivot
            return .applyLists
        case .unusable where peers.contains(where: \.hasTrieNodes):
            stuckSince = nil
            return .compareTries
        case .unusable(let reason):
            // snap/2 has no trie nodes. Wait for a snap/1 peer, or for the next pivot, with which the lists are tried again.
            guard !peers.isEmpty else { return .wait }
            let start: Instant = stuckSince ?? now
            stuckSince = start
            needsTrieNodes = now - start < Self.patience
            return needsTrieNodes ? .wait : .restart(reason)
        }
    }
}
