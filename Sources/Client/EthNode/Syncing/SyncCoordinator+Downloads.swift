import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

// Starts the downloads, and performs their actions.
extension SyncCoordinator {
    /// How long execution waits for further blocks after a downloaded batch.
    private static let downloadPause: Duration = .seconds(2)

    /// Starts the downloads, and the search for the trusted checkpoint if there is one.
    mutating func start(_ chain: ChainQueue, _ node: inout ChainContext) {
        recordsChanged(chain, &node)
        guard let trust = node.configuration.trust else { return }
        // A trusted chain is downloaded by its headers instead.
        downloads.setLastBlock(0, now: node.now)
        if trust != .nobody { trustedImport.start() }
        if case .block(let hash) = trust { downloads.trust(hash, now: node.now) }
    }

    /// Performs the downloaders' pending actions, plans again, and queues the chain's work.
    ///
    /// - Parameter headAge: how long the head has been unchanged.
    /// - Returns: whether anything has happened that needs another call.
    mutating func drain(headAge: Duration, _ chain: inout ChainQueue, _ node: inout ChainContext) -> Bool {
        let actions = downloads.takeActions(now: node.now)
        for action in actions { perform(action, &chain, &node) }
        let hasChanged = replan(chain, &node)
        importTrustedBlocks(&chain, now: node.now)
        let hasBegun = applyStatePlan(&chain, &node)
        choosePivot(head: chain.head.number, age: headAge, &node)
        index(&chain, now: node.now)
        return !actions.isEmpty || hasChanged || hasBegun
    }

    private mutating func perform(_ action: DownloadsAction, _ chain: inout ChainQueue, _ node: inout ChainContext) {
        switch action {
        case .send(let message, let peer): node.send(message, to: [peer])
        case .ask(let message, let peer): node.withSnap { $1.send(message, to: peer) }
        case .run(let job):
            let store = node.store
            node.run(job.name, isBackground: job.isBackground) { .download(job.run(store)) }
        case .report(let offence, let peer): node.report(offence, by: peer)
        case .reconnect(let peer): node.withSnap { $1.disconnect(peer, .requested) }
        case .credit(let merit, let peer, let bytes, let latency):
            node.credit(merit, to: peer, bytes: bytes, latency: latency)
        case .failed(let why): node.emit(.failed(why))
        case .importBlocks(let blocks, let id): chain.enqueue(download: id, blocks)
        case .importHeaders(let headers, let id): chain.enqueue(download: id, headers: headers)
        case .started(let target): node.emit(.syncStarted(target: target))
        case .finished(let number): node.emit(.syncFinished(number: number))
        case .trusted(let head, let changed):
            node.emit(.trustedHead(number: head.number, hash: head.hash))
            recordsChanged(from: changed, chain, &node)
            trustedImport.start()
        case .trustFailed(let why): node.emit(.trustFailed(why))
        case .openState(let task): chain.enqueue(openState: task)
        case .stateFetched(let block):
            node.emit(.stateFetched(number: block.number))
            node.withSnap { $0.announce(&$1) }
            adoptState(after: block, &chain)
        case .stateRestarted(let why): node.emit(.stateStopped("restarting the state download: \(why)"))
        }
    }

    mutating func jobCompleted(_ result: DownloadJob.Result, _ chain: inout ChainQueue, now: Instant) {
        downloads.jobCompleted(result, now: now)
        // State catch-up may be waiting for these records.
        if case .records(let kind, _) = result, [.bodies, .accessLists, .oldBodies].contains(kind) {
            chain.state.recordsStored()
        }
    }

    /// Records that files have supplied blocks.
    mutating func historyStored(_ chain: inout ChainQueue, now: Instant) {
        backfill.restart(&downloads, now: now)
        chain.state.recordsStored()
    }

    /// Passes the result of a chain job to the download that has asked for it.
    mutating func chainJobCompleted(
        _ work: ChainQueue.Work, _ result: ChainJobResult, _ chain: inout ChainQueue, _ node: inout ChainContext
    ) {
        let isUnexecuted = result.outcome.newHead != nil && chain.state.isBehind(chain.head)
        switch work {
        case .download(let id, _):
            if isUnexecuted { postponedUntil = node.now + Self.downloadPause }
            downloads.importCompleted(id, result.outcome, now: node.now)
        case .headers(let id, _): downloads.importCompleted(id, result.outcome, now: node.now)
        case .closeGap: indexed(result, chain, &node)
        case .trusted(let stretch, _):
            if isUnexecuted { postponedUntil = node.now + Self.downloadPause }
            importCompleted(stretch, result, &node)
        case .state:
            if !result.missingBodies.isEmpty { downloads.fetchBodies(of: result.missingBodies, now: node.now) }
        case .openState: if let opened = result.opened { downloads.jobCompleted(.state(opened), now: node.now) }
        case .resetState: stateReset(to: result.resetState, &chain, &node)
        case .pushed, .request, .change, .signingWrite: break
        }
    }

