import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingStorage
import StarlingSync

// Every change of the chain runs as a job of `ChainQueue`, one at a time. Its result is then passed to the other components.
extension EthNode {
    /// Whether blocks are being downloaded, or their execution is behind. The node neither produces nor announces blocks meanwhile.
    ///
    /// It isn't read from `SyncPlan`, which is updated only after the current input has been handled.
    var isSyncing: Bool {
        sync.downloads.target(above: chain.head.number) != nil
            || configuration.executor != nil && chain.state.isBehind(chain.head)
    }

    /// Starts the next queued work, unless a job is running. `drainEffects` calls it after everything that may queue work.
    mutating func beginChainWork() {
        let postponed = sync.postponedExecution(chain, node)
        guard let work = chain.begin(isPostponed: postponed.execution) else { return }
        let isExecuted = work.isExecuted(postponesDownloads: postponed.downloads)
        let executor: (any BlockExecutor)? = chain.state.isFetched || !isExecuted ? nil : configuration.executor
        var importer = node.importer(executor: executor)
        importer.hasTrustedSource = configuration.trust != nil
        importer.mayLeaveFinalized = configuration.trust == .nobody && !node.rules.isFinalAtOnce
        importer.stateRecovery = chain.state.recovery(configuration, node.store)
        var updater = ChainUpdater(importer: importer, tip: chain.tip, now: node.unixTime)
        updater.transactions = transactions.recent.needed(for: work, head: chain.head, pool: transactions.pool)
        (updater.targetGasLimit, updater.includesBlobs) = (configuration.chosenGasLimit, configuration.buildsWithBlobs)
        updater.buildTime = configuration.buildTime
        chain.applyTimeLimits(to: &updater, for: work, node)
        let job = ChainJob(
            updater: updater, genesis: configuration.genesis, networkID: configuration.networkID,
            senders: transactions.senders, unreadSenders: transactions.local.parked.unreadAddresses,
            readsValidators: pieces != nil, signing: signing.nextWrite, signedHeight: configuration.signedHeight)
        node.run(work.name) { .chain(job.run(work)) }
    }

    mutating func chainJobCompleted(_ result: ChainJobResult) {
        guard let work = chain.finish() else { return }
        chain.record(work, result, transactions.pool, &node)
        signing.jobCompleted(result, chain, &node)
        if let gaps = result.gaps { sync.gaps = gaps }
        let former = chain.head.number
        chain.tip.apply(result.update, invalidatesState: work.invalidatesState)
        let newHead = result.outcome.newHead
        if let end = result.stateEnd, let why = chain.state.ended(end) { node.emit(.stateStopped(why)) }
        chain.state.chainChanged(
            result.state, head: chain.head, isNew: newHead != nil,
            isReorganized: result.outcome.droppedBlocks > 0)
        chain.scheduleIndexing(after: work, result)
        if let newHead { headMoved(from: former, to: newHead, by: work, result) }
        sync.chainJobCompleted(work, result, &chain, &node)
        switch work {
        case .download(_, let blocks): relayDownloaded(blocks, head: result.outcome.newHead)
        case .pushed(let checked):
            if let head = intake.imported(checked, result, &chain, &sync.downloads, &node) {
                publish(checked.block, head, from: checked.source.peer)
            }
        case .request(let request, let requester):
            if case .insert = request { chain.state.recordsStored() }
            if let response = result.update.response { requestCompleted(response, for: requester, result) }
        case .change(_, let receiver): changeCompleted(result, for: receiver)
        case .state: stateAdvanced(result)
        case .headers, .closeGap, .trusted, .signingWrite, .openState, .resetState: break
        }
        if case .storage(let error)? = result.outcome.failure?.error.reason {
            node.emit(.failed("blocks can't be stored: \(error)"))
        }
        for child in intake.orphans.takeChildren(of: result.outcome.imported, head: chain.head.number) {
            enqueue(child)
        }
    }

    private mutating func stateAdvanced(_ result: ChainJobResult) {
        if result.hasRestartedState { node.emit(.stateStopped(StateCatchUp.restartNotice)) }
        if let error = result.outcome.failure?.error, result.outcome.timeout == nil {
            node.emit(.blockRejected(number: error.number, hash: error.hash, why: "\(error)"))
        } else if result.stateEnd == .atHead {
            // The accounts of the pool's senders are known now.
            transactions.headMoved(result, &node)
        }
    }

