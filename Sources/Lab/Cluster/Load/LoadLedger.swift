import StarlingLab
import StarlingPrimitives

/// Tracks the transactions of a load test through the blocks that the nodes have reported, on all branches.
///
/// It performs no I/O. Times are seconds since the start of the test.
struct LoadLedger {
    /// A block as a node reports it.
    struct Block: Sendable {
        let hash: Hash32
        let parent: Hash32
        let number: UInt64
        let transactions: [Hash32]
    }

    private struct Entry {
        let hash: Hash32
        let sent: Double
        let node: Int
        var isAcknowledged = false
        var wasRefused = false
        var wasUnanswered = false
    }

    private struct SeenBlock {
        let parent: Hash32
        let number: UInt64
        let seen: Double
        /// The load's transactions in it, as indices of `entries`.
        let entries: [Int]
        /// The number of the load's transactions in this block and its ancestors.
        let total: Int
        /// The newest block that contains one of the load's transactions, among this block and its ancestors.
        let lastLoaded: Hash32?
    }

    /// The maximum number of distinct refusal reasons. Nodes choose these strings, so a limit is needed.
    private static let maxReasons = 32

    /// Whether the transactions can fail, so that their receipts are needed.
    var needsReceipts: Bool = false
    private var entries: [Entry] = []
    private var indices: [Hash32: Int] = [:]
    private var blocks: [Hash32: SeenBlock] = [:]
    /// The blocks whose receipts are still needed, and the number of failed transactions in the others.
    private var unchecked: Set<Hash32> = []
    private var failures: [Hash32: Int] = [:]
    private var heads: [Int: Hash32] = [:]
    private var silent: Set<Int> = []
    private var counts = LoadReport()

    /// Records transactions before they are sent, because their block may be seen before the response arrives.
    mutating func sending(_ hashes: [Hash32], to node: Int, at time: Double) {
        for hash in hashes where indices[hash] == nil {
            indices[hash] = entries.count
            entries.append(Entry(hash: hash, sent: time, node: node))
        }
    }

    mutating func received(_ outcomes: [LoadOutbox.Outcome], for hashes: [Hash32]) {
        for (hash, outcome) in zip(hashes, outcomes) {
            guard let index = indices[hash] else { continue }
            switch outcome {
            case .accepted:
                counts.acknowledged += 1
                entries[index].isAcknowledged = true
            case .unanswered:
                if !entries[index].wasUnanswered { counts.unanswered += 1 }
                entries[index].wasUnanswered = true
            case .refused(let reason):
                let fits = counts.refused[reason] != nil || counts.refused.count < Self.maxReasons
                if !entries[index].wasRefused { counts.refused[fits ? reason : "other", default: 0] += 1 }
                entries[index].wasRefused = true
            }
        }
    }

    func knows(_ block: Hash32) -> Bool { blocks[block] != nil }

    /// Records a node's head.
    ///
    /// - Parameter branch: the head and its ancestors, back to a known block or to one that is older than the load.
    mutating func saw(_ branch: [Block], at node: Int, time: Double) {
        for block in branch.reversed() where !knows(block.hash) {
            let (own, parent) = (block.transactions.compactMap { indices[$0] }, blocks[block.parent])
            blocks[block.hash] = SeenBlock(
                parent: block.parent, number: block.number, seen: time, entries: own,
                total: (parent?.total ?? 0) + own.count,
                lastLoaded: own.isEmpty ? parent?.lastLoaded : block.hash)
            if needsReceipts, !own.isEmpty { unchecked.insert(block.hash) }
        }
        heads[node] = branch.first?.hash
        silent.remove(node)
    }

    /// Records a node's head if the block is known, and returns whether it is.
    mutating func saw(known head: Hash32, at node: Int) -> Bool {
        guard knows(head) else { return false }
        heads[node] = head
        silent.remove(node)
        return true
    }

    mutating func missed(_ node: Int) { silent.insert(node) }

    private var uncheckedBranch: [(hash: Hash32, block: SeenBlock)] {
        guard let lowest = unchecked.compactMap({ blocks[$0]?.number }).min() else { return [] }
        return branch(canonicalHead, downTo: lowest).filter { unchecked.contains($0.hash) }
    }