    /// Syncs to a block that isn't in the store.
    ///
    /// - Parameter payloads: the consensus client's payloads for that block and its ancestors, in ascending order. They
    ///   aren't downloaded again.
    mutating func follow(_ hash: Hash32, _ payloads: [HandedBlock], _ node: inout ChainContext) {
        guard node.configuration.trust != nil else { return }
        node.run("keep handed blocks") { [store = node.store] in store.keep(payloads) }
        downloads.trust(hash, headers: payloads.map(\.block.header), now: node.now)
    }

    // MARK: The state

    /// Whether the state may come from peers.
    func mayDownloadState(_ chain: ChainQueue, _ node: ChainContext) -> Bool {
        node.configuration.sync == .snap && !hasAbandonedState && !chain.state.isArchive(in: node.store)
    }

    /// Returns whether to add downloaded blocks without executing them, and whether to keep postponing the execution of
    /// those already added, because downloading a recent state may be faster. They are executed after all if the chain is
    /// shorter than peers claim, or if no peer serves a state.
    ///
    /// A claim alone therefore changes nothing: the local state is kept until blocks with valid seals show that it is
    /// far behind, and a peer has proven that it serves a newer one.
    mutating func postponedExecution(_ chain: ChainQueue, _ node: ChainContext) -> (downloads: Bool, execution: Bool) {
        if let moment = postponedUntil, moment <= node.now { postponedUntil = nil }
        guard mayDownloadState(chain, node), node.configuration.executor != nil, downloads.couldDownloadState,
            let state = chain.state.block?.number
        else { return (false, false) }
        let head = chain.head.number
        let isFar = downloads.target(above: head).map { SyncPlan.isFar(state, from: $0) } ?? false
        return (isFar, postponedUntil != nil && (isFar || SyncPlan.isFar(state, from: head)))
    }

    /// Adopts a state that no import has written, such as a downloaded one, for `StateCatchUp` to advance.
    mutating func adoptState(after block: BlockID, _ chain: inout ChainQueue) {
        backfill.restartLists()
        chain.state.replaced(block, isBusy: chain.running != nil)
    }

    /// Begins or gives up a state download as planned, and returns whether it has done either.
    private mutating func applyStatePlan(_ chain: inout ChainQueue, _ node: inout ChainContext) -> Bool {
        switch plan.state {
        case .download(let keepsState):
            downloads.beginState(keepsState: keepsState, now: node.now)
            chain.state.fetched()
            return true
        case .abandon:
            guard downloads.stopState() else { return false }
            chain.enqueueStateReset()
            return true
        case .none, .inquire: return false
        }
    }

    /// - Parameter block: nil if the state couldn't be reset. Then the download resumes.
    private mutating func stateReset(to block: BlockID?, _ chain: inout ChainQueue, _ node: inout ChainContext) {
        guard let block else { return chain.state.isUnfinished = true }
        hasAbandonedState = true
        node.emit(.stateStopped("no peer serves a state; executing the chain from block \(block.number) instead"))
        adoptState(after: block, &chain)
    }

    private mutating func choosePivot(head: UInt64, age: Duration, _ node: inout ChainContext) {
        let target = max(head, downloads.target(above: head) ?? 0)
        let inquires = plan.state == .inquire
        guard let number = downloads.nextPivot(inquires: inquires, head: head, target: target, age: age) else { return }
        let store = node.store
        node.run("choose a state") {
            // Without a pivot, the choice is repeated.
            guard let header = try? store.header(number: number) else { return .pivot(nil) }
            return .pivot(StatePivot(block: BlockID(number: number, hash: header.hash), root: header.stateRoot))
        }
    }

    mutating func pivotChosen(_ pivot: StatePivot?, now: Instant) {
        downloads.pivotChosen(pivot, now: now)
        // Execution waits for the peers' proof.
        if pivot != nil, postponedUntil != nil { postponedUntil = now + Self.downloadPause }
    }
}

extension ChainStore {
    fileprivate func keep(_ payloads: [HandedBlock]) -> EthJobResult {
        var batch = WriteBatch()
        for item in payloads {
            let block = item.block
            batch.put(body: block.body, number: block.number, hash: block.hash)
            if let list = item.accessList { batch.put(accessList: list, number: block.number, hash: block.hash) }
        }
        // If the write fails, the bodies and access lists are downloaded instead.
        try? store.write(batch, durable: false)
        return .payloadsStored
    }
}
