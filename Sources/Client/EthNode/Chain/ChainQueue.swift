import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The head of the chain, and the queue of changes. They run one at a time, because each builds on the previous one.
///
/// Local work has priority. Peers' checked blocks (`BlockCheck`) follow, round-robin by peer. While the state is behind
/// the head, every second job advances it.
struct ChainQueue: Sendable {
    indirect enum Work: Sendable {
        /// Downloaded blocks, with the downloader's ID for the batch.
        case download(id: UInt64, [Block])
        /// Downloaded headers of blocks whose bodies all peers have pruned.
        case headers(id: UInt64, [Header])
        /// A stored range of the trusted chain, and the trusted block at the top of that chain.
        case trusted(TrustedStretch, top: BlockID?)
        /// Indexes the transactions of backfilled blocks, and removes the blocks from `HistoryGaps`.
        case closeGap(Range<UInt64>)
        /// A block that a peer has pushed, or that was fetched after an announcement. Its body was checked.
        case pushed(CheckedBlock)
        case request(ChainRequest, Requester)
        /// Advances the state by a limited number of blocks.
        case state
        /// Starts a state download, which replaces the current state.
        case openState(StateTask)
        /// Gives up a state download, and returns to the old state or to that of genesis.
        case resetState
        /// A change that the user of a development chain has requested.
        case change(DevelopmentChange, ChangeReceiver)
        /// Only performs the `SigningGate.Write`, as every job does.
        case signingWrite

        /// Whether the work must not overlap with indexing: it may replace the indexes, or change a block's data
        /// without changing its hash.
        fileprivate var excludesIndexing: Bool { if case .change = self { true } else { false } }

        fileprivate var executesPeersBlocks: Bool {
            switch self {
            case .download, .pushed, .state: true
            case .trusted, .headers, .request, .openState, .resetState, .change, .closeGap, .signingWrite: false
            }
        }

        /// Whether the work may add receipts or state history below the head.
        fileprivate var completesOldBlocks: Bool {
            switch self {
            case .closeGap, .state: true
            case .download, .headers, .trusted, .pushed, .request, .openState, .resetState, .change, .signingWrite:
                false
            }
        }
    }

    typealias ChangeReceiver = ReplyTo<Result<DevelopmentResult, ExecutionError>?>

    /// The origin of a `ChainRequest`, which receives the response.
    enum Requester: Sendable {
        case engine
        /// A caller outside the home loop, such as the Engine API.
        case external(ReplyTo<ChainResponse?>)
    }

    private static let maxRequests = 64

    private static let limits = TurnQueue<ConnectionID, CheckedBlock>.Limits(
        maxCount: 64, maxBytes: 64 << 20, shareCount: 16, shareBytes: 16 << 20)

    let store: ChainStore
    var tip: ChainTip
    var state: StateCatchUp
    /// Whether the last job advanced the state.
    private var lastAdvancedState = false
    var activity = ChainActivity()
    var indexing: BackgroundIndexing = .init()
    var badBlocks = BadBlocks()
    var slowTransactions = SlowTransactions()
    private var slowBlocks: SlowBlocks = .init()
    /// The first pair of conflicting final blocks that the node has seen since it started.
    private(set) var conflict: FinalityConflict?
    /// The Unix time at which the node has last seen a block of a conflicting branch.
    private var conflictSeen: Instant?
    /// Whether the node is stopping, and therefore rejects external requests.
    private(set) var isClosed = false
    private(set) var running: Work?
    /// All queued work except peers' pushed blocks. It includes at most one download.
    private var local = Deque<Work>()
    private var pushed = TurnQueue<ConnectionID, CheckedBlock>(limits: Self.limits)
    private var delayed = DelayedBlocks()
    /// The hashes of peers' blocks that are queued, delayed or being imported.
    private var pending: Set<Hash32> = []

