import DequeModule
public import DevP2P
public import EthWire
import Primitives
public import SansIO
public import Storage

/// Downloads bodies, receipts or access lists of blocks whose headers are known.
///
///     blocks are wanted -> those without a record are looked up -> requested from all peers -> checked -> stored
///
/// A header commits to the block's records, so any peer can serve them, and invalid records are penalized. Each kind
/// has its own downloader. It resumes after a restart.
///
/// Sans-IO, like `BlockDownloader`: it appends actions and never reads the store.
public struct RecordDownloader: Sendable {
    /// An action for the owner to perform, in order.
    public enum Action: Sendable {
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

    /// A pending request.
    struct Request: Sendable {
        let blocks: [BlockID]
        /// The receipts of the first block that have already arrived.
        var partial: PartialReceipts?
        /// The downloader's `generation` when it was sent. After a later reorg, its blocks may no longer be canonical.
        var generation = 0
        var sentAt = Instant(nanoseconds: 0)
        var latency: Duration = .zero
        /// Whether its blocks were requested by `fetch`, so that those missing from the response aren't requeued.
        var isUrgent = false
        /// Whether its blocks were requeued for other peers, because it was slow.
        var isReassigned = false

        var waitingSince: Instant { partial?.since ?? sentAt }
    }

    struct Entry: Sendable {
        let peer: Peer
        /// Whether requests go over `snap`, because its version of `eth` doesn't have these records.
        let usesSnap: Bool
        /// The blocks that it has.
        var range: ClosedRange<UInt64>
        var pausedUntil = Instant(nanoseconds: .min)
        var size = RequestSize(1...512, first: 16)
        /// Doubles with each timeout, up to 40 s: on a slow link, one large body may need that long.
        var timeout: Duration = RecordDownloader.timeout
        /// The pending request, or the one whose response is being checked.
        var request: Request?
        /// The receipts of a block that the peer has only partly sent.
        var partial: PartialReceipts?

        /// How long the lowest missing block may take before another peer is asked for it too.
        var reassignmentTimeout: Duration { peer.scaled(.seconds(3)) }
    }

    /// With fewer blocks waiting than this, more are looked up.
    private static let lowWatermark = 1_024
    /// The maximum number of peers with requests in flight. A response has about 2 MB.
    private static let maxActive = 16
    /// How far a peer's announced head may lag. Updates are due every 32 blocks, but reth checks that only once per epoch.
    private static let rangeLag: UInt64 = 2 * EthLimits.rangeUpdateBlocks
    private static let timeout = Duration.seconds(10)
    /// The back-off after an empty or invalid response, a timeout or a disk error.
    private static let pause = Duration.seconds(30)

    private let kind: RecordKind
    private let order: RecordOrder
    private var peers: [ConnectionID: Entry] = [:]
    private var wanted = WantedBlocks(last: 0)
    /// The blocks to request.
    private var missing = Deque<BlockID>()
    /// The blocks from `fetch`, which have priority.
    private var urgent: [BlockID] = []
    var requests: RequestTable<Void>
    /// The next block to look up; nil for the first one without a record, which the store knows.
    private var next: UInt64?
    private var isLookingUp = false
    /// Whether the chain was reorganized during the running look-up, whose result is then discarded.
    private var isLookUpStale = false
    private var generation = 0
    /// When to resume after a disk error.
    private var resumesAt: Instant?
    /// The first block of each response that is still being checked after its peer has disconnected.
    private var orphans: [UInt64] = []
    /// The time of the last input. Deadlines up to it have been handled.
    private var lastUpdate = Instant(nanoseconds: .min)
    private var outbox = Outbox<Action>()

    /// A downloader that waits for `wantedChanged`.
    public init(_ kind: RecordKind) { self.init(kind, order: .oldestFirst) }

    /// With `newestFirst`, "first" and "lowest" in this type mean the highest block, and the cursor isn't stored.
    package init(_ kind: RecordKind, order: RecordOrder) {
        (self.kind, self.order) = (kind, order)
        requests = RequestTable(maxPerPeer: 1, maxCount: 64)
    }

    /// Removes and returns the actions since the last call, in order.
    public mutating func takeActions() -> [Action] { outbox.drain() }

    /// When to call `deadlineReached` next; nil for never.
    public var deadline: Instant? {
        var earliest = requests.deadline
        func note(_ moment: Instant?) {
            if let moment, moment > lastUpdate { earliest = min(earliest ?? moment, moment) }
        }
        note(resumesAt)
        guard !missing.isEmpty || !requests.isEmpty else { return earliest }
        for entry in peers.values {
            note(
                entry.request.map { $0.isReassigned ? nil : $0.waitingSince + entry.reassignmentTimeout }
                    ?? entry.pausedUntil)
        }
        return earliest
    }

