public import DevP2P
public import EthWire
import Primitives
public import SansIO
public import Storage

/// Downloads the state of a recent block, the *pivot*, over `snap`, and writes it to the state tables.
///
///     account ranges with proofs -> their storage and bytecode, and the trie nodes above them
///         one pivot:      the state is complete
///         several pivots: -> build the tries -> heal -> the newest pivot's root
///
/// Each response is verified against the requested root, and stored in one batch with the remaining work, so the
/// download resumes after a restart. Only unsaved data is fetched again: responses that weren't checked yet, writes
/// lost in a power failure, and the changes that healing collects in memory.
///
/// Peers serve only about the last 128 states, so a long download moves its pivot. Some downloaded ranges are then
/// stale, and need healing at the end: with access lists, or by fetching only the trie nodes that differ
/// (`TrieNodePosition`).
///
/// Sans-IO, like `RecordDownloader`: it appends actions and never reads the store.
public struct StateDownloader: Sendable {
    /// An action for the owner to perform, in order.
    public indirect enum Action: Sendable {
        case send(SnapMessage, to: Peer)
        /// Run a task on a worker thread, then call `taskCompleted`.
        case run(StateTask)
        case report(Offence, by: Peer)
        /// A peer has sent a part of the state, with this latency.
        case credit(Merit, to: Peer, bytes: Int, latency: Duration)
        /// Fetch the access lists of these blocks, some of which may no longer be canonical.
        case fetchLists([BlockID])
        /// The state after this block is completely stored.
        case finished(BlockID)
        /// The download has started over, with the reason.
        case restarted(String)
        case failed(String)
    }

    enum Phase: Sendable {
        /// No download is running.
        case idle
        case opening
        case fetching
        /// The tries are being computed. Nothing is fetched.
        case building(StateScan)
        /// The tries are built, and are being healed. `hasBegun` is true once requests for the differences have
        /// started.
        case comparing(hasBegun: Bool)
        /// The differences are being written, or the complete state is replacing the old one.
        case changing
        /// A disk error occurred. The download resumes from the stored progress after a pause.
        case failed(until: Instant)
    }

    /// Account requests pause while this many storage ranges are queued.
    private static let maxWaitingSlots = 8_192
    /// The number of recent pivots that are kept in `pivots`.
    private static let maxPivots = 8
    /// Requests pause while this many responses are being checked, because peers may be faster than this node.
    private static let maxChecking = 2
    private static let timeout = Duration.seconds(15)
    private static let diskPause = Duration.seconds(10)

    private(set) var phase = Phase.idle
    /// The recent pivots, the newest last. The download is complete once the stored state has the root of one of them.
    private var pivots: [StatePivot] = []
    private(set) var peers: [ConnectionID: StatePeer] = [:]
    private var parts = StateParts()
    var requests = RequestTable<StateRequest>(maxPerPeer: 2, maxCount: 64)
    private var late = LateRequests()
    /// The number of responses that are being checked, plus one during a bulk load.
    private var checking = 0
    private var bulkLoads = BulkLoadSchedule()
    private var progress: StateProgress?
    /// The block after which healing may need access lists (`StateProgress.since`); nil if there is none yet. The owner
    /// must not prune the history from this block on.
    public private(set) var since: BlockID?
    private var changes = StateChanges()
    private var missingSlots = SlotEstimate()
    private var healing = HealingStrategy()
    /// Counts useful responses and finished steps, so that a stall can be detected.
    private var steps: UInt64 = 0
    /// Whether `begin` was asked to fetch only the differences from the existing state.
    private var keepsState = false
    /// The fraction of the account hash space that is downloaded.
    private var accountCoverage = 1.0
    /// The time of the last input. Deadlines up to it have been handled.
    private var lastUpdate = Instant(nanoseconds: .min)
    private var outbox = Outbox<Action>()

    /// Creates an idle downloader. Call `begin` and `follow` to start it.
    public init() {}

