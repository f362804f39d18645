import Chain
import Consensus
import DevP2P
import KeyValue
import Primitives
import SansIO
import Storage
import Sync

// Downloads of the chain and its state: the plan of `following` selects the data, and `downloads` fetch it.
extension EthNode {
    /// Begins to search for the block that the operator trusts.
    mutating func startFollowing() {
        recordsChanged()
        guard let trust = configuration.trust else { return }
        // The blocks come by `downloads.headers` and `downloads.bodies`.
        downloads.blocks.setLastBlock(0, now: node.now)
        if trust != .nobody { following.entry.found() }
        if case .block(let hash) = trust { downloads.headers.trust(hash, now: node.now) }
    }

    /// Decides which records to keep and to download, after a change of the local or the trusted chain.
    ///
    /// - Parameter changed: the number of the first block that another one has replaced; nil if none was replaced.
    mutating func recordsChanged(from changed: UInt64? = nil) {
        following.recordsChanged(from: changed, &downloads, chain, &node)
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
            if following.replan(&downloads, chain, &node) { hadWork = true }
            enterTrusted()
            fetchState()
            if following.index(downloads.backfill, &chain, now: node.now) { beginChainWork() }
        }
        return hadWork
    }

    private mutating func perform(_ action: DownloadsAction) {
        switch action {
        case .send(let message, let peer): node.send(message, to: [peer])
        case .ask(let message, let peer): node.withSnap { $1.send(message, to: peer) }
        case .run(let job):
            let store = node.store
            node.run(job.name) { .download(job.run(store)) }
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
            following.entry.found()
        case .trustFailed(let why): node.emit(.trustFailed(why))
        case .openState(let task):
            chain.enqueue(openState: task)
            beginChainWork()
        case .stateFetched(let block):
            node.emit(.stateFetched(number: block.number))
            node.withSnap { $0.announce(&$1) }
            stateArrived(after: block)
        case .stateRestarted(let why): node.emit(.stateStopped("restarting the state download: \(why)"))
        }
    }

    /// A job of a downloader has ended.
    mutating func downloaded(_ result: DownloadJob.Result) {
        downloads.jobCompleted(result, now: node.now)
        switch result {
        // The state may have waited for them.
        case .records(.bodies, _), .records(.accessLists, _), .backfill(.bodies, _): recordsStored()
        case .records(.receipts, _), .backfill, .headers, .blocks, .state, .inquiry: break
        }
    }

    /// Bodies or access lists were stored, which the state may have waited for.
    mutating func recordsStored() {
        chain.state.recordsStored()
        beginChainWork()
    }

    // MARK: The trusted chain

    /// Takes blocks of the trusted chain into the local one, as far as they are complete.
    private mutating func enterTrusted() {
        guard let stretch = following.nextStretch(downloads, now: node.now) else { return }
        chain.enqueue(trusted: stretch, top: downloads.headers.chain.head)
        beginChainWork()
    }

    /// Follows the chain that leads to a block which isn't in the store.
    ///
    /// - Parameter handed: that block and its ancestors, ascending, as far as the consensus client has handed them over. What
    ///   is there of them isn't downloaded.
    mutating func follow(_ hash: Hash32, _ handed: [HandedBlock]) {
        guard configuration.trust != nil else { return }
        let store = node.store
        node.run("keep handed blocks") {
            var batch = WriteBatch()
            for item in handed {
                let block = item.block
                batch.put(body: block.body, number: block.number, hash: block.hash)
                if let list = item.accessList { batch.put(accessList: list, number: block.number, hash: block.hash) }
            }
            // If this fails, they are downloaded.
            try? store.store.write(batch, durable: false)
            return .kept
        }
        downloads.headers.trust(hash, headers: handed.map(\.block.header), now: node.now)
    }

    // MARK: The state

    /// Tells others that this node serves states, if it has that of its head. Nobody asks for that of the genesis block.
    mutating func announceState() {
        guard !chain.state.isBehind(chain.head), configuration.executor != nil || chain.head.number > 0 else { return }
        node.withSnap { $0.announce(&$1) }
    }

    /// Call this when the tables of the state hold one that didn't come by a job of the chain: from peers, for example. It is moved
    /// to the head of the chain, between imports.
    mutating func stateArrived(after block: BlockID) {
        chain.state.replaced(block, isBusy: chain.running != nil)
        beginChainWork()
    }

    /// Begins to fetch a state if one is needed, and chooses the block.
    private mutating func fetchState() {
        let head = chain.head.number
        let trusted = downloads.trustedTarget(above: head) ?? 0
        if case .download(let keepsOld) = following.plan.state {
            downloads.states.downloader.begin(keepsState: keepsOld, now: node.now)
            chain.state.fetched()
        }
        let target = max(head, downloads.blocks.progress?.target ?? 0, trusted)
        let number = downloads.states.nextBlock(
            inquires: following.plan.state == .inquire, head: head, target: target, age: relay.age(now: node.now))
        guard let number else { return }
        downloads.states.choosePivot()
        let store = node.store
        node.run("choose a state") {
            guard let hash = try? store.canonicalHash(number), let header = try? store.header(number: number) else {
                return .pivot(nil)
            }
            return .pivot(StatePivot(block: BlockID(number: number, hash: hash), root: header.stateRoot))
        }
    }
}