    /// All wanted blocks before this one in download order have their records; nil before the first look-up.
    public var firstMissing: UInt64? {
        guard let next else { return nil }
        var first: UInt64 = orphans.reduce(next, order.earlier)
        for block in missing { first = order.earlier(first, block.number) }
        for entry in peers.values {
            if let number = entry.request?.blocks[0].number ?? entry.partial?.block.number {
                first = order.earlier(first, number)
            }
        }
        return first
    }

    /// How many of the wanted blocks have their records; nil if all have, or if it isn't known yet.
    public var progress: (done: UInt64, total: UInt64)? {
        guard let first = firstMissing, first <= wanted.last else { return nil }
        return (max(first, wanted.first) - wanted.first, wanted.count)
    }

    /// The oldest block offered by a peer that has announced `block`, or by any peer if none has; nil without peers.
    func oldestOffered(reaching block: UInt64) -> UInt64? {
        // A plain loop, because this runs whenever the pool gains a transaction.
        var oldest: UInt64?
        var oldestReaching: UInt64?
        for index in peers.values.indices {
            let range = peers.values[index].range
            oldest = min(oldest ?? .max, range.lowerBound)
            if range.upperBound - Self.rangeLag >= block {
                oldestReaching = min(oldestReaching ?? .max, range.lowerBound)
            }
        }
        return oldestReaching ?? oldest
    }

    /// Adds a peer that has sent its Status.
    ///
    /// - Parameters:
    ///   - snap: the same peer with its version of `snap`; nil if it doesn't support `snap`.
    ///   - range: the blocks whose bodies and receipts it has; nil if it hasn't announced them.
    public mutating func peerJoined(
        _ peer: Peer, snap: Peer? = nil, range: BlockRange? = nil, now: Instant
    ) {
        let usesSnap = !kind.isSupported(by: EthVersion(of: peer))
        guard let peer = usesSnap ? snap : peer, !usesSnap || kind.isSupported(bySnap: peer.version) else { return }
        peers[peer.connection] = Entry(peer: peer, usesSnap: usesSnap, range: Self.numbers(range))
        proceed(now)
    }

    /// Records a peer's new block range.
    public mutating func rangeChanged(of peer: Peer, to range: BlockRange, now: Instant) {
        peers[peer.connection]?.range = Self.numbers(range)
        proceed(now)
    }

    private static func numbers(_ range: BlockRange?) -> ClosedRange<UInt64> {
        guard let range, range.isValid else { return 0...UInt64.max }
        return range.earliest...(range.latest + min(rangeLag, .max - range.latest))
    }

    /// Removes a peer that has disconnected. Its pending request is reassigned.
    public mutating func peerLeft(_ peer: Peer, now: Instant) {
        let entry = peers.removeValue(forKey: peer.connection)
        if !requests.removeAll(of: peer).isEmpty {
            if let request = entry?.request { requeue(request, request.blocks) }
        } else if let request = entry?.request {
            orphans.append(request.blocks[0].number)
        } else if let block = entry?.partial?.block {
            missing.prepend(block)
        }
        proceed(now)
    }

    /// Sets the blocks whose records to download.
    ///
    /// - Parameter changed: the number of the first block that a reorg has replaced; nil if there was none. With
    ///   `newestFirst`, a number above all blocks, such as `.max - 1`, restarts the look-up from the top.
    public mutating func wantedChanged(to wanted: WantedBlocks, changed: UInt64? = nil, now: Instant) {
        if let changed, order == .newestFirst || changed <= self.wanted.last {
            generation += 1
            rescan(from: changed)
        }
        if wanted.first > self.wanted.first || wanted.skipped != self.wanted.skipped {
            missing.removeAll(where: wanted.excludes)
            if order == .oldestFirst { next = next.map { max($0, wanted.first) } }
        }
        self.wanted = wanted
        proceed(now)
    }

    /// Requests the records of these blocks before all others, once. They may not be canonical, and no peer may have
    /// them: call it again until they are stored. Blocks of an earlier call that weren't requested yet are forgotten.
    public mutating func fetch(_ blocks: [BlockID], now: Instant) {
        let pending = Set(peers.values.flatMap { $0.request?.blocks ?? [] })
        urgent = blocks.filter { !pending.contains($0) }
        proceed(now)
    }

