public import DevP2P
public import EthWire
import Primitives
public import SansIO
public import Storage

/// Fetches the state after a block from peers by `snap`, and writes it into the tables.
///
///     accounts in ranges, with proofs -> their slots and codes, with the nodes above them
///         one pivot:      that is its state
///         several pivots: -> tries computed here -> what has changed meanwhile -> the root of the newest
///
/// Each response is checked against the root that was asked for, and stored at once with what is still missing. So nothing is
/// fetched twice after a restart. Peers have a state for some 128 blocks only; then a newer one is asked for, and the parts that are
/// here are old in places. When all is here, the tries show where: only nodes that differ are fetched (`TrieNodePosition`).
///
/// Sans-IO, like `RecordDownloader`: it appends actions and never reads the store.
public struct StateDownloader: Sendable {
    /// What to do, in order.
    public indirect enum Action: Sendable {
        case send(SnapMessage, to: Peer)
        /// Run a task on a worker thread, then call `taskCompleted`.
        case run(StateTask)
        case report(Offence, by: Peer)
        /// A peer has sent a part of the state, with this latency.
        case credit(Merit, to: Peer, bytes: Int, latency: Duration)
        /// Fetch the access lists of these blocks, some of which may have left the chain.
        case fetchLists([BlockID])
        /// The state after this block is in the tables.
        case finished(BlockID)
        /// All is fetched anew, with the reason.
        case restarted(String)
        case failed(String)
    }

    enum Phase: Sendable {
        /// Nothing is wanted, or the state is here.
        case idle
        case opening
        case fetching
        /// The tries are being computed. Nothing is fetched.
        case building(StateScan)
        /// The tries are here, and are compared with those of the pivot, from the root on once it has begun.
        case comparing(hasBegun: Bool)
        /// What differs is being written, or the complete state is replacing the old one.
        case changing
        /// The disk has failed. It goes on from what is stored after a while.
        case failed(until: Instant)
    }

    /// With more storages waiting than this, no more accounts are asked for.
    private static let maxWaitingSlots = 8_192
    /// With more changes in memory than this, they are written before more are searched.
    static let maxChanges = 262_144
    private static let maxPivots = 8
    /// With more responses being checked than this, no more are asked for: peers may be faster than this node.
    private static let maxChecking = 2
    /// With more bytes of accounts and slots waiting, they are put into their tables. It is a quarter of what is there already, within
    /// these bounds: the number of files grows slowly.
    private static let maxStaged = 32 << 20...256 << 20
    private static let timeout = Duration.seconds(15)
    private static let diskPause = Duration.seconds(10)

    private(set) var phase = Phase.idle
    /// The blocks whose state was asked for, the newest last. What was fetched from one of them alone is its state.
    private var pivots: [StatePivot] = []
    private(set) var peers: [ConnectionID: StatePeer] = [:]
    private var parts = StateParts()
    var requests = RequestTable<StateRequest>(maxPerPeer: 2, maxCount: 64)
    private var late = LateRequests()
    /// The number of responses that are being checked, one more while accounts and slots are put into their tables.
    private var checking = 0
    /// The bytes of accounts and slots that were put into their tables, and that have come since.
    private var bytes = (loaded: 0, staged: 0)
    private var progress: StateProgress?
    /// The block from whose state the first response was taken; nil if none was. The access lists of later blocks may be needed.
    public private(set) var since: BlockID?
    private var changes = StateChanges()
    private var missingSlots: SlotEstimate = SlotEstimate()
    private var repair: RepairChoice = RepairChoice()
    /// Counts useful responses and finished steps, so that a stall can be detected.
    private var steps: UInt64 = 0
    /// Whether `begin` has kept the state that was there.
    private var keepsState = false
    /// The share of all hashes whose accounts are here.
    private var share = 1.0
    /// When something happened last. Whatever could be done then was done.
    private var lastCall = Instant(nanoseconds: .min)
    private var outbox = Outbox<Action>()

    /// A downloader that waits for `follow`.
    public init() {}

    /// Removes and returns the actions since the last call, in order.
    public mutating func takeActions() -> [Action] { outbox.drain() }