    init(_ store: ChainStore, head: ChainHead, finality: Finalities) throws(StorageError) {
        self.store = store
        tip = ChainTip(head: head, finality: finality)
        state = StateCatchUp(try store.stateHead()?.block, head: head)
        indexing.chainChanged(head: head, affectsOldBlocks: true)
    }

    var head: ChainHead { tip.head }

    /// Whether a block with a checked body waits for its import, or is being imported.
    func isPending(_ hash: Hash32) -> Bool { pending.contains(hash) }

    mutating func enqueue(download id: UInt64, _ blocks: [Block]) { local.append(.download(id: id, blocks)) }

    mutating func enqueue(download id: UInt64, headers: [Header]) { local.append(.headers(id: id, headers)) }

    /// Queues the start of a state download, which must not overlap with an import.
    mutating func enqueue(openState task: StateTask) { local.append(.openState(task)) }

    mutating func enqueueStateReset() { local.append(.resetState) }

    mutating func enqueue(trusted stretch: TrustedStretch, top: BlockID?) { local.append(.trusted(stretch, top: top)) }

    /// Drops the queued blocks of a trusted chain that a newer fork choice has replaced. Returns whether there were any.
    mutating func cancelTrusted() -> Bool {
        let count = local.count
        local.removeAll { if case .trusted = $0 { true } else { false } }
        return local.count < count
    }

    mutating func enqueue(closeGap numbers: Range<UInt64>) { local.append(.closeGap(numbers)) }

    mutating func enqueueSigningWrite() { local.append(.signingWrite) }

    mutating func enqueue(_ change: DevelopmentChange, for receiver: ChangeReceiver) {
        local.append(.change(change, receiver))
    }

    /// - Returns: false if too many requests are pending.
    mutating func enqueue(_ request: ChainRequest, from requester: Requester) -> Bool {
        guard local.count < Self.maxRequests else { return false }
        local.append(.request(request, requester))
        return true
    }

    /// Cancels the queued external requests when the node stops.
    ///
    /// - Returns: the replies for their callers.
    mutating func close() -> [Reply] {
        isClosed = true
        slowBlocks.isOtherWorkWaiting = true
        var replies: [Reply] = []
        local.removeAll { work in
            switch work {
            case .request(_, .external(let receiver)): replies.append(receiver.reply(nil))
            case .change(_, let receiver): replies.append(receiver.reply(nil))
            case .request, .download, .headers, .trusted, .pushed, .state, .openState, .resetState, .closeGap,
                .signingWrite:
                return false
            }
            return true
        }
        return replies
    }

    /// - Returns: the blocks that were dropped because the queue is full. The downloader fetches them if they are
    ///   needed.
    mutating func enqueue(_ checked: CheckedBlock) -> [CheckedBlock] {
        let dropped = pushed.append(checked, bytes: checked.block.heldBytes, of: checked.source.peer.connection)
        if checked.standsForAllCopies { pending.insert(checked.block.hash) }
        for other in dropped { pending.remove(other.block.hash) }
        return dropped
    }

    /// Starts and returns the next work item; nil if one is running, or if the queue is empty.
    ///
    /// - Parameter isPostponed: whether advancing the state is postponed.
    mutating func begin(isPostponed: Bool = false) -> Work? {
        defer { if !slowBlocks.isEmpty { slowBlocks.isOtherWorkWaiting = isClosed || hasWorkBesidesSlowBlocks } }
        guard running == nil, !indexing.isRunning || local.first?.excludesIndexing != true else { return nil }
        let isStatesTurn =
            state.isDue && !isPostponed && !isClosed && (!lastAdvancedState || local.isEmpty && pushed.isEmpty)
        running = isStatesTurn ? .state : local.popFirst() ?? pushed.popFirst().map(Work.pushed)
        if isStatesTurn { state.begin() }
        lastAdvancedState = isStatesTurn
        return running
    }