    private mutating func rescan(from number: UInt64) {
        missing.removeAll { [order] in order.rank($0.number) >= order.rank(number) }
        next = next.map { order.earlier($0, number) }
        isLookUpStale = isLookingUp
    }

    /// Handles a response.
    public mutating func received(_ records: EncodedRecords, requestID: UInt64, from peer: Peer, now: Instant) {
        switch requests.answer(requestID, from: peer) {
        case .late: break
        case .unsolicited: outbox.append(.report(.unsolicitedResponse, by: peer))
        case .expected:
            guard var request = peers[peer.connection]?.request else { break }
            guard records.count > 0, records.count <= request.blocks.count else {
                if records.count > 0 { outbox.append(.report(.protocolBreach, by: peer)) }
                release(peer, until: now + Self.pause)
                requeue(request, request.blocks)
                break
            }
            request.latency = now - request.sentAt
            peers[peer.connection]?.size.responded(records.count, of: request.blocks.count, after: request.latency)
            if request.isReassigned {
                let blocks = Set(request.blocks)
                missing.removeAll(where: blocks.contains)
            }
            outbox.append(.run(RecordTask(kind: kind, work: .check(records, request, peer))))
        }
        proceed(now)
    }

    /// Handles the result of a `run` action.
    public mutating func taskCompleted(_ result: RecordTask.Result, now: Instant) {
        switch result.outcome {
        case .missing(let blocks, let next):
            isLookingUp = false
            guard !isLookUpStale else {
                isLookUpStale = false
                break
            }
            missing.append(contentsOf: blocks.filter { !wanted.excludes($0) })
            self.next = order == .oldestFirst ? max(next, wanted.first) : next
        case .checked(let checked, let request, let peer):
            if !checked.isValid {
                outbox.append(
                    .report(
                        .invalidResponse,
                        by: peer.violating("the records don't match the requested headers", in: kind.responseName)))
            }
            let isUseful = checked.isValid && checked.rest.count < request.blocks.count || checked.partial != nil
            if isUseful {
                outbox.append(.credit(.usefulResponse, to: peer, bytes: checked.byteCount, latency: request.latency))
            }
            let isConnected = peers[peer.connection] != nil
            if !isConnected, let index = orphans.firstIndex(of: request.blocks[0].number) { orphans.remove(at: index) }
            release(peer, until: isUseful ? now : now + Self.pause)
            if request.isUrgent {
                let stored = Set(request.blocks).subtracting(checked.rest)
                missing.removeAll(where: stored.contains)
            }
            // Other peers can't continue the partial receipts of a peer that has disconnected.
            let partial = isConnected ? checked.partial : nil
            peers[peer.connection]?.partial = partial
            var unsettled = request
            unsettled.isReassigned = false
            requeue(unsettled, checked.rest.filter { $0 != partial?.block })
        case .failed(let error, let isLookUp):
            if isLookUp { isLookingUp = false }
            restart(at: now + Self.pause)
            outbox.append(.failed("\(kind) can't be stored: \(error)"))
        }
        proceed(now)
    }

