import Consensus
import Primitives
import Storage
import Sync

/// How far the state is, which may lie behind the head of the chain, and whether there is work to move it on.
///
///     behind -> due -> a job of `ChainQueue` moves it on by some blocks -> due again, or at the head, or waiting for a record
///
/// On a chain that is executed block by block it is always at the head, and there is no work.
struct StateCatchUp: Sendable {
    /// The log message for `StateAdvance.hasRestarted`.
    static let restartNotice: String =
        "a reorg was deeper than the state history; executing the chain again from genesis to rebuild the state"

    /// The block after which the state is; nil if there is none, for example while peers send one.
    private(set) var block: BlockID?
    /// Whether peers are sending a state. What the tables hold meanwhile is no block's, and nothing is executed.
    private(set) var isFetched = false
    /// Whether the store has part of a state from peers, whose download hasn't resumed yet.
    var isUnfinished: Bool = false
    /// Whether what the next job says of the state is older than the state.
    private var isIgnoringNext = false
    /// Whether the state may be moved on now.
    private(set) var isDue: Bool
    /// Why the last work ended; nil if more is possible, as far as is known.
    private var end: StateAdvance.End?
    /// The reason why the state stands still that was told last.
    private var told: String?

    init(_ block: BlockID?, head: ChainHead) {
        self.block = block
        isDue = block?.hash != head.hash
    }

    /// Whether it isn't the state of the head.
    func isBehind(_ head: ChainHead) -> Bool { block?.hash != head.hash }

    /// Whether an archive node has states that a state download would delete.
    func isArchive(in store: ChainStore) -> Bool { store.statesKept == .max && block?.number ?? 0 > 0 }

    /// How the state follows a reorg below the state history.
    func recovery(_ configuration: EthConfiguration, _ store: ChainStore) -> StateRecovery {
        let downloads = isUnfinished || configuration.sync == .snap && !isArchive(in: store)
        return downloads || configuration.trust == nil ? .download : .reexecution(configuration.genesis)
    }

    /// The number of its block and that of the head; nil if it stands still.
    func progress(to head: ChainHead) -> (done: UInt64, total: UInt64)? {
        guard isBehind(head), let block, block.number < head.number else { return nil }
        return switch end {
        case nil, .limit, .waiting: (block.number, head.number)
        case .atHead, .lost, .failed: nil
        }
    }

    /// The state as the planner sees it, unless a download is running.
    func planned(head: ChainHead) -> SyncFacts.State {
        if isUnfinished { return .unfinished }
        // The download has just ended, and its state is still to be taken.
        if isFetched { return .downloading(progress: 0) }
        guard let block else { return .absent }
        guard isBehind(head) else { return .atHead }
        return switch end {
        case .lost(.otherBranch), .lost(.dropped): .unreachable(block.number)
        case .waiting where block.number < head.number: .awaitingBlock(block.number)
        case nil, .atHead, .limit, .waiting, .failed, .lost: .behind(block.number)
        }
    }

    /// A state is fetched from peers from now on, until `replaced`.
    mutating func fetched() { (isFetched, isUnfinished, isDue, block) = (true, false, false, nil) }

    /// There is another state, after this block: what was known of the former one says nothing about it.
    ///
    /// - Parameter isBusy: whether a job of the chain is running, which began without it.
    mutating func replaced(_ block: BlockID, isBusy: Bool) {
        (self.block, isFetched, isDue, end, isIgnoringNext) = (block, false, true, nil, isBusy)
    }

    /// Bodies or access lists were stored. If the work is running, it may have missed them.
    mutating func recordsStored() {
        guard !isFetched else { return }
        switch end {
        case nil, .limit, .waiting: isDue = true
        case .atHead, .lost, .failed: break
        }
    }

    /// The work begins.
    mutating func begin() { isDue = false }

    /// A job of the chain is done, whatever it was. If it was work on the state, call `ended` first.
    ///
    /// - Parameters:
    ///   - block: the block after which the state is now.
    ///   - isNew: whether the head has changed.
    ///   - isReorganized: whether blocks have left the chain.
    mutating func chainChanged(_ block: BlockID?, head: ChainHead, isNew: Bool, isReorganized: Bool) {
        guard !isFetched else { return }
        if isIgnoringNext { isIgnoringNext = false } else { self.block = block }
        guard isBehind(head) else {
            (isDue, end) = (false, .atHead)
            return
        }
        switch end {
        case .lost: isDue = isDue || isReorganized
        case .failed, .waiting: isDue = isDue || isNew
        case .limit, .atHead, nil: (isDue, end) = (true, nil)
        }
    }

    /// The work has ended.
    ///
    /// - Returns: why the state stands still, if the operator doesn't know yet.
    mutating func ended(_ end: StateAdvance.End) -> String? {
        self.end = end
        let reason: String?
        switch end {
        case .atHead: reason = nil
        // A chain before Amsterdam has only the state of its genesis block, as always.
        case .limit, .waiting, .lost(.absent), .lost(.beforeAccessLists): return nil
        case .lost(let loss): reason = "\(loss)"
        case .failed(let error): reason = "\(error)"
        }
        defer { told = reason }
        guard let reason, reason != told else { return nil }
        return "the state of block \(block?.number ?? 0) can't advance to the chain head: \(reason)"
    }
}