    /// Whether the queue has any work other than retries of slow blocks.
    private var hasWorkBesidesSlowBlocks: Bool {
        func isRetry(_ work: Work) -> Bool {
            if case .download(_, let blocks) = work { blocks.contains { slowBlocks.contains($0.hash) } } else { false }
        }
        return !local.allSatisfy(isRetry) || !pushed.isEmpty && !pending.allSatisfy(slowBlocks.contains)
    }

    /// Keeps slow transactions and slow blocks from holding up the queue.
    func applyTimeLimits(to updater: inout ChainUpdater, for work: Work, _ node: ChainContext) {
        slowTransactions.removePostponed(from: &updater.transactions, now: node.now)
        // A trusted source or a quorum has already decided on other blocks.
        guard work.executesPeersBlocks, node.configuration.trust == nil, !node.rules.isFinalAtOnce else { return }
        updater.importer.timeLimit = slowBlocks.limit(buildTime: updater.timeLimit(after: head), now: node.now)
    }

    /// Records the statistics and the failures of a job.
    mutating func record(_ work: Work, _ result: ChainJobResult, _ pool: TransactionPool, _ node: inout ChainContext) {
        activity.record(work, result, node)
        badBlocks.record(work, result)
        slowTransactions.record(result.update, pool, &node)
        slowBlocks.record(result.outcome, &node)
        if !result.outcome.imported.isEmpty {
            node.withBranches {
                $0.imported(result.outcome.imported, finalized: tip.finality.finalized?.number ?? 0, &$1)
            }
        }
        if let number = result.outcome.abandonedFinalized { node.emit(.finalizedBlockAbandoned(number: number)) }
        if case .download = work, let error = result.outcome.failure?.error, let why = error.lastingRefusal {
            node.emit(.blockRejected(number: error.number, hash: error.hash, why: why))
        }
        guard node.configuration.trust == nil, let found = result.outcome.conflict else { return }
        conflictSeen = node.unixTime
        guard conflict == nil else { return }
        conflict = found
        node.emit(.conflictingFinality(found))
    }

    /// The conflict's error, and the Unix time until which the other branch counts as present. The downloader retries a better
    /// branch every five minutes.
    func conflictReport(_ downloader: BlockDownloader, _ node: ChainContext) -> (text: String, until: Instant)? {
        guard let conflict, let conflictSeen else { return nil }
        let isClaimed = node.members.contains(where: downloader.claimsBetterChain)
        return ("\(conflict)", conflictSeen + .seconds(isClaimed ? 360 : 30))
    }

    var conflictMetric: NamedMetric {
        .gauge(
            "consensus_conflicting_final_height", "Height of two conflicting final blocks; 0 for none.",
            Double(conflict?.number ?? 0))
    }

    mutating func scheduleIndexing(after work: Work, _ result: ChainJobResult) {
        indexing.chainChanged(head: head, affectsOldBlocks: work.completesOldBlocks || result.outcome.droppedBlocks > 0)
    }

    /// Whether an indexing step is due, and no work that excludes indexing is running or next in the queue.
    var mayIndex: Bool {
        indexing.isDue && !isClosed && running?.excludesIndexing != true && local.first?.excludesIndexing != true
    }

    /// Removes and returns the running work item, once its job has completed.
    mutating func finish() -> Work? {
        defer { running = nil }
        if case .pushed(let checked)? = running { pending.remove(checked.block.hash) }
        return running
    }

    /// Buffers a block with a future timestamp until it is due. Returns false if that is too far ahead, or the buffer
    /// is full.
    mutating func delay(_ checked: CheckedBlock, until moment: Instant, now: Instant) -> Bool {
        guard delayed.insert(checked, until: moment, now: now) else { return false }
        pending.insert(checked.block.hash)
        return true
    }

    /// When the first delayed block is due, in Unix time.
    var deadline: Instant? { delayed.deadline }

    mutating func takeDue(_ now: Instant) -> [CheckedBlock] { delayed.takeDue(now) }
}