    /// Handles a disk error: after a pause, everything is looked up again, as after a restart.
    private mutating func restart(at moment: Instant) {
        resumesAt = moment
        generation += 1
        isLookUpStale = isLookingUp
        (missing, next, orphans) = ([], nil, [])
        // Their responses may be those that couldn't be stored.
        for (connection, entry) in peers where requests.count(of: entry.peer) == 0 {
            peers[connection]?.request = nil
            peers[connection]?.partial = nil
        }
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    public mutating func deadlineReached(now: Instant) {
        while let failed = requests.popTimedOut(now: now) {
            guard let entry = peers[failed.connection] else { continue }
            outbox.append(.report(.requestTimeout, by: entry.peer))
            peers[failed.connection]?.size.timedOut()
            peers[failed.connection]?.timeout = min(entry.timeout * 2, Self.timeout * 4)
            release(entry.peer, until: now + Self.pause)
            if let request = entry.request { requeue(request, request.blocks) }
        }
        proceed(now)
    }

    private mutating func release(_ peer: Peer, until moment: Instant) {
        peers[peer.connection]?.request = nil
        peers[peer.connection]?.pausedUntil = moment
    }

    /// Requeues these blocks of a request for other peers.
    private mutating func requeue(_ request: Request, _ blocks: [BlockID]) {
        guard !request.isReassigned, !request.isUrgent, let first = blocks.first else { return }
        guard request.generation == generation else { return rescan(from: first.number) }
        missing.prepend(contentsOf: blocks.filter { !wanted.excludes($0) })
    }

    private mutating func proceed(_ now: Instant) {
        lastUpdate = now
        if let resumesAt {
            guard resumesAt <= now else { return }
            self.resumesAt = nil
        }
        if !isLookingUp, missing.count < Self.lowWatermark, wanted.count > 0, let work = nextLookUp {
            isLookingUp = true
            outbox.append(.run(RecordTask(kind: kind, work: work)))
        }
        let hasPartial = peers.values.indices.contains { peers.values[$0].partial?.block != nil }
        guard !missing.isEmpty || !urgent.isEmpty || !requests.isEmpty || hasPartial else { return }
        let idle = peers.values.filter { $0.request == nil && $0.pausedUntil <= now }
        guard !idle.isEmpty else { return }
        replaceLatePeer(now)
        var active = orphans.count + peers.count - peers.values.count { $0.request == nil }
        let sorted = idle.sorted { ($1.size.count, $0.peer.connection) < ($0.size.count, $1.peer.connection) }
        // Incomplete blocks come first, so that no more than `maxActive` of them are in memory.
        for entry in sorted.filter({ $0.partial != nil }) + sorted.filter({ $0.partial == nil })
        where active < Self.maxActive {
            if let partial = entry.partial {
                request(Request(blocks: [partial.block], partial: partial), of: entry.peer, now)
                active += 1
            } else if let content = claim(for: entry) {
                request(content, of: entry.peer, now)
                active += 1
            }
        }
    }

    private var nextLookUp: RecordTask.Work? {
        guard order == .newestFirst else {
            return next ?? 0 <= wanted.last ? .lookUp(wanted, from: next, done: firstMissing) : nil
        }
        let top: UInt64 = min(next ?? .max, wanted.last)
        return top >= wanted.first ? .lookDown(wanted.first...top) : nil
    }

    /// If the lowest missing block is late, which may hold up the chain, requests it from another peer too. The slow
    /// peer isn't penalized.
    private mutating func replaceLatePeer(_ now: Instant) {
        let late = peers.values.filter { entry in
            entry.request.map { !$0.isReassigned && now - $0.waitingSince >= entry.reassignmentTimeout } ?? false
                && requests.count(of: entry.peer) > 0
        }
        func rank(_ entry: Entry) -> UInt64 { entry.request.map { order.rank($0.blocks[0].number) } ?? .max }
        guard let slowest = late.min(by: { (rank($0), $0.peer.connection) < (rank($1), $1.peer.connection) }),
            let request = slowest.request,
            missing.allSatisfy({ order.rank($0.number) > rank(slowest) })
        else { return }
        requeue(request, request.blocks)
        peers[slowest.peer.connection]?.request?.isReassigned = true
        peers[slowest.peer.connection]?.size.timedOut()
    }

    /// Removes the first missing blocks that a peer has, up to its request size; nil if there are none.
    private mutating func claim(for entry: Entry) -> Request? {
        // A peer may have blocks above the range that it has announced, but none below.
        if let first = urgent.first, first.number >= entry.range.lowerBound {
            defer { urgent.removeFirst(min(entry.size.count, urgent.count)) }
            return Request(blocks: Array(urgent.prefix(entry.size.count)), isUrgent: true)
        }
        guard let start = missing.firstIndex(where: { entry.range.contains($0.number) }) else { return nil }
        let blocks = Array(missing[start...].prefix(entry.size.count).prefix { entry.range.contains($0.number) })
        missing.removeSubrange(start..<start + blocks.count)
        return Request(blocks: blocks)
    }

    private mutating func request(_ content: Request, of peer: Peer, _ now: Instant) {
        let timeout = peers[peer.connection]?.timeout ?? Self.timeout
        guard let id = requests.add((), to: peer, timeout: peer.timeout(timeout), now: now) else {
            return requeue(content, content.blocks)
        }
        var request = content
        (request.generation, request.sentAt) = (generation, now)
        peers[peer.connection]?.partial = nil
        peers[peer.connection]?.request = request
        let hashes = request.blocks.map(\.hash)
        if peers[peer.connection]?.usesSnap ?? false {
            outbox.append(.ask(.request(id: id, .accessLists(hashes, bytes: UInt64(StateServer.maxBytes))), of: peer))
        } else {
            let skipping = UInt64(request.partial?.receipts.count ?? 0)
            outbox.append(.send(kind.request(id, hashes, skipping: skipping), to: peer))
        }
    }
}
