import DequeModule
import StarlingBlocks
public import StarlingDevP2P
import StarlingEngines
import StarlingGossip
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
public import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The chain of a node. It hosts the capabilities `eth`, `blocks`, `snap`, `st.txids`, `st.bft` and `st.tips`, and the consensus engine.
///
///     peers -> ChainHosts -> transactions   validates, pools and gossips transactions
///                         -> intake         checks blocks that peers push
///                         -> sync           fetches missing blocks and state
///              all blocks -> chain          imports, one job at a time -> new head -> relay, which announces it
///
/// Each component has its own type and rules, and this type routes inputs between them. The kernel (`NodeCore`) calls
/// it like any other host of capabilities, and it returns effects. Slow work runs in *jobs* on worker threads.
public struct EthNode: CapabilityHosting {
    /// The context that all components share.
    var node: ChainContext

    var chain: ChainQueue
    var intake = BlockIntake()
    var blockClock = BlockClock()
    var relay: BlockRelay
    /// Nil if the consensus doesn't use `st.piece/1`.
    var pieces: PieceRelay?
    var transactions: Transactions
    /// Downloads what is missing, and prunes history.
    var sync: SyncCoordinator
    var signing: SigningGate

    /// When `take` must be called with `deadlineReached`; nil for never.
    public private(set) var deadline: Instant?

    /// Opens the chain in the store. Writes the genesis block into an empty store.
    ///
    /// - Throws: if the store can't be read, or has another chain.
    init(
        _ configuration: EthConfiguration, localID: NodeID, timeoutScale: Int = 1, peering: NodeConfiguration? = nil,
        store: any KeyValueStore,
        random: inout NodeRandom, now: Instant
    ) throws(NodeError) {
        var store = ChainStore(store)
        let (genesis, head) = try ChainOpening.open(configuration, store)
        do throws(StorageError) {
            let requested = max(configuration.stateHistory, StateHead.rowsKept)
            store.statesKept = max(requested, try StateRetention(store).required(requested: requested))
            sync = try SyncCoordinator(
                configuration, store, genesis: genesis.hash, head: head, timeoutScale: timeoutScale, random: &random)
            signing = try SigningGate(configuration, peering, store, head: head, now: now)
            var hosts = try ChainHosts(configuration, store, genesis: genesis, head: head, timeoutScale: timeoutScale)
            chain = try ChainQueue(
                store, head: head,
                finality: Finalities(safe: hosts.consensus.chain.safe, finalized: hosts.consensus.chain.finalized))
            _ = hosts.consensus.updateView(to: chain.tip, isSyncing: false, signing: signing)
            chain.state.isUnfinished = try store.stateProgress() != nil
            transactions = Transactions(
                configuration, head: head, localID: localID, random: random.fork(), now: now)
            node = ChainContext(
                configuration, store, hosts, HostContext(now: now, random: random, store: store.store))
        } catch {
            throw .storage("\(error)")
        }
        relay = BlockRelay(head: head.number, period: configuration.period(after: head), now: now)
        pieces = PieceRelay(configuration, genesis: genesis.hash, head: head, store: store)
    }

    /// The configuration given to the initializer.
    public var configuration: EthConfiguration { node.configuration }

    // MARK: As a host

    /// All versions of `eth`, then `blocks`, then the versions of `snap` and of the consensus, if there are any; then
    /// `st.txids`, and `st.bft` and `st.tips` if the consensus uses them.
    public var descriptors: [CapabilityDescriptor] { node.hosts.roster.descriptors }
    public var peerCounts: [Int] { node.hosts.all.flatMap(\.peerCounts) }
    public var metrics: [CapabilityMetrics] { node.hosts.all.flatMap(\.metrics) }
    public var namedMetrics: [NamedMetric] {
        node.hosts.all.flatMap(\.namedMetrics) + [signing.metric, chain.conflictMetric]
    }