    private mutating func headMoved(
        from former: UInt64, to head: ChainHead, by work: ChainQueue.Work, _ result: ChainJobResult
    ) {
        node.advertise(head)
        if let validators = result.validators { pieces?.update(validators: validators, &node) }
        transactions.headMoved(result, &node)
        for block in result.outcome.imported { blockClock.note(gasUsed: block.header.gasUsed, unixTime: node.unixTime) }
        node.emit(.newHead(head, dropped: result.outcome.droppedBlocks))
        let undone = min(former, UInt64(result.outcome.droppedBlocks))
        if undone > 0 { sync.downloads.chainReturned(to: former - undone) }
        // For a trusted chain, the replaced blocks were already reported when its headers were downloaded.
        let isTrusted = if case .trusted = work { true } else { false }
        sync.recordsChanged(from: undone > 0 && !isTrusted ? min(head.number, former - undone) : nil, chain, &node)
        relay.headMoved(&node)
        // `importCompleted` notifies the downloader of its own imports.
        if case .download = work { return }
        sync.downloads.localHeadChanged(head, now: node.now)
    }

    // MARK: Blocks of peers

    mutating func blockChecked(_ result: BlockCheckResult) {
        if let checked = intake.checked(result, &chain, &node) { enqueue(checked) }
        intake.beginChecks(chain, &node)
    }

    /// Queues the blocks with future timestamps that are now due.
    mutating func retryDelayedBlocks() {
        for checked in chain.takeDue(node.unixTime) { enqueue(checked) }
    }

    private mutating func enqueue(_ checked: CheckedBlock) {
        for dropped in chain.enqueue(checked) { dropped.report(.dropped, &node) }
    }

    /// Propagates an imported block to peers.
    mutating func publish(_ block: Block, _ head: ChainHead, from peer: Peer? = nil, isOwn: Bool = false) {
        // Publish the stored header, which was verified. This copy may have different seals, or padding.
        let block = block.header == head.header ? block : Block(header: head.header, body: block.body)
        if isOwn { pieces?.publish(block, totalDifficulty: head.totalDifficulty, &node) }
        relay.publish(
            block, totalDifficulty: head.totalDifficulty, from: peer, isOwn: isOwn, sync.downloads.blocks, &node)
    }

    /// Relays a new head that the downloader has fetched, except during a sync. If an `eth` peer without `blocks/1` has
    /// only announced its hash, peers with no other connection depend on this node for the block.
    private mutating func relayDownloaded(_ blocks: [Block], head: ChainHead?) {
        guard let head, !isSyncing, let block = blocks.last(where: { $0.hash == head.hash }) else { return }
        publish(block, head)
    }
}

extension ChainQueue.Work {
    fileprivate func isExecuted(postponesDownloads: Bool) -> Bool {
        switch self {
        case .download, .trusted: !postponesDownloads
        case .headers: false
        case .pushed, .request, .state, .openState, .resetState, .change, .closeGap, .signingWrite: true
        }
    }

    /// Whether the work makes the cached state after the last imported block unusable.
    fileprivate var invalidatesState: Bool {
        switch self {
        case .state, .openState, .resetState, .change, .headers: true
        case .download, .trusted, .pushed, .request, .closeGap, .signingWrite: false
        }
    }

    fileprivate var name: StaticString {
        switch self {
        case .download: "import downloaded blocks"
        case .headers: "import headers"
        case .trusted: "follow the trusted chain"
        case .closeGap: "index backfilled blocks"
        case .pushed: "import a block"
        case .request(.build, _): "build a block"
        case .request(.judge, _): "judge a block"
        case .request(.commit, _): "commit a block"
        case .request(.insert, _): "store a block"
        case .request(.declare, _): "declare a block final"
        case .request: "set the head"
        case .state: "move the state on"
        case .openState: "begin to fetch a state"
        case .resetState: "reset the state"
        case .change: "change the chain"
        case .signingWrite: "record the signed height"
        }
    }
}