    /// The oldest canonical block whose receipts are needed, with the load's transactions in it.
    var nextUnchecked: (block: Hash32, transactions: [Hash32])? {
        uncheckedBranch.last.map { ($0.hash, $0.block.entries.map { entries[$0].hash }) }
    }

    mutating func checked(_ block: Hash32, failed: Int) {
        unchecked.remove(block)
        if failed > 0 { failures[block] = failed }
    }

    private var respondingHeads: [Hash32] { heads.filter { !silent.contains($0.key) }.map(\.value) }

    /// Returns a head and its known ancestors. Block numbers must decrease, so cyclic parent hashes can't cause a loop.
    private func branch(_ head: Hash32?, downTo lowest: UInt64 = 0) -> [(hash: Hash32, block: SeenBlock)] {
        var (branch, next) = ([(hash: Hash32, block: SeenBlock)](), head)
        while let hash = next, let block = blocks[hash], block.number >= lowest,
            block.number < branch.last?.block.number ?? .max
        {
            branch.append((hash, block))
            next = block.parent
        }
        return branch
    }

    /// The head of the chain that most responding nodes are on; a tie goes to the longest chain.
    ///
    /// If no node responds, the last known heads are used.
    private var canonicalHead: Hash32? {
        let votes = respondingHeads.isEmpty ? Array(heads.values) : respondingHeads
        let lowest = votes.compactMap { blocks[$0]?.number }.min() ?? 0
        let ranks = Set(votes).map { head -> (Int, UInt64, Hash32) in
            let chain = Set(branch(head, downTo: lowest).map(\.hash))
            return (votes.count(where: chain.contains), blocks[head]?.number ?? 0, head)
        }
        return ranks.max { $0 < $1 }?.2
    }

    /// Whether two responding nodes have different blocks at one height.
    private var isForked: Bool {
        let lowest = respondingHeads.compactMap { blocks[$0]?.number }.min() ?? 0
        let seen = Set(respondingHeads).flatMap { branch($0, downTo: lowest) }
        return Set(seen.map(\.hash)).count > Set(seen.map(\.block.number)).count
    }

    private var isAgreed: Bool { Set(respondingHeads.map { blocks[$0]?.lastLoaded }).count == 1 && !isForked }
    private var included: Int { canonicalHead.flatMap { blocks[$0]?.total } ?? 0 }

    /// Whether all responding nodes are on one chain with all acknowledged transactions, whose results are known.
    var isComplete: Bool { isAgreed && included >= counts.acknowledged && uncheckedBranch.isEmpty && lost.isEmpty }

    /// The acknowledged transactions that aren't in the canonical chain, in the order of sending.
    var lost: [(hash: Hash32, node: Int)] {
        var isMissing = entries.map(\.isAcknowledged)
        for (_, block) in branch(canonicalHead) { for index in block.entries { isMissing[index] = false } }
        return indices.filter { isMissing[$0.value] }.sorted { $0.value < $1.value }.map {
            ($0.key, entries[$0.value].node)
        }
    }

    func progress(at time: Double) -> LoadProgress {
        LoadProgress(
            seconds: time, sent: entries.count, acknowledged: counts.acknowledged,
            refused: counts.refused.values.reduce(0, +),
            included: included)
    }

    var report: LoadReport {
        let (chain, lost) = (branch(canonicalHead), lost)
        var report = counts
        (report.sent, report.included, report.lost, report.agreed) = (entries.count, included, lost.count, isAgreed)
        report.forked = isForked
        report.failed = chain.reduce(0) { $0 + (failures[$1.hash] ?? 0) }
        report.unchecked = uncheckedBranch.reduce(0) { $0 + $1.block.entries.count }
        report.lostHashes = lost.prefix(10).map(\.hash.description)
        report.inclusion = LoadReport.Inclusion(
            chain.flatMap { _, block in block.entries.map { block.seen - entries[$0].sent } })
        (report.height, report.head) = (chain.first?.block.number, chain.first?.hash.description)
        return report
    }
}