    public var index: Int {
        get { node.hosts.roster.firstIndex }
        set { node.assignIndices(from: newValue) }
    }

    public func hasHandshake(at index: Int) -> Bool { node.hosts.roster.hasHandshake(at: index) }

    public func use(of id: UInt8, at index: Int) -> MessageUse {
        node.hosts[node.hosts.roster.owner(of: index)].use(of: id, at: index)
    }

    public func takesCommands(of name: CapabilityName) -> Bool {
        descriptors.contains { $0.name == name } || node.hosts.consensus.takesCommands(of: name)
    }

    public func answersTalk(of protocolName: String) -> Bool { node.hosts.consensus.answersTalk(of: protocolName) }

    public mutating func sent(_ message: OutboundMessage) { node.sent(message) }

    public mutating func topicEvent(_ event: TopicEvent, _ kernel: inout HostContext<any Sendable>) {
        take(.commandReceived(HostCommand.topic(event)), &kernel)
    }

    public mutating func take(_ call: HostCall, _ kernel: inout HostContext<any Sendable>) {
        swap(&node.kernel, &kernel)
        defer {
            swap(&node.kernel, &kernel)
            // For `snapshot`, which is read between calls.
            (node.kernel.now, node.kernel.wall) = (kernel.now, kernel.wall)
        }
        if case .nodeFound(let contact) = call { return nodeFound(contact) }
        let isClockSet = sync.downloads.blocks.wall != node.wall
        if isClockSet { sync.downloads.clockSet(node.wall, now: node.now) }
        sync.downloads.update(node.kernel.downlink, reserved: transactions.gossip.linkLoad)
        node.polling.record(call, now: node.now, isClockSet: isClockSet)
        // Gossip only announces data that exceeds the upload capacity.
        node.updateUploadCapacity()
        transactions.gossip.updateLinks(from: node.kernel)
        handle(call)
        let isDrained = drainEffects()
        if node.polling.isNeeded {
            reportProgress()
            transactions.setSyncing(isSyncing, node)
            if chain.mayIndex, !isSyncing { chain.indexing.resume(&node) }
            sync.measure(chain, &node)
            node.polling.finish(deadline: nextBlocksDeadline, isDrained: isDrained)
        }
        deadline =
            isDrained
            ? .earliest(node.hosts.roster.deadline, transactions.gossip.deadline, node.polling.deadline) : node.now
    }

    private mutating func handle(_ call: HostCall) {
        switch call {
        case .started: started()
        case .joined(_, let index), .received(_, let index, _, _), .left(_, let index), .writable(_, let index):
            node.call(node.hosts.roster.owner(of: index), call)
        case .sessionOpened: node.call(.eth, call)
        case .deadlineReached: deadlineReached()
        case .jobCompleted(let ticket): if let result = node.takeResult(of: ticket) { jobCompleted(result) }
        case .topicMessage(let message): node.call(node.hosts.owner(of: message.topic), call)
        case .talkRequested, .talkEnded: node.call(.consensus, call)
        case .nodeFound: break
        case .commandReceived(let payload): commandReceived(payload)
        case .clockSet:
            retryDelayedBlocks()
            node.call(.consensus, call)
        case .stopping:
            node.call(.consensus, call)
            for reply in chain.close() { node.emit(.reply(reply)) }
            transactions.close(&node)
        }
    }

    /// A fast path: discovery finds nodes often, and the consensus engine is the only capability that can react.
    private mutating func nodeFound(_ contact: NodeContact) {
        node.checkForkID(of: contact)
        node.call(.consensus, .nodeFound(contact))
        let hasWork = !node.hosts.roster.effects.isEmpty || node.hosts.consensus.chain.hasRequests
        deadline = hasWork ? node.now : .earliest(deadline, node.hosts.roster.deadline)
    }

