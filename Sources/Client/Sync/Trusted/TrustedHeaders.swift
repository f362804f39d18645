package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// Downloads the headers that lead to a trusted block: from that block backwards, until they meet the local chain.
///
///     idle -- trust --> locating -- the block isn't stored --> wanted -- its header arrives --> linking
///     locating, linking -- the headers meet the local chain --> linking, with a new trusted head
///     wanted, linking -- no valid chain leads to the block --> idle
///
/// A header is verified by its hash, so any peer can serve it. The next headers to store are requested by hash. Those
/// below are requested by number from several peers in parallel (`HeaderWindow`), and linked once the ones above them
/// have arrived. Each is therefore fetched once, unless a peer lies. Headers are stored as they are linked, so the download resumes after a restart.
///
/// `trust` may be called often, for example with each new head of the beacon chain, even while older headers are still
/// missing. The headers of the previous trusted block are kept, and the new ones are linked to them.
///
/// Without a trusted block, it can follow the majority of its peers (`followsPeers`): it asks several peers for their
/// latest headers, and trusts the highest block that more than half of them have. **This is not safe against an
/// attacker who controls most of the peers.**
///
/// Sans-IO, like `BlockDownloader`: it appends actions and never reads the store.
package struct TrustedHeaders: Sendable {
    /// An action for the owner to perform, in order.
    package enum Action: Sendable {
        case send(EthMessage, to: Peer)
        /// Run a task on a worker thread, then call `taskCompleted`.
        case run(TrustedHeadersTask)
        case report(Offence, by: Peer)
        /// A peer has sent headers, with this latency.
        case credit(Merit, to: Peer, bytes: Int, latency: Duration)
        /// All headers that lead to this trusted block are stored. Those from `changed` on are new.
        case found(BlockID, changed: UInt64)
        /// A search has failed, with the reason.
        case failed(String)
    }

    enum Goal: Hashable, Sendable {
        case idle
        /// A task looks for the trusted block in the store, and among the headers that came with it.
        case locating(Hash32, [Header])
        /// The header of the trusted block is requested.
        case wanted(Hash32)
        /// The headers below the trusted block are requested, if any are missing.
        case linking
    }

    /// The status of the task that updates `chain`.
    enum TaskState: Hashable, Sendable {
        case none
        case running
        /// A disk error occurred, and the task is retried later.
        case paused(until: Instant)
    }

    private static let diskPause = Duration.seconds(10)
    /// The maximum number of headers to request where they may be known already.
    static let maxSpeculativeHeaders: UInt64 = 1_024
    /// How long the download of a block chosen by the poll may go without a header before it is abandoned.
    static let patience = Duration.seconds(300)
    /// After this time without a header, the block is reported as unknown to peers (`unknownBlock`).
    static let searchTime = Duration.seconds(10)
    /// Limits `parked`: new trusted blocks may arrive faster than the headers between them. Only the first window is large.
    private static let maxParked = 4

    /// The chain as stored, once the running task is done.
    package private(set) var chain: TrustedChain
    /// Whether the latest block that a majority of peers has is trusted.
    package private(set) var followsPeers: Bool
    var goal = Goal.idle
    /// The number of the local head.
    var localHead: UInt64
    /// The peers that have sent headers of another branch, or large ones. They get only requests by hash, whose responses can be verified at once.
    var hashOnly: Set<ConnectionID> = []
    /// Whether an `eth` peer was connected at the last input.
    var hasPeers: Bool = false
    var lastWindowID: UInt64 = 0
    var window = HeaderWindow()
    /// The windows for older headers, while those between them and a new trusted block are fetched.
    var parked: [HeaderWindow] = []
    var poll = HeadPoll()
    var taskState = TaskState.none
    /// Whether the chain can't be changed now.
    var isWorking: Bool { taskState != .none }
    /// When the last wanted header arrived.
    private(set) var lastResponse: Instant?
    /// The number of the lowest header since the last `found`.
    private var changed: UInt64?
    var random: NodeRandom
    var outbox = Outbox<Action>()

    /// - Parameters:
    ///   - chain: as stored.
    ///   - localHead: the number of the local head.
    package init(_ chain: TrustedChain, localHead: UInt64 = 0, followsPeers: Bool, random: NodeRandom) {
        self.chain = chain
        self.localHead = localHead
        self.followsPeers = followsPeers
        self.random = random
    }

    /// Whether a block is trusted, or was since the start.
    package var isActive: Bool { goal != .idle }

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [Action] { outbox.drain() }

    /// Searches for the headers that lead to this block, in place of a block that was trusted before.
    ///
    /// - Parameter headers: those of the block and its ancestors, as far as the caller has them. They aren't requested.
    package mutating func trust(
        _ hash: Hash32, headers: [Header] = [], now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        switch goal {
        case .locating(hash, _), .wanted(hash): return
        case .linking where chain.segments.first?.top.hash == hash: return
        case .idle, .locating, .wanted, .linking: break
        }
        goal = .locating(hash, headers)
        lastResponse = now
        proceed(now, &scheduler)
    }

    /// Stops the download and the polls, because a consensus client chooses the trusted block from now on.
    package mutating func stop() {
        followsPeers = false
        goal = .idle
        (window, parked) = (HeaderWindow(), [])
        lastResponse = nil
    }

    /// Removes a peer that has disconnected. Its pending requests are reassigned.
    package mutating func peerLeft(_ peer: Peer, now: Instant, _ scheduler: inout DownloadScheduler) {
        scheduler.remove(peer)
        hashOnly.remove(peer.connection)
        proceed(now, &scheduler)
    }

    /// Records the number of the local head.
    package mutating func localHeadChanged(to number: UInt64) { localHead = number }

    /// Handles a BlockHeaders message.
    package mutating func headersReceived(
        _ headers: EncodedList<Header>, requestID: UInt64, from peer: Peer, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        defer { proceed(now, &scheduler) }
        guard let request = accept(requestID, from: peer, bytes: headers.payload.count, now, &scheduler) else { return }
        guard headers.count <= request.size else { return reject(request, as: .protocolBreach, now, &scheduler) }
        if case .poll(let round) = request.content, !request.hasTimedOut {
            // The headers are decoded and hashed on a worker thread.
            let work = TrustedHeadersTask.Work.poll(headers, from: peer, round: round)
            outbox.append(.run(TrustedHeadersTask(work: work, chain: TrustedChain(), target: nil)))
        }
        guard case .trustedHeaders(let content) = request.content else { return }
        guard headers.count > 0 else { return reject(request, as: nil, now, &scheduler) }
        if HeaderWindow.areLarge(headers) { hashOnly.insert(peer.connection) }
        scheduler.resize(after: request, count: headers.count)
        let bytes = headers.payload.count
        scheduler.finish(request, .delivered(bytes: bytes, share: Double(headers.count) / Double(request.size)))
        outbox.append(.credit(.usefulResponse, to: peer, bytes: bytes, latency: request.latency))
        let isHashOnly = hashOnly.contains(peer.connection)
        if content.isByHash || !isHashOnly {
            window.respond(headers, to: content, from: peer, isFirstOnly: isHashOnly)
            for index in parked.indices {
                parked[index].respond(headers, to: content, from: peer, isFirstOnly: isHashOnly)
            }
        }
        reopen(request, now, &scheduler)
    }

    /// Handles the result of a `run` action.
    package mutating func taskCompleted(
        _ result: TrustedHeadersTask.Result, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        switch result.outcome {
        case .polled(let hashes, let peer, let round): polled(hashes, from: peer, round: round, now: now, &scheduler)
        case .storage(let error):
            taskState = .paused(until: now + Self.diskPause)
            outbox.append(.failed("the headers of the trusted chain can't be stored: \(error)"))
        case .linked(let chain, let count, let lowest, let end, let peer):
            taskState = .none
            self.chain = chain
            if let lowest { changed = min(changed ?? lowest, lowest) }
            if count > 0 { lastResponse = now }
            updateGoal(result)
            window.advance(by: count)
            ended(end, peer, now, &scheduler)
        }
        proceed(now, &scheduler)
    }

    /// Applies a task's search for the trusted block, unless another block is trusted by now.
    private mutating func updateGoal(_ result: TrustedHeadersTask.Result) {
        guard let target = result.target, target == self.target else { return }
        goal = result.hasTarget ? .linking : .wanted(target)
        if !window.isTarget, !window.isEmpty, parked.count < Self.maxParked { parked.append(window) }
        window = result.hasTarget ? HeaderWindow() : .target
    }

    private mutating func ended(
        _ end: TrustedHeadersTask.Result.End, _ peer: Peer?, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        switch end {
        case .more: break
        case .jumped:
            // Resume the parked window below the segment that was reached.
            let top = chain.unfinished.map { $0.low - 1 }
            window = parked.firstIndex { $0.top == top }.map { parked.remove(at: $0) } ?? HeaderWindow()
        case .joined:
            guard let head = chain.head, goal != .idle else { break }
            outbox.append(.found(head, changed: changed ?? head.number + 1))
            changed = nil
            if goal == .linking {
                (window, parked) = (HeaderWindow(), [])
                lastResponse = nil
            }
            poll.schedule(now)
        case .invalid, .otherBranch:
            guard let peer else { break }
            let isProved = if case .invalid = end { true } else { false }
            outbox.append(.report(isProved ? .invalidResponse : .uselessResponse, by: peer))
            if scheduler.peers[peer.connection] != nil { hashOnly.insert(peer.connection) }
            window.drop(from: peer)
            // An honest peer's headers from another branch may still be valid below the fork point.
            guard isProved else { break }
            scheduler.pause(peer, for: .trustedHeaders, now: now)
            for index in parked.indices { parked[index].drop(from: peer) }
        case .unreachable(let why): abandon(why, now)
        }
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    package mutating func deadlineReached(now: Instant, _ scheduler: inout DownloadScheduler) {
        scheduler.expire(now: now)
        // The operator's block stays wanted: a peer that has it may still connect.
        if followsPeers, let lastResponse, goal != .idle, !isWorking, now - lastResponse >= Self.patience {
            abandon("no peer has the headers that lead to the trusted block", now)
        }
        proceed(now, &scheduler)
    }

    private mutating func abandon(_ why: String, _ now: Instant) {
        goal = .idle
        (window, parked) = (HeaderWindow(), [])
        lastResponse = nil
        poll.schedule(now)
        outbox.append(.failed(why))
    }
}
