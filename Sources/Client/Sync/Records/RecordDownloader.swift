import DequeModule
package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingSansIO

/// Downloads bodies, receipts or access lists of blocks whose headers are known.
///
///     blocks are wanted -> those without a record are looked up -> requested from all peers -> checked -> stored
///
/// A header commits to the block's records, so any peer can serve them, and invalid records are penalized. Each kind
/// has its own downloader. It resumes after a restart.
///
/// Sans-IO, like `BlockDownloader`: it appends actions and never reads the store.
package struct RecordDownloader: Sendable {
    /// An action for the owner to perform, in order.
    package enum Action: Sendable {
        case send(EthMessage, to: Peer)
        /// Send a `snap` request: snap/2 has access lists too.
        case ask(SnapMessage, of: Peer)
        /// Run a task on a worker thread, then call `taskCompleted`.
        case run(RecordTask)
        case report(Offence, by: Peer)
        /// A peer has sent records, with this latency.
        case credit(Merit, to: Peer, bytes: Int, latency: Duration)
        case failed(String)
    }

    /// The blocks of a request.
    struct Request: Sendable {
        let blocks: [BlockID]
        /// The receipts of the first block that have already arrived.
        var partial: PartialReceipts?
    }

    /// A block whose record isn't stored.
    private struct Missing: Sendable {
        let block: BlockID
        /// The ID of the request that has it; nil while it is open.
        var request: UInt64?
    }

    /// With fewer open blocks than this, more are looked up.
    private static let lowWatermark = 2_048
    /// How far a peer's announced head may lag. Updates are due every 32 blocks, but reth checks that only once per epoch.
    private static let rangeLag: UInt64 = 2 * EthLimits.rangeUpdateBlocks
    private static let diskPause = Duration.seconds(30)
    /// Workers can't take a response back, so backfill gives them only this many. A pause on a low disk then takes effect at once.
    private static let maxBackfillChecks: Int = 2

    private let kind: RecordKind
    private let lane: DownloadKind
    private let order: RecordOrder
    private var wanted = WantedBlocks(last: 0)
    /// In download order.
    private var missing = Deque<Missing>()
    /// The blocks from `fetch`, which have priority.
    private var urgent = Deque<Missing>()
    /// The answered requests whose checks haven't ended, oldest first. The last ones wait for a worker.
    private var unchecked: [(request: DownloadRequest, endsInPart: Bool)] = []
    private var waitingChecks: Deque<RecordTask> = []
    /// The next block to look up; nil for the first one without a record, which the store knows.
    private var next: UInt64?
    private var isLookingUp = false
    /// Whether the chain was reorganized during the running look-up, whose result is then discarded.
    private var isLookUpStale = false
    /// Whether a pause discards the responses that no worker has yet.
    var isDiskLow: Bool = false
    /// When to resume after a disk error.
    private(set) var resumesAt: Instant?
    private var outbox = Outbox<Action>()

    /// Creates a downloader that waits for `wantedChanged`.
    ///
    /// With `newestFirst`, "first" and "lowest" in this type mean the highest block, and the cursor isn't stored.
    init(_ kind: RecordKind, order: RecordOrder) {
        self.kind = kind
        self.order = order
        lane = DownloadKind(kind, order: order)
    }

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [Action] { outbox.drain() }

    var hasActions: Bool { !outbox.isEmpty }

    /// All wanted blocks before this one in download order have their records; nil before the first look-up.
    package var firstMissing: UInt64? { next.map { order.earlier($0, missing.first?.block.number ?? $0) } }

    /// How many of the wanted blocks have their records; nil if all have, or if it isn't known yet.
    package var progress: (done: UInt64, total: UInt64)? {
        guard let first = firstMissing, first <= wanted.last else { return nil }
        return (max(first, wanted.first) - wanted.first, wanted.count)
    }

    /// Sets the blocks whose records to download.
    ///
    /// - Parameter changed: the number of the first block that a reorg has replaced; nil if there was none. With
    ///   `newestFirst`, a number above all blocks, such as `.max - 1`, restarts the look-up from the top.
    package mutating func wantedChanged(
        to wanted: WantedBlocks, changed: UInt64? = nil, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        if let changed, order == .newestFirst || changed <= self.wanted.last { rescan(from: changed) }
        if wanted.first > self.wanted.first || wanted.skipped != self.wanted.skipped {
            missing.removeAll { wanted.excludes($0.block) }
            if order == .oldestFirst { next = next.map { max($0, wanted.first) } }
        }
        self.wanted = wanted
        proceed(now, &scheduler)
    }

    /// Requests the records of these blocks before all others, once. They may not be canonical, and no peer may have
    /// them: call it again until they are stored. Blocks of an earlier call that weren't requested yet are forgotten.
    package mutating func fetch(_ blocks: [BlockID], now: Instant, _ scheduler: inout DownloadScheduler) {
        urgent.removeAll { $0.request == nil }
        let requested = Set(urgent.map(\.block) + missing.filter { $0.request != nil }.map(\.block))
        urgent += blocks.filter { !requested.contains($0) }.map { Missing(block: $0) }
        proceed(now, &scheduler)
    }

    private mutating func rescan(from number: UInt64) {
        missing.removeAll { [order] in order.rank($0.block.number) >= order.rank(number) }
        next = next.map { order.earlier($0, number) }
        isLookUpStale = isLookingUp
    }

    /// Handles a response.
    package mutating func received(
        _ records: EncodedRecords, requestID: UInt64, from peer: Peer, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        defer { proceed(now, &scheduler) }
        guard let request = accept(requestID, from: peer, bytes: records.byteCount, now, &scheduler),
            case .records(let content) = request.content
        else { return }
        let answered = Set(content.blocks)
        guard records.count > 0, records.count <= content.blocks.count else {
            urgent.removeAll { answered.contains($0.block) }
            return reject(request, as: records.count > 0 ? .protocolBreach : nil, now, &scheduler)
        }
        scheduler.resize(after: request, count: records.count)
        // During the check, no peer may take them over from a copy of this request.
        update { if answered.contains($0.block) { $0.request = request.id } }
        unchecked.append((request, records.endsInPart))
        waitingChecks.append(RecordTask(kind: kind, work: .check(records, content, request)))
    }

    private mutating func startChecks() {
        if isDiskLow, wanted.count == 0 { unchecked.removeLast(exchange(&waitingChecks, with: []).count) }
        while !lane.isBackfill || unchecked.count - waitingChecks.count < Self.maxBackfillChecks,
            let task = waitingChecks.popFirst()
        {
            outbox.append(.run(task))
        }
    }

    /// Handles the result of a `run` action.
    package mutating func taskCompleted(_ result: RecordTask.Result, now: Instant, _ scheduler: inout DownloadScheduler)
    {
        switch result.outcome {
        case .missing(let blocks, let next):
            isLookingUp = false
            guard !isLookUpStale else {
                isLookUpStale = false
                break
            }
            missing += blocks.filter { !wanted.excludes($0) }.map { Missing(block: $0) }
            self.next = order == .oldestFirst ? max(next, wanted.first) : next
        case .checked(let checked, let content, let request):
            unchecked.removeAll { $0.request.id == request.id }
            self.checked(checked, content, request, now, &scheduler)
        case .failed(let error, let request):
            if let request { unchecked.removeAll { $0.request.id == request.id } } else { isLookingUp = false }
            // After a pause, everything is looked up again, as after a restart.
            resumesAt = now + Self.diskPause
            isLookUpStale = isLookingUp
            missing = []
            urgent = []
            next = nil
            outbox.append(.failed("\(kind) can't be stored: \(error)"))
        }
        proceed(now, &scheduler)
    }

    private mutating func checked(
        _ checked: RecordTask.Checked, _ content: Request, _ request: DownloadRequest, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        let stored = Set(content.blocks).subtracting(checked.rest)
        missing.removeAll { stored.contains($0.block) }
        urgent.removeAll { stored.contains($0.block) || $0.request == request.id && $0.block != checked.partial?.block }
        reopen(request, now, &scheduler)
        guard checked.isValid, !stored.isEmpty || checked.partial != nil else {
            return reject(request, as: checked.isValid ? nil : .invalidResponse, now, &scheduler)
        }
        if stored.isEmpty {
            scheduler.finish(request, .surplus)
        } else {
            let share = Double(stored.count) / Double(content.blocks.count)
            scheduler.finish(request, .delivered(bytes: checked.byteCount, share: share))
            outbox.append(
                .credit(.usefulResponse, to: request.peer, bytes: checked.byteCount, latency: request.latency))
        }
        // Only the same peer can continue partial receipts. The continuation takes the place of its request, so only memory limits it.
        guard let partial = checked.partial, let offer = scheduler.peers[request.peer.connection]?.offer(lane),
            (urgent + missing).contains(where: { $0.block == partial.block }),
            hasRoomForPartial(of: offer.peer, scheduler)
        else { return }
        let rest = Request(blocks: [partial.block], partial: partial)
        let id = send(rest, offer, since: request.waitingSince, now, &scheduler)
        // Only a pending request can be taken over, and overlapping checks of other parts would hold the block for ever.
        update { if $0.block == partial.block { $0.request = id } }
    }

    mutating func proceed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        releaseEnded(lane, now, &scheduler)
        startChecks()
        if let resumesAt {
            guard resumesAt <= now else { return }
            self.resumesAt = nil
        }
        if !isLookingUp, wanted.count > 0, let work = nextLookUp,
            missing.count(where: { $0.request == nil }) < Self.lowWatermark
        {
            isLookingUp = true
            outbox.append(.run(RecordTask(kind: kind, work: work)))
        }
        if missing.isEmpty, urgent.isEmpty { scheduler.setIdle(lane, now: now) } else { assign(lane, now, &scheduler) }
    }

    private var nextLookUp: RecordTask.Work? {
        guard order == .newestFirst else {
            return next ?? 0 <= wanted.last ? .lookUp(wanted, from: next, done: firstMissing) : nil
        }
        let top: UInt64 = min(next ?? .max, wanted.last)
        return top >= wanted.first ? .lookDown(wanted.first...top) : nil
    }

    /// Whether memory allows another request. A response has about 2 MB, so those that are being checked count too. Other peers'
    /// requests, and the checks of continued receipts, don't count against a takeover or the fastest peer.
    private func hasRoom(for offer: DownloadOffer, _ now: Instant, _ scheduler: DownloadScheduler) -> Bool {
        let isExempt = !offer.takes.isEmpty || scheduler.isFastest(offer, now: now)
        let count =
            isExempt
            ? unchecked.count { !$0.request.content.hasPartialReceipts }
            : unchecked.count + scheduler.pendingCount(of: lane)
        return count < scheduler.lanes[lane.rawValue].policy.maxCount
    }

    /// Whether memory allows keeping another block's partial receipts until their rest arrives. Each peer may always have one, so
    /// that others can't keep it from finishing a block.
    private func hasRoomForPartial(of peer: Peer, _ scheduler: DownloadScheduler) -> Bool {
        let holders = (scheduler.pending + unchecked.map(\.request)).filter {
            $0.kind == lane && $0.content.hasPartialReceipts
        }
        return holders.count < scheduler.lanes[lane.rawValue].policy.maxCount || !holders.contains { $0.peer == peer }
    }

    /// Whether a peer has begun a block's receipts. Parts can't be verified, so it gets no other work until it has finished.
    private func owesRest(_ peer: Peer, _ scheduler: DownloadScheduler) -> Bool {
        unchecked.contains { $0.endsInPart && $0.request.peer == peer }
            || scheduler.pending.contains { $0.kind == lane && $0.peer == peer && $0.content.hasPartialReceipts }
    }

    private mutating func update(_ change: (inout Missing) -> Void) {
        for index in urgent.indices { change(&urgent[index]) }
        for index in missing.indices { change(&missing[index]) }
    }

    private mutating func send(
        _ content: Request, _ offer: DownloadOffer, since: Instant? = nil, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) -> UInt64 {
        let id = scheduler.ask(offer, for: .records(content), size: content.blocks.count, since: since, now: now)
        let hashes = content.blocks.map(\.hash)
        if offer.usesSnap {
            let request = SnapRequest.accessLists(hashes, bytes: UInt64(StateServer.maxBytes))
            outbox.append(.ask(.request(id: id, request), of: offer.peer))
        } else {
            let skipping = UInt64(content.partial?.receipts.count ?? 0)
            outbox.append(.send(kind.request(id, hashes, skipping: skipping), to: offer.peer))
        }
        return id
    }
}