    /// Removes and returns the actions since the last call, in order.
    public mutating func takeActions() -> [Action] { outbox.drain() }

    /// The block whose state is wanted; nil if none is.
    public var pivot: StatePivot? { pivots.last }

    /// Whether any `snap` peer is connected.
    package var hasPeers: Bool { !peers.isEmpty }

    /// Whether a state is being fetched.
    public var isActive: Bool { if case .idle = phase { false } else { true } }

    /// The download as the planner sees it; nil if there is none.
    package var planned: SyncFacts.State? {
        switch phase {
        case .idle: nil
        case .opening, .building, .changing, .failed: .downloading(progress: steps, waitsFor: .localWork)
        case .fetching: .downloading(progress: steps)
        case .comparing:
            .downloading(progress: steps, waitsFor: healing.stuckSince == nil ? .stateNotServed : .noRepairMethod)
        }
    }

    /// The progress of each kind of data. Totals are extrapolated from the downloaded fraction of the hash space,
    /// because hashes are uniformly distributed.
    public var phases: [SyncPhase.Kind: (done: UInt64, total: UInt64)] {
        guard let progress else { return [:] }
        func estimate(_ done: UInt64, waiting: Int = 0) -> (done: UInt64, total: UInt64) {
            (done, max(UInt64(Double(done) / max(accountCoverage, 0.001)), done + UInt64(waiting)))
        }
        switch phase {
        case .idle, .opening, .failed: return [:]
        case .fetching:
            return [
                .accounts: estimate(progress.accounts),
                .slots: estimate(progress.slots, waiting: parts.slotCount + Int(missingSlots.total)),
                .codes: estimate(progress.codes, waiting: parts.codes.count),
            ]
        case .building(let scan):
            let done: UInt64 = UInt64(scan.counts.entries)
            return [.tries: (done, max(progress.accounts + progress.slots, done))]
        case .comparing, .changing: return [.nodes: (progress.nodes, progress.nodes + UInt64(parts.nodes.count))]
        }
    }

    /// The kinds of `phases`.
    public static let kinds: [SyncPhase.Kind] = [.accounts, .slots, .codes, .tries, .nodes]

    /// When to call `deadlineReached` next; nil for never.
    public var deadline: Instant? {
        guard isActive else { return nil }
        var first: Instant? = .earliest(requests.deadline, healing.deadline(after: lastUpdate))
        if case .failed(let moment) = phase { return isDrained ? moment : requests.deadline }
        if let review = late.deadline { first = min(first ?? review, review) }
        return peers.values.reduce(first) { earliest, peer in
            guard peer.pausedUntil > lastUpdate else { return earliest }
            return min(earliest ?? peer.pausedUntil, peer.pausedUntil)
        }
    }

    /// Starts a download, or resumes one that a restart interrupted. Then call `follow` to set the pivot.
    ///
    /// - Parameter keepsState: whether the local state is recent enough to fetch only the differences. Otherwise a
    ///   whole new state is downloaded. The old one then stays readable until the new one is complete, unless it is far
    ///   behind the head (`SyncPlan.isFar`), in which case it is deleted first.
    public mutating func begin(keepsState: Bool = false, now: Instant) {
        guard case .idle = phase else { return }
        self.keepsState = keepsState
        phase = .opening
        outbox.append(.run(StateTask(work: .open(keepsState: keepsState, isNew: false))))
        proceed(now)
    }

    /// Moves the pivot. Data from earlier pivots is kept.
    public mutating func follow(_ pivot: StatePivot, now: Instant) {
        guard pivot != self.pivot else { return }
        pivots = pivots.suffix(Self.maxPivots - 1) + [pivot]
        for (connection, peer) in peers where peer.slowStreak == 0 {
            peers[connection]?.pausedUntil = Instant(nanoseconds: .min)
        }
        healing.pivotMoved(now: now)
        // The differences found so far are written before the new pivot's tries are compared.
        parts.compareTries(of: nil)
        proceed(now)
    }