    /// The block whose state is wanted; nil if none is.
    public var pivot: StatePivot? { pivots.last }

    /// Whether there are peers that may send a state.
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
            .downloading(progress: steps, waitsFor: repair.stuckSince == nil ? .stateNotServed : .noRepairMethod)
        }
    }

    /// How far each kind of data is. Totals follow from the share of all hashes that is done, since hashes are spread evenly.
    public var phases: [SyncPhase.Kind: (done: UInt64, total: UInt64)] {
        guard let progress else { return [:] }
        func estimate(_ done: UInt64, waiting: Int = 0) -> (done: UInt64, total: UInt64) {
            (done, max(UInt64(Double(done) / max(share, 0.001)), done + UInt64(waiting)))
        }
        switch phase {
        case .idle, .opening, .failed: return [:]
        case .fetching:
            return [
                .accounts: estimate(progress.accounts),
                .slots: estimate(progress.slots, waiting: parts.slots.count + Int(missingSlots.total)),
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
        var first: Instant? = .earliest(requests.deadline, repair.deadline(after: lastCall))
        if case .failed(let moment) = phase { return isSettled ? moment : requests.deadline }
        if let review = late.deadline { first = min(first ?? review, review) }
        return peers.values.reduce(first) { earliest, peer in
            guard peer.pausedUntil > lastCall else { return earliest }
            return min(earliest ?? peer.pausedUntil, peer.pausedUntil)
        }
    }

    /// Begins to fetch a state, or goes on with one that was begun before a restart. Then `follow` says which one.
    ///
    /// - Parameter keepsState: whether the state that is here is near enough to fetch only what differs. Otherwise it is
    ///   replaced once the new one is complete.
    public mutating func begin(keepsState: Bool = false, now: Instant) {
        guard case .idle = phase else { return }
        self.keepsState = keepsState
        phase = .opening
        outbox.append(.run(StateTask(work: .open(keepsState: keepsState, isNew: false))))
        proceed(now)
    }

    /// Fetches the state after this block from now on. What is here of an earlier one is kept.
    public mutating func follow(_ pivot: StatePivot, now: Instant) {
        guard pivot != self.pivot else { return }
        pivots = pivots.suffix(Self.maxPivots - 1) + [pivot]
        for (connection, peer) in peers where peer.setbacks == 0 {
            peers[connection]?.pausedUntil = Instant(nanoseconds: .min)
        }
        repair.pivotMoved(now: now)
        // What is known to differ is written before the tries of the new pivot are compared.
        parts.compareTries(of: nil)
        proceed(now)
    }

    /// Adds a peer that speaks `snap`.
    public mutating func peerJoined(_ peer: Peer, now: Instant) {
        peers[peer.connection] = StatePeer(peer: peer)
        proceed(now)
    }

    /// Removes a peer that has disconnected. Others are asked for what it owes.
    public mutating func peerLeft(_ peer: Peer, now: Instant) {
        peers[peer.connection] = nil
        for failed in requests.removeAll(of: peer) where !late.end(failed.id) { parts.giveBack(failed.pending) }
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
        // Others were asked for it.
        case .expected where late.end(requestID): break
        case .expected(let request) where items.count > StateRequest.maxResponseBytes:
            outbox.append(.report(.uselessResponse, by: peer))
            peers[peer.connection]?.fallBehind(now: now)
            parts.giveBack(request)
        case .expected(let request):
            guard request.message.map({ $0.id.rawValue + 1 == id.rawValue }) ?? false else {
                outbox.append(.report(.protocolBreach, by: peer))
                parts.giveBack(request)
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
            if !late.end(failed.id) { parts.giveBack(failed.pending) }
            guard let peer = peers[failed.connection]?.peer else { continue }
            outbox.append(.report(.requestTimeout, by: peer))
            peers[failed.connection]?.timedOut(now: now)
        }
        proceed(now)
    }

    /// Gives what a request was for to others if they are much faster.
    private mutating func review(_ id: UInt64, _ now: Instant) {
        guard let (request, connection) = requests[id] else { return }
        guard let usual = usualLatency(besides: connection, now),
            LateRequests.isLate(after: now - request.sentAt, usual: usual)
        else { return late.review(id, now: now) }
        late.replace(id)
        parts.giveBack(request)
        peers[connection]?.fallBehind(now: now)
    }

    /// The time that the fastest of the other peers needs; nil if none of them has shown that it has more to give.
    private func usualLatency(besides connection: ConnectionID, _ now: Instant) -> Duration? {
        peers.values.filter { $0.peer.connection != connection && $0.setbacks == 0 && $0.pausedUntil <= now }
            .compactMap(\.latency).min()
    }

    /// Handles the result of a `run` action.
    public mutating func taskCompleted(_ result: StateTask.Result, now: Instant) {
        switch result.outcome {
        case .opened(let missing, let progress, let isBuilt):
            self.progress = progress
            since = progress.since
            steps += 1
            (share, parts, changes, missingSlots) = (1, StateParts(), StateChanges(), SlotEstimate())
            add(missing)
            repair.progressed()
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
        case .settled(let pivot): settled(pivot)
        case .listsMissing(let blocks):
            phase = .comparing(hasBegun: false)
            if repair.listsMissing(blocks, hasPeers: hasPeers, now: now) { outbox.append(.fetchLists(blocks)) }
        case .listsUseless(let why):
            phase = .comparing(hasBegun: false)
            repair.listsFailed(why, pivot: pivot)
        case .outdated(let accounts, let since):
            // What comes from now on is of the newest pivot, or of later ones.
            pivots = Array(pivots.suffix(1))
            self.since = since
            progress?.since = since
            parts.stale = accounts
            phase = .comparing(hasBegun: true)
        case .failed(let error, let isBeside):
            if isBeside { checking -= 1 }
            // What is in memory may not be stored.
            (phase, parts, changes) = (.failed(until: now + Self.diskPause), StateParts(), StateChanges())
            outbox.append(.failed("the downloaded state can't be stored: \(error)"))
        }
        proceed(now)
    }

    private mutating func checked(_ check: StateCheck, _ request: StateRequest, by peer: Peer, now: Instant) {
        switch check.verdict {
        case .valid where check.isScant:
            if usualLatency(besides: peer.connection, now) != nil { peers[peer.connection]?.fallBehind(now: now) }
        case .valid:
            let latency = now - request.sentAt
            peers[peer.connection]?.served(after: latency)
            outbox.append(.credit(.usefulResponse, to: peer, bytes: check.items.count, latency: latency))
        // It may not have this state yet, or not any more. That says nothing of a newer one.
        case .absent where request.pivot == pivot: peers[peer.connection]?.lacked(now: now)
        case .absent: break
        case .invalid:
            let message = request.message.map { "response to \($0.id)" }
            outbox.append(
                .report(
                    .invalidResponse,
                    by: peer.violating("the data doesn't match the state root", in: message, of: "snap")))
            peers[peer.connection]?.pause(now: now)
        }
        if check.verdict == .valid { steps += 1 }
        if let progress { self.progress = progress + check.counts }
        // Peers may have had nothing of the first pivot.
        if checking == 0 { since = progress?.since }
        if case .accounts(let range) = request.content { share += range.share }
        add(check.missing)
        for (account, slots) in check.stale { parts.stale[account, default: []] += slots }
        changes.add(check.changes)
        missingSlots.merge(check.estimate)
        bytes.staged += check.stagedBytes
        if bytes.staged > min(Self.maxStaged.upperBound, max(Self.maxStaged.lowerBound, bytes.loaded / 4)) {
            bytes = (bytes.loaded + bytes.staged, 0)
            checking += 1
            outbox.append(.run(StateTask(work: .load)))
        }
        parts.add(check.nodes, of: request.pivot)
    }

    /// The state after a block is here.
    private mutating func settled(_ pivot: StatePivot) {
        (phase, pivots, parts, changes) = (.idle, [], StateParts(), StateChanges())
        (progress, since, repair) = (nil, nil, RepairChoice())
        outbox.append(.finished(pivot.block))
    }

    private mutating func add(_ missing: [MissingPart]) {
        parts.add(missing)
        for case .accounts(let range) in missing { share -= range.share }
    }

    // MARK: Requests

    private mutating func proceed(_ now: Instant) {
        lastCall = now
        while let id = late.popDue(now: now) { review(id, now) }
        if case .failed(let moment) = phase, moment <= now, isSettled {
            phase = .opening
            outbox.append(.run(StateTask(work: .open(keepsState: keepsState, isNew: false))))
        }
        guard let pivot else { return }
        if case .comparing(hasBegun: false) = phase, isSettled, parts.isEmpty { beginRepair(pivot, now) }
        request(pivot, now)
        guard isSettled, let progress else { return }
        switch phase {
        case .fetching where parts.isEmpty && parts.lacksTries: build(StateScan())
        case .fetching where parts.isEmpty:
            phase = .building(StateScan())
            outbox.append(.run(StateTask(work: .takeTries(progress, pivots))))
        case .comparing(hasBegun: true) where parts.isEmpty || isFull:
            phase = .changing
            parts.compareTries(of: nil)
            outbox.append(.run(StateTask(work: .change(changes, progress, pivots))))
        case .idle, .opening, .fetching, .building, .comparing, .changing, .failed: break
        }
    }

    /// Begins to bring what was fetched from several states to the pivot's.
    private mutating func beginRepair(_ pivot: StatePivot, _ now: Instant) {
        guard let progress else { return }
        switch repair.next(for: pivot, peers.values, now: now) {
        case .wait: break
        case .followLists:
            phase = .changing
            outbox.append(.run(StateTask(work: .followLists(progress, pivots))))
        case .compareTries:
            phase = .comparing(hasBegun: true)
            parts.compareTries(of: pivot)
        case .restart(let why):
            phase = .opening
            outbox.append(.restarted(why))
            outbox.append(.run(StateTask(work: .open(keepsState: false, isNew: true))))
        }
    }

    /// Whether no response is awaited or being checked.
    private var isSettled: Bool { requests.count == late.replacedCount && checking == 0 }

    private mutating func build(_ scan: StateScan) {
        guard let progress else { return }
        phase = .building(scan)
        outbox.append(.run(StateTask(work: .build(scan, progress, pivots))))
    }

    /// Whether the changes must be written before more are searched. Codes come first: the accounts that have them are among the
    /// changes.
    private var isFull: Bool { changes.count > Self.maxChanges && parts.codes.isEmpty }

    private mutating func request(_ pivot: StatePivot, _ now: Instant) {
        let isRepair: Bool
        switch phase {
        case .fetching: isRepair = false
        case .comparing: isRepair = true
        case .idle, .opening, .building, .changing, .failed: return
        }
        guard checking < Self.maxChecking else { return }
        let idle = peers.values.filter { $0.pausedUntil <= now }
            .sorted { ($1.size.count, $0.peer.connection) < ($0.size.count, $1.peer.connection) }
        // One request to each, then a second one.
        for round in 0..<requests.maxPerPeer {
            for entry in idle where requests.count(of: entry.peer) <= round {
                guard let content = next(for: entry) else { continue }
                let request = StateRequest(
                    content: content, pivot: pivot, isRepair: isRepair, bytes: entry.bytes, sentAt: now)
                guard let message = request.message,
                    let id = requests.add(request, to: entry.peer, timeout: entry.peer.timeout(Self.timeout), now: now)
                else {
                    parts.giveBack(request)
                    continue
                }
                late.review(id, now: now)
                outbox.append(.send(.request(id: id, message), to: entry.peer))
            }
        }
    }

    /// What to ask a peer for next. What others wait for comes first.
    private mutating func next(for peer: StatePeer) -> StateRequest.Content? {
        if case .fetching = phase, let pivot { parts.refreshLargeStorage(to: pivot.root) }
        if let (account, slots) = parts.takeStale() { return .account(account, slots) }
        if let codes = parts.takeCodes() { return .codes(codes) }
        if peer.hasNodes, changes.count <= Self.maxChanges, let nodes = parts.takeNodes() { return .nodes(nodes) }
        if let slots = parts.takeSlots(bytes: peer.bytes) { return .slots(slots) }
        guard parts.slots.count < Self.maxWaitingSlots else { return nil }
        return parts.takeAccounts().map { .accounts($0) }
    }
}