extension RecordDownloader: Downloader {
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        guard hasRoom(for: offer, now, scheduler), !owesRest(offer.peer, scheduler) else { return false }
        func choose(_ list: Deque<Missing>, upTo last: UInt64) -> [Int] {
            let open = list.indices.lazy.filter { list[$0].request == nil || offer.isFor(list[$0].request) }
            let chosen = Array(
                open.filter { offer.earliest <= list[$0].block.number && list[$0].block.number <= last }.prefix(
                    offer.size))
            return chosen.contains { offer.isFor(list[$0].request) } ? chosen : []
        }
        // A peer may have urgent blocks above the range that it has announced.
        var indices = choose(urgent, upTo: .max)
        let isUrgent = !indices.isEmpty
        if !isUrgent {
            indices = choose(missing, upTo: offer.latest.map { $0 + min(Self.rangeLag, .max - $0) } ?? .max)
        }
        guard !indices.isEmpty else { return false }
        let id = send(Request(blocks: indices.map { (isUrgent ? urgent : missing)[$0].block }), offer, now, &scheduler)
        for index in indices {
            if isUrgent { urgent[index].request = id } else { missing[index].request = id }
        }
        return true
    }

    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        update { if $0.request == request.id { $0.request = nil } }
    }

    mutating func claim(_ request: DownloadRequest) {
        guard case .records(let content) = request.content else { return }
        let blocks = Set(content.blocks)
        update { if $0.request == nil, blocks.contains($0.block) { $0.request = request.id } }
    }

    mutating func report(_ offence: Offence, by peer: Peer) {
        let rule = offence == .invalidResponse ? "the records don't match the requested headers" : nil
        outbox.append(.report(rule == nil ? offence : offence.detailed(rule, in: kind.responseName), by: peer))
    }
}
