import Chain
import Consensus
import DevP2P
import KeyValue
import Primitives
import SansIO
import Storage
import Sync

// Block and state downloads: `sync` decides which data is needed, and `downloads` fetches it.
extension EthNode {
    /// Starts the downloads, and the search for the trusted checkpoint if there is one.
    mutating func startSync() {
        recordsChanged()
        guard let trust = configuration.trust else { return }
        // Disable the block downloader: `downloads.headers` and `downloads.bodies` fetch a trusted chain.
        downloads.blocks.setLastBlock(0, now: node.now)
        if trust != .nobody { sync.trustedImport.start() }
        if case .block(let hash) = trust { downloads.headers.trust(hash, now: node.now) }
    }

    /// Decides which bodies, receipts and access lists to keep and to download, after a chain has changed.
    ///
    /// - Parameter changed: the number from which a reorganization may have replaced blocks; nil if there was none.
    mutating func recordsChanged(from changed: UInt64? = nil) {
        sync.recordsChanged(from: changed, &downloads, chain, &node)
    }

    /// Performs the downloaders' pending actions.
    ///
    /// - Returns: whether there were any.
    mutating func drainDownloads() -> Bool {
        var hadWork = false
        for source in Downloads.Source.allCases {
            let actions = downloads.takeActions(of: source, now: node.now)
            for action in actions { perform(action) }
            hadWork = hadWork || !actions.isEmpty
            guard source == .headers else { continue }
            if sync.replan(&downloads, chain, &node) { hadWork = true }
            importTrustedBlocks()
            fetchState()
            if sync.index(downloads.backfill, &chain, now: node.now) { beginChainWork() }
        }
        return hadWork
    }

    private mutating func perform(_ action: DownloadsAction) {
        switch action {
        case .send(let message, let peer): node.send(message, to: [peer])
        case .ask(let message, let peer): node.withSnap { $1.send(message, to: peer) }
        case .run(let job):
            let store = node.store
            node.run(job.name, isBackground: job.isBackground) { .download(job.run(store)) }
        case .report(let offence, let peer): node.report(offence, by: peer)
        case .credit(let merit, let peer, let bytes, let latency):
            node.credit(merit, to: peer, bytes: bytes, latency: latency)
        case .failed(let why): node.emit(.failed(why))
        case .importBlocks(let blocks, let id):
            chain.enqueue(download: id, blocks)
            beginChainWork()
        case .importHeaders(let headers, let id):
            chain.enqueue(download: id, headers: headers)
            beginChainWork()
        case .started(let target): node.emit(.syncStarted(target: target))
        case .finished(let number): node.emit(.syncFinished(number: number))
        case .trusted(let head, let changed):
            node.emit(.trustedHead(number: head.number, hash: head.hash))
            recordsChanged(from: changed)
            sync.trustedImport.start()
        case .trustFailed(let why): node.emit(.trustFailed(why))
        case .openState(let task):
            chain.enqueue(openState: task)
            beginChainWork()
        case .stateFetched(let block):
            node.emit(.stateFetched(number: block.number))
            node.withSnap { $0.announce(&$1) }
            adoptState(after: block)
        case .stateRestarted(let why): node.emit(.stateStopped("restarting the state download: \(why)"))
        }
    }

    mutating func downloadJobCompleted(_ result: DownloadJob.Result) {
        downloads.jobCompleted(result, now: node.now)
        switch result {
        // State catch-up may be waiting for these records.
        case .records(.bodies, _), .records(.accessLists, _), .backfill(.bodies, _): recordsStored()
        case .records(.receipts, _), .backfill, .accessListsBackfilled, .headers, .blocks, .state, .inquiry: break
        }
    }

    /// Resumes state catch-up, which may have been waiting for the bodies or access lists that were just stored.
    mutating func recordsStored() {
        chain.state.recordsStored()
        beginChainWork()
    }

    // MARK: The trusted chain

    /// Queues the import of the next range of trusted blocks that is ready.
    private mutating func importTrustedBlocks() {
        guard let stretch = sync.nextStretch(downloads, now: node.now) else { return }
        chain.enqueue(trusted: stretch, top: downloads.headers.chain.head)
        beginChainWork()
    }

    /// Syncs to a block that isn't in the store.
    ///
    /// - Parameter payloads: the consensus client's payloads for that block and its ancestors, in ascending order. They
    ///   aren't downloaded again.
    mutating func follow(_ hash: Hash32, _ payloads: [HandedBlock]) {
        guard configuration.trust != nil else { return }
        let store = node.store
        node.run("keep handed blocks") {
            var batch = WriteBatch()
            for item in payloads {
                let block = item.block
                batch.put(body: block.body, number: block.number, hash: block.hash)
                if let list = item.accessList { batch.put(accessList: list, number: block.number, hash: block.hash) }
            }
            // If the write fails, the bodies and access lists are downloaded instead.
            try? store.store.write(batch, durable: false)
            return .payloadsStored
        }
        downloads.headers.trust(hash, headers: payloads.map(\.block.header), now: node.now)
    }

    // MARK: The state

    /// Announces that this node serves the head state, unless it is a non-executing node at genesis.
    mutating func announceState() {
        guard !chain.state.isBehind(chain.head), configuration.executor != nil || chain.head.number > 0 else { return }
        node.withSnap { $0.announce(&$1) }
    }

    /// Adopts a state that no chain job has written, such as a downloaded one, for `StateCatchUp` to advance.
    mutating func adoptState(after block: BlockID) {
        downloads.oldAccessLists.restart()
        chain.state.replaced(block, isBusy: chain.running != nil)
        beginChainWork()
    }

    /// Starts a state download if one is needed, and chooses the pivot block.
    private mutating func fetchState() {
        let head = chain.head.number
        let trusted = downloads.trustedTarget(above: head) ?? 0
        if case .download(let keepsState) = sync.plan.state {
            downloads.states.downloader.begin(keepsState: keepsState, now: node.now)
            chain.state.fetched()
        }
        let target = max(head, downloads.blocks.progress?.target ?? 0, trusted)
        let number = downloads.states.nextBlock(
            inquires: sync.plan.state == .inquire, head: head, target: target, age: relay.age(now: node.now))
        guard let number else { return }
        downloads.states.choosePivot()
        let store = node.store
        node.run("choose a state") {
            // Without a pivot, the choice is repeated.
            guard let header = try? store.header(number: number) else { return .pivot(nil) }
            return .pivot(StatePivot(block: BlockID(number: number, hash: header.hash), root: header.stateRoot))
        }
    }
}