    /// Adds a peer that supports `snap`.
    public mutating func peerJoined(_ peer: Peer, now: Instant) {
        peers[peer.connection] = StatePeer(peer: peer)
        proceed(now)
    }

    /// Removes a peer that has disconnected. Its pending requests are reassigned.
    public mutating func peerLeft(_ peer: Peer, now: Instant) {
        peers[peer.connection] = nil
        for failed in requests.removeAll(of: peer) where !late.end(failed.id) { parts.requeue(failed.pending) }
        proceed(now)
    }

    /// Handles a response.
    ///
    /// - Parameter items: the RLP items after the request id.
    public mutating func received(
        _ id: SnapMessageID, requestID: UInt64, _ items: [UInt8], from peer: Peer, now: Instant
    ) {
        switch requests.answer(requestID, from: peer) {
        case .late: break
        case .unsolicited: outbox.append(.report(.unsolicitedResponse, by: peer))
        // The request's work was reassigned.
        case .expected where late.end(requestID): break
        case .expected(let request) where items.count > StateRequest.maxResponseBytes:
            outbox.append(.report(.uselessResponse, by: peer))
            peers[peer.connection]?.backOff(now: now)
            parts.requeue(request)
        case .expected(let request):
            guard request.message.map({ $0.id.rawValue + 1 == id.rawValue }) ?? false else {
                outbox.append(.report(.protocolBreach, by: peer))
                parts.requeue(request)
                break
            }
            peers[peer.connection]?.responded(to: request, bytes: items.count, now: now)
            checking += 1
            let since = self.since ?? request.pivot.block
            self.since = since
            outbox.append(.run(StateTask(work: .check(items: items, request, peer, since: since), progress: progress)))
        }
        proceed(now)
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    public mutating func deadlineReached(now: Instant) {
        while let failed = requests.popTimedOut(now: now) {
            if !late.end(failed.id) { parts.requeue(failed.pending) }
            guard let peer = peers[failed.connection]?.peer else { continue }
            outbox.append(.report(.requestTimeout, by: peer))
            peers[failed.connection]?.timedOut(now: now)
        }
        proceed(now)
    }

    /// Reassigns a request's work if other peers are much faster.
    private mutating func review(_ id: UInt64, _ now: Instant) {
        guard let (request, connection) = requests[id] else { return }
        guard let usual = usualLatency(besides: connection, now),
            LateRequests.isLate(after: now - request.sentAt, usual: usual)
        else { return late.review(id, now: now) }
        late.replace(id)
        parts.requeue(request)
        peers[connection]?.backOff(now: now)
    }

    /// Returns the latency of the fastest other peer; nil if no other peer is serving well.
    private func usualLatency(besides connection: ConnectionID, _ now: Instant) -> Duration? {
        peers.values.filter { $0.peer.connection != connection && $0.slowStreak == 0 && $0.pausedUntil <= now }
            .compactMap(\.latency).min()
    }

    /// Handles the result of a `run` action.
    public mutating func taskCompleted(_ result: StateTask.Result, now: Instant) {
        switch result.outcome {
        case .opened(let missing, let progress, let isBuilt):
            // Each pivot move writes the differences found so far, and reopens the download. That isn't progress.
            if progress != self.progress { steps += 1 }
            self.progress = progress
            since = progress.since
            (accountCoverage, parts, changes, missingSlots) = (1, StateParts(), StateChanges(), SlotEstimate())
            add(missing)
            healing.progressed()
            phase = isBuilt ? .comparing(hasBegun: false) : .fetching
        case .checked(let check, let request, let peer):
            checking -= 1
            if case .failed = phase { break }
            checked(check, request, by: peer, now: now)
        case .loaded: checking -= 1
        case .scanned(let scan):
            steps += 1
            build(scan)
        case .adoptable:
            steps += 1
            phase = .changing
            outbox.append(.run(StateTask(work: .adopt)))
        case .completed(let pivot): completed(pivot)
        case .listsMissing(let blocks):
            phase = .comparing(hasBegun: false)
            if healing.listsMissing(blocks, hasPeers: hasPeers, now: now) { outbox.append(.fetchLists(blocks)) }
        case .listsUnusable(let why):
            phase = .comparing(hasBegun: false)
            healing.listsFailed(why, pivot: pivot)
        case .outdated(let accounts, let since):
            // All further data is from the newest pivot, or from later ones.
            pivots = Array(pivots.suffix(1))
            self.since = since
            progress?.since = since
            parts.add(stale: accounts)
            phase = .comparing(hasBegun: true)
        case .failed(let error, let isConcurrent):
            if isConcurrent { checking -= 1 }
            // The work in memory may no longer match the store.
            (phase, parts, changes) = (.failed(until: now + Self.diskPause), StateParts(), StateChanges())
            outbox.append(.failed("the downloaded state can't be stored: \(error)"))
        }
        proceed(now)
    }

    private mutating func checked(_ check: StateCheck, _ request: StateRequest, by peer: Peer, now: Instant) {
        switch check.verdict {
        case .valid where check.isUndersized:
            if usualLatency(besides: peer.connection, now) != nil { peers[peer.connection]?.backOff(now: now) }
        case .valid:
            let latency = now - request.sentAt
            peers[peer.connection]?.served(after: latency)
            outbox.append(.credit(.usefulResponse, to: peer, bytes: check.items.count, latency: latency))
        // The peer doesn't have this state yet, or has pruned it. That says nothing about a newer pivot.
        case .absent where request.pivot == pivot: peers[peer.connection]?.respondedEmpty(now: now)
        case .absent: break
        case .invalid:
            let message = request.message.map { "response to \($0.id)" }
            outbox.append(
                .report(
                    .invalidResponse,
                    by: peer.violating("the data doesn't match the state root", in: message, of: "snap")))
            peers[peer.connection]?.pause(now: now)
        }
        if check.verdict == .valid, healing.received(nodes: check.counts.nodes, changes: check.changes.count) {
            steps += 1
        }
        if let progress { self.progress = progress + check.counts }
        // Peers may have served nothing for the first pivot.
        if checking == 0 { since = progress?.since }
        if case .accounts(let range) = request.content { accountCoverage += range.share }
        add(check.missing)
        parts.add(stale: check.stale)
        changes.add(check.changes)
        missingSlots.merge(check.estimate)
        if bulkLoads.stage(bytes: check.stagedBytes) {
            checking += 1
            outbox.append(.run(StateTask(work: .load)))
        }
        parts.add(check.nodes, of: request.pivot)
    }

    /// Ends the download, because the pivot's state is complete.
    private mutating func completed(_ pivot: StatePivot) {
        (phase, pivots, parts, changes) = (.idle, [], StateParts(), StateChanges())
        (progress, since, healing) = (nil, nil, HealingStrategy())
        outbox.append(.finished(pivot.block))
    }

    private mutating func add(_ missing: [MissingPart]) {
        parts.add(missing)
        for case .accounts(let range) in missing { accountCoverage -= range.share }
    }

    // MARK: Requests

    private mutating func proceed(_ now: Instant) {
        lastUpdate = now
        while let id = late.popDue(now: now) { review(id, now) }
        if case .failed(let moment) = phase, moment <= now, isDrained {
            phase = .opening
            outbox.append(.run(StateTask(work: .open(keepsState: keepsState, isNew: false))))
        }
        guard let pivot else { return }
        if case .comparing(hasBegun: false) = phase, isDrained, parts.isEmpty { beginHealing(pivot, now) }
        request(pivot, now)
        guard isDrained, let progress else { return }
        switch phase {
        case .fetching where parts.isEmpty && parts.lacksTries: build(StateScan())
        case .fetching where parts.isEmpty:
            phase = .building(StateScan())
            outbox.append(.run(StateTask(work: .useProofTries(progress, pivots))))
        case .comparing(hasBegun: true) where parts.isEmpty || isFull:
            phase = .changing
            healing.passEnded(changes: changes.count)
            parts.compareTries(of: nil)
            outbox.append(.run(StateTask(work: .change(changes, progress, pivots))))
        case .idle, .opening, .fetching, .building, .comparing, .changing, .failed: break
        }
    }

    /// Starts healing a state that was downloaded from several pivots.
    private mutating func beginHealing(_ pivot: StatePivot, _ now: Instant) {
        guard let progress else { return }
        switch healing.next(for: pivot, peers.values, now: now) {
        case .wait: break
        case .applyLists:
            phase = .changing
            outbox.append(.run(StateTask(work: .applyLists(progress, pivots))))
        case .compareTries:
            phase = .comparing(hasBegun: true)
            parts.compareTries(of: pivot)
        case .restart(let why):
            phase = .opening
            outbox.append(.restarted(why))
            outbox.append(.run(StateTask(work: .open(keepsState: false, isNew: true))))
        }
    }

    /// Whether no request is in flight, apart from reassigned ones, and no response is being checked.
    private var isDrained: Bool { requests.count == late.replacedCount && checking == 0 }

    private mutating func build(_ scan: StateScan) {
        guard let progress else { return }
        phase = .building(scan)
        outbox.append(.run(StateTask(work: .build(scan, progress, pivots))))
    }

    /// Whether the changes must be written before healing continues. Pending bytecode comes first, because the changed
    /// accounts refer to it.
    private var isFull: Bool { hasTooManyChanges && parts.codes.isEmpty }

    private var hasTooManyChanges: Bool {
        changes.count > (parts.isComparingTries ? StateChanges.maxCompared : StateChanges.maxRefetched)
    }

    private mutating func request(_ pivot: StatePivot, _ now: Instant) {
        let isHealing: Bool
        switch phase {
        case .fetching: isHealing = false
        case .comparing: isHealing = true
        case .idle, .opening, .building, .changing, .failed: return
        }
        guard checking < Self.maxChecking else { return }
        let idle = peers.values.filter { $0.pausedUntil <= now }
            .sorted { ($1.size.count, $0.peer.connection) < ($0.size.count, $1.peer.connection) }
        // Each peer gets one request before any gets a second.
        for round in 0..<requests.maxPerPeer {
            for entry in idle where requests.count(of: entry.peer) <= round {
                guard let content = next(for: entry) else { continue }
                let request = StateRequest(
                    content: content, pivot: pivot, isHealing: isHealing, bytes: entry.bytes, sentAt: now)
                guard let message = request.message,
                    let id = requests.add(request, to: entry.peer, timeout: entry.peer.timeout(Self.timeout), now: now)
                else {
                    parts.requeue(request)
                    continue
                }
                late.review(id, now: now)
                outbox.append(.send(.request(id: id, message), to: entry.peer))
            }
        }
    }

    /// Returns the next request for a peer. Work that blocks other work comes first.
    private mutating func next(for peer: StatePeer) -> StateRequest.Content? {
        if case .fetching = phase, let pivot { parts.refreshLargeStorage(to: pivot.root) }
        if let (account, slots) = parts.takeStale() { return .account(account, slots) }
        if let codes = parts.takeCodes() { return .codes(codes) }
        if peer.hasNodes, !hasTooManyChanges, let nodes = parts.takeNodes() { return .nodes(nodes) }
        if let slots = parts.takeSlots(bytes: peer.bytes) { return .slots(slots) }
        guard parts.slotCount < Self.maxWaitingSlots else { return nil }
        return parts.takeAccounts().map { .accounts($0) }
    }
}