    private mutating func started() {
        node.emit(.candidateFilter(node.candidateFilter))
        node.emit(.recordEntry("eth", rlp: node.advertised.recordEntry))
        for host in node.hosts.roster.hosts { node.call(host, .started) }
        pieces?.subscribe(&node)
        // A node that doesn't execute has no state to serve at genesis.
        if !chain.state.isBehind(chain.head), configuration.executor != nil || chain.head.number > 0 {
            node.withSnap { $0.announce(&$1) }
        }
        sync.start(chain, &node)
    }

    private mutating func deadlineReached() {
        let areBlocksDue = node.polling.isDue(now: node.now)
        if areBlocksDue { sync.downloads.deadlineReached(now: node.now) }
        transactions.gossip.deadlineReached(pool: transactions.pool, now: node.now)
        for host in node.hosts.roster.hosts where node.hosts.roster.isDue(host, now: node.now) {
            node.call(host, .deadlineReached)
        }
        guard areBlocksDue else { return }
        retryDelayedBlocks()
        relay.reannounceHead(isSilent: isSyncing || chain.isClosed, sync.downloads.blocks, &node)
    }

    private var nextBlocksDeadline: Instant? {
        let postponed = chain.state.isDue ? sync.postponedUntil : nil
        return .earliest(
            .earliest(postponed, sync.deadline), chain.deadline.map(node.wall.moment),
            .earliest(relay.deadline, signing.deadline))
    }

    private mutating func jobCompleted(_ result: EthJobResult) {
        switch result {
        case .chain(let result): chainJobCompleted(result)
        case .admission(let result, let part): transactions.checked(result, index: part, &node)
        case .superseded(let lookup): lookup.apply(to: &transactions.local, pool: transactions.pool)
        case .lateSenders(let senders): senders.apply(to: &transactions, &node)
        case .cells(let response, let peer): node.send(response, to: [peer])
        case .blockCheck(let result): blockChecked(result)
        case .headerCheck(let result): intake.headerChecked(result, &sync.downloads, &node)
        case .download(let result): sync.jobCompleted(result, &chain, now: node.now)
        case .pivot(let pivot): sync.pivotChosen(pivot, now: node.now)
        case .history(let result): sync.historyPruned(result, chain, &node)
        case .indexed(let result): chain.indexing.stepCompleted(result, &node)
        case .payloadsStored: chain.state.recordsStored()
        }
    }

    // MARK: After a call

    /// The limits of one call. The next call continues with the remaining effects.
    private static let maxRounds = 64
    private static let maxHostEffects = 65_536

    /// Performs the effects of the capabilities and the other parts until none remain.
    ///
    /// - Returns: false if a limit was reached first.
    private mutating func drainEffects() -> Bool {
        var budget = Self.maxHostEffects
        for _ in 0..<Self.maxRounds {
            let previousBudget = budget
            while let event = node.nextEvent(budget: &budget) { handle(event) }
            var hadWork = budget < previousBudget
            if node.polling.isNeeded, sync.drain(headAge: relay.age(now: node.now), &chain, &node) { hadWork = true }
            if transactions.drainEffects(&node) { hadWork = true }
            if node.polling.isNeeded, drainConsensus() { hadWork = true }
            if node.polling.isNeeded { beginChainWork() }
            guard hadWork else { return node.hosts.roster.effects.isEmpty }
        }
        return false
    }

    /// Reports the sync status to the kernel if it has changed.
    private mutating func reportProgress() {
        var progress = HostProgress(
            isSyncing: isSyncing, isHeldUp: relay.isStale(now: node.now) && sync.downloads.blocks.isInDoubt)
        progress.expectsDeliveries = configuration.trust == nil
        progress.unhelpfulPeers = sync.unhelpfulPeers(node)
        progress.withheld =
            node.awaitsAccessLists ? SnapSessions.name : sync.downloads.withheldCapability(now: node.now)
        if progress != sync.report.reported { node.emit(.progress(progress)) }
        sync.report.reported = progress
    }
}
