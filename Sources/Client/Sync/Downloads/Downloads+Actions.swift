import DevP2P
import EthWire
package import SansIO

// Converts each downloader's actions to `DownloadsAction`.
extension Downloads {
    /// Removes and returns the actions of one downloader, in order.
    package mutating func takeActions(of source: Source, now: Instant) -> [DownloadsAction] {
        switch source {
        case .bodies: bodies.takeActions().map { action($0, .bodies, of: source) }
        case .receipts: receipts.takeActions().map { action($0, .receipts, of: source) }
        case .accessLists: accessLists.takeActions().map { action($0, .accessLists, of: source) }
        case .oldBodies: backfill.bodies.takeActions().map { action($0, .bodies, of: source) }
        case .oldReceipts: backfill.receipts.takeActions().map { action($0, .receipts, of: source) }
        case .oldAccessLists: oldAccessLists.downloader.takeActions().map { action($0, .accessLists, of: source) }
        case .headers: headers.takeActions().map { action($0) }
        case .blocks:
            outbox.drain() + blocks.takeActions().compactMap { action($0) }
                + (blocks.pruning.ready.take().map { [.importHeaders($0.headers, id: $0.id)] } ?? [])
        // The state may need access lists.
        case .state:
            states.downloader.takeActions().compactMap { action($0, now) } + takeActions(of: .accessLists, now: now)
        case .inquiry: states.inquiry.takeActions().map { action($0) }
        }
    }

    /// Handles the result of a `run` action.
    package mutating func jobCompleted(_ result: DownloadJob.Result, now: Instant) {
        switch result {
        case .records(.bodies, let result): bodies.taskCompleted(result, now: now)
        case .records(.receipts, let result): receipts.taskCompleted(result, now: now)
        case .records(.accessLists, let result): accessLists.taskCompleted(result, now: now)
        case .backfill(.bodies, let result): backfill.bodies.taskCompleted(result, now: now)
        case .backfill(.receipts, let result): backfill.receipts.taskCompleted(result, now: now)
        case .backfill(.accessLists, let result):
            oldAccessLists.downloader.taskCompleted(result, now: now)
            if let job = oldAccessLists.finish() { outbox.append(.run(job)) }
        case .accessListsBackfilled: break
        case .headers(let result): headers.taskCompleted(result, now: now)
        case .blocks(let result): blocks.taskCompleted(result, now: now)
        case .state(let result): states.downloader.taskCompleted(result, now: now)
        case .inquiry(let result): states.inquiry.checked(result, now: now)
        }
    }

    private mutating func send(_ message: EthMessage, of source: Source, to peer: Peer) -> DownloadsAction {
        .send(message.numbered { requests.add($0, of: source, to: peer) }, to: peer)
    }

    private mutating func ask(_ message: SnapMessage, of source: Source, peer: Peer) -> DownloadsAction {
        guard case .request(let id, let request) = message else { return .ask(message, of: peer) }
        return .ask(.request(id: requests.add(id, of: source, to: peer), request), of: peer)
    }

    private mutating func action(
        _ action: RecordDownloader.Action, _ kind: RecordKind, of source: Source
    ) -> DownloadsAction {
        switch action {
        case .send(let message, let peer): send(message, of: source, to: peer)
        case .ask(let message, let peer): ask(message, of: source, peer: peer)
        case .run(let task) where source == .oldBodies || source == .oldReceipts || source == .oldAccessLists:
            .run(DownloadJob(name: "backfill history", isBackground: true) { .backfill(kind, task.run(on: $0)) })
        case .run(let task): .run(DownloadJob(name: "check records") { .records(kind, task.run(on: $0)) })
        case .report(let offence, let peer): .report(offence, by: peer.violating(in: kind.responseName))
        case .credit(let merit, let peer, let bytes, let latency):
            .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .failed(let why): .failed(why)
        }
    }

    private mutating func action(_ action: TrustedHeaders.Action) -> DownloadsAction {
        switch action {
        case .send(let message, let peer): send(message, of: .headers, to: peer)
        case .run(let task): .run(DownloadJob(name: "check headers") { .headers(task.run(on: $0)) })
        case .report(let offence, let peer): .report(offence, by: peer.violating(in: "BlockHeaders"))
        case .credit(let merit, let peer, let bytes, let latency):
            .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .found(let head, let changed): .trusted(head, changed: changed)
        case .failed(let why): .trustFailed(why)
        }
    }

    private mutating func action(_ action: DownloadAction) -> DownloadsAction? {
        switch action {
        case .send(let message, let peer): send(message, of: .blocks, to: peer)
        case .run(let task): .run(DownloadJob(name: "check a download") { .blocks(task.run(on: $0)) })
        case .importBlocks(let blocks, let id): .importBlocks(blocks, id: id)
        case .report(let offence, let peer): .report(offence, by: peer.violating(in: "BlockHeaders"))
        case .credit(let merit, let peer, let bytes, let latency):
            .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .started(let target): .started(target: target)
        // Callers read `BlockDownloader.progress` instead.
        case .progress: nil
        case .finished(let number): .finished(number: number)
        }
    }

    private mutating func action(_ action: StateDownloader.Action, _ now: Instant) -> DownloadsAction? {
        switch action {
        case .send(let message, let peer): return ask(message, of: .state, peer: peer)
        case .run(let task) where task.isExclusive: return .openState(task)
        case .run(let task): return .run(DownloadJob(name: "check a state") { .state(task.run(on: $0)) })
        case .report(let offence, let peer): return .report(offence, by: peer.violating(in: "response", of: "snap"))
        case .credit(let merit, let peer, let bytes, let latency):
            return .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .fetchLists(let blocks):
            accessLists.fetch(blocks, now: now)
            return nil
        case .restarted(let why): return .stateRestarted(why)
        case .finished(let block): return .stateFetched(block)
        case .failed(let why): return .failed(why)
        }
    }

    private mutating func action(_ action: StateInquiry.Action) -> DownloadsAction {
        switch action {
        case .send(let message, let peer): ask(message, of: .inquiry, peer: peer)
        case .check(let check): .run(DownloadJob(name: "check an offer") { .inquiry(check.run(on: $0)) })
        case .report(let offence, let peer): .report(offence, by: peer.violating(in: "AccountRange", of: "snap"))
        }
    }
}

extension EthMessage {
    /// Returns a request with its ID replaced; other messages are unchanged.
    fileprivate func numbered(_ number: (UInt64) -> UInt64) -> EthMessage {
        switch self {
        case .getBlockHeaders(let id, let request): .getBlockHeaders(requestID: number(id), request)
        case .getBlockBodies(let id, let hashes): .getBlockBodies(requestID: number(id), hashes)
        case .getReceipts(let id, let hashes, let skipping):
            .getReceipts(requestID: number(id), hashes, skipping: skipping)
        case .getBlockAccessLists(let id, let hashes): .getBlockAccessLists(requestID: number(id), hashes)
        case .status, .newBlockHashes, .transactions, .newBlock, .newPooledTransactionHashes, .blockRangeUpdate,
            .blockHeaders, .blockBodies, .receipts, .blockAccessLists, .getPooledTransactions, .pooledTransactions,
            .getCells, .cells:
            self
        }
    }
}
