public import Chain
public import DevP2P
public import EthWire
public import Primitives
public import SansIO
public import Storage

/// Downloads the headers that lead to a trusted block: from that block backwards, until they meet the local chain.
///
///     idle -- trust --> locating -- the store hasn't the block --> wanted -- its header comes --> linking
///     locating, linking -- the headers meet the local chain --> linking, with a new trusted head
///     wanted, linking -- no valid chain leads to the block --> idle
///
/// A hash proves its header, so any peer can answer. The next headers to store are requested by hash. Those below are requested
/// by number from several peers at once (`HeaderWindow`), and linked when the ones above them have come; so each is fetched
/// once, unless a peer lies. The headers are stored as they are linked, and a restart continues there.
///
/// `trust` may be called often: with each new head of a beacon chain, for example, also while older headers are still to come.
/// What was found for the former trusted block is kept, and the new headers are joined to it.
///
/// If nobody names a trusted block, the machine can take the peers' word (`followsPeers`): it asks several peers for their
/// latest headers, and trusts the highest block that more than half of them have. **This is not safe against an attacker who
/// controls most of the peers.**
///
/// Sans-IO, like `BlockDownloader`: it appends actions and never reads the store.
public struct TrustedHeaders: Sendable {
    /// What to do, in order.
    public enum Action: Sendable {
        case send(EthMessage, to: Peer)
        /// Run a task on a worker thread, then call `taskCompleted`.
        case run(TrustedHeadersTask)
        case report(Offence, by: Peer)
        /// A peer has sent headers, with this latency.
        case credit(Merit, to: Peer, bytes: Int, latency: Duration)
        /// All headers that lead to this trusted block are stored. Those from `changed` on are new.
        case found(BlockID, changed: UInt64)
        /// A search has come to nothing, with the reason.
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

    struct Entry: Sendable {
        let peer: Peer
        /// The latest block that the peer claims to have; nil if unknown.
        var latest: UInt64?
        /// Until when the peer isn't asked.
        var pausedUntil = Instant(nanoseconds: .min)
        var size = RequestSize(16...512, first: 192)
        /// Whether it has had headers of another branch, or large ones. It is only asked for hashes then, which leave no choice.
        var isAstray = false
        var isBusy = false
    }

    /// The task that changes the chain.
    enum TaskState: Hashable, Sendable {
        case none
        case running
        /// The disk has failed, and the task is run again later.
        case paused(until: Instant)
    }

    enum Request: Sendable {
        case headers(count: Int, isByHash: Bool, at: Instant)
        case poll(round: UInt64)
    }

    static let timeout = Duration.seconds(8)
    /// How long a peer isn't asked that lacked a header, was late or false.
    static let pause = Duration.seconds(10)
    /// How long all other headers wait for the first ones before another peer is asked for them too.
    package var stallPatience: Duration = .seconds(2)
    /// The maximum number of headers to request where they may be known already.
    static let maxGuess: UInt64 = 1_024
    /// How long a search for what most peers have may go without an answer.
    static let patience = Duration.seconds(300)
    /// After this time without an answer, peers don't know the block (`unknownBlock`).
    static let searchTime = Duration.seconds(10)
    /// New trusted blocks may follow each other faster than the headers between them come. Only the first window is large.
    private static let maxParked = 4

    /// The chain as stored, once the running task is done.
    public private(set) var chain: TrustedChain
    /// Whether the latest block of most peers is trusted.
    public private(set) var followsPeers: Bool
    var goal = Goal.idle
    /// The number of the local head.
    var localHead: UInt64
    var peers: [ConnectionID: Entry] = [:]
    var requests: RequestTable<Request>
    var window = HeaderWindow()
    /// The windows for older headers, while those between them and a new trusted block are fetched.
    var parked: [HeaderWindow] = []
    var poll = HeadPoll()
    var taskState = TaskState.none
    /// Whether the chain can't be changed now.
    var isWorking: Bool { taskState != .none }
    /// When the last header of the search came.
    private(set) var lastAnswer: Instant?
    /// The number of the lowest header since the last `found`.
    private var changed: UInt64?
    /// When something happened last. Whatever could be done then was done.
    var lastCall = Instant(nanoseconds: .min)
    var random: NodeRandom
    var outbox = Outbox<Action>()

    /// - Parameters:
    ///   - chain: as stored.
    ///   - localHead: the number of the local head.
    public init(_ chain: TrustedChain, localHead: UInt64 = 0, followsPeers: Bool, random: NodeRandom) {
        self.chain = chain
        self.localHead = localHead
        self.followsPeers = followsPeers
        self.random = random
        requests = RequestTable(maxPerPeer: 2, maxCount: 128)
    }

    /// Whether a block is trusted, or was since the start.
    public var isActive: Bool { goal != .idle }

    /// Removes and returns the actions since the last call, in order.
    public mutating func takeActions() -> [Action] { outbox.drain() }

    /// Searches for the headers that lead to this block, in place of a block that was trusted before.
    ///
    /// - Parameter headers: those of the block and its ancestors, as far as the caller has them. They aren't requested.
    public mutating func trust(_ hash: Hash32, headers: [Header] = [], now: Instant) {
        switch goal {
        case .locating(hash, _), .wanted(hash): return
        case .linking where chain.segments.first?.top.hash == hash: return
        case .idle, .locating, .wanted, .linking: break
        }
        goal = .locating(hash, headers)
        lastAnswer = now
        proceed(now)
    }

    /// A consensus client decides from now on which block is trusted. Until it names one, nothing is searched for.
    public mutating func stop() {
        followsPeers = false
        goal = .idle
        (window, parked) = (HeaderWindow(), [])
        lastAnswer = nil
    }

    /// Adds a peer that has sent its Status.
    ///
    /// - Parameter latest: the number of the latest block that the peer claims to have; nil if it claims none.
    public mutating func peerJoined(_ peer: Peer, latest: UInt64?, now: Instant) {
        peers[peer.connection] = Entry(peer: peer, latest: latest)
        proceed(now)
    }

    /// Records the latest block that a peer claims to have.
    public mutating func latestChanged(of peer: Peer, to number: UInt64) { peers[peer.connection]?.latest = number }

    /// Removes a peer that has disconnected. Others are asked for its pending request.
    public mutating func peerLeft(_ peer: Peer, now: Instant) {
        peers[peer.connection] = nil
        for failed in requests.removeAll(of: peer) { fail(failed, now) }
        proceed(now)
    }

    /// Records the number of the local head.
    public mutating func localHeadChanged(to number: UInt64) { localHead = number }

    /// Handles a BlockHeaders message.
    public mutating func headersReceived(
        _ headers: EncodedList<Header>, requestID: UInt64, from peer: Peer, now: Instant
    ) {
        switch requests.answer(requestID, from: peer) {
        case .late: break
        case .unsolicited: outbox.append(.report(.unsolicitedResponse, by: peer))
        case .expected(.poll(let round)): pollAnswered(headers, round: round, from: peer, now: now)
        case .expected(.headers(let count, let isByHash, let sentAt)):
            peers[peer.connection]?.isBusy = false
            guard headers.count <= count else {
                outbox.append(.report(.protocolBreach, by: peer))
                giveUp(requestID, of: peer, now)
                break
            }
            guard headers.count > 0 else {
                giveUp(requestID, of: peer, now)
                break
            }
            if HeaderWindow.areLarge(headers) { peers[peer.connection]?.isAstray = true }
            peers[peer.connection]?.size.responded(headers.count, of: count, after: now - sentAt)
            outbox.append(
                .credit(.usefulResponse, to: peer, bytes: headers.payload.count, latency: now - sentAt))
            guard isByHash || peers[peer.connection]?.isAstray == false else {
                giveUp(requestID)
                break
            }
            window.respond(headers, to: requestID, from: peer, isByHash: isByHash)
            for index in parked.indices {
                parked[index].respond(headers, to: requestID, from: peer, isByHash: isByHash)
            }
        }
        proceed(now)
    }

    /// Handles the result of a `run` action.
    public mutating func taskCompleted(_ result: TrustedHeadersTask.Result, now: Instant) {
        switch result.outcome {
        case .polled(let hashes, let peer, let round): polled(hashes, from: peer, round: round, now: now)
        case .storage(let error):
            taskState = .paused(until: now + Self.pause)
            outbox.append(.failed("the headers of the trusted chain can't be stored: \(error)"))
        case .linked(let chain, let count, let lowest, let end, let peer):
            taskState = .none
            self.chain = chain
            if let lowest { changed = min(changed ?? lowest, lowest) }
            if count > 0 { lastAnswer = now }
            reach(result)
            window.advance(by: count)
            ended(end, peer, now)
        }
        proceed(now)
    }

    /// The task has looked for the trusted block, unless another one is trusted by now.
    private mutating func reach(_ result: TrustedHeadersTask.Result) {
        guard let target = result.target, target == self.target else { return }
        goal = result.hasTarget ? .linking : .wanted(target)
        if !window.isTarget, !window.isEmpty, parked.count < Self.maxParked { parked.append(window) }
        window = result.hasTarget ? HeaderWindow() : .target
    }

    private mutating func ended(_ end: TrustedHeadersTask.Result.End, _ peer: Peer?, _ now: Instant) {
        switch end {
        case .more: break
        case .jumped:
            // Below the segment that was met, the search goes on as before.
            let top = chain.unfinished.map { $0.low - 1 }
            window = parked.firstIndex { $0.top == top }.map { parked.remove(at: $0) } ?? HeaderWindow()
        case .joined:
            guard let head = chain.head, goal != .idle else { break }
            outbox.append(.found(head, changed: changed ?? head.number + 1))
            changed = nil
            if goal == .linking {
                (window, parked) = (HeaderWindow(), [])
                lastAnswer = nil
            }
            poll.schedule(now)
        case .invalid, .otherBranch:
            guard let peer else { break }
            let isProved = if case .invalid = end { true } else { false }
            outbox.append(.report(isProved ? .invalidResponse : .uselessResponse, by: peer))
            peers[peer.connection]?.isAstray = true
            window.drop(from: peer)
            // What an honest peer has sent of another branch may still belong to this one further down.
            guard isProved else { break }
            peers[peer.connection]?.pausedUntil = now + Self.pause
            for index in parked.indices { parked[index].drop(from: peer) }
        case .hopeless(let why): abandon(why, now)
        }
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    public mutating func deadlineReached(now: Instant) {
        while let failed = requests.popTimedOut(now: now) {
            if let entry = peers[failed.connection] { outbox.append(.report(.requestTimeout, by: entry.peer)) }
            peers[failed.connection]?.size.timedOut()
            peers[failed.connection]?.pausedUntil = now + Self.pause
            fail(failed, now)
        }
        // The operator's block stays wanted: a peer that has it may still come.
        if followsPeers, let lastAnswer, goal != .idle, !isWorking, now - lastAnswer >= Self.patience {
            abandon("no peer has the headers that lead to the trusted block", now)
        }
        proceed(now)
    }

    private mutating func abandon(_ why: String, _ now: Instant) {
        goal = .idle
        (window, parked) = (HeaderWindow(), [])
        lastAnswer = nil
        poll.schedule(now)
        outbox.append(.failed(why))
    }

    private mutating func giveUp(_ id: UInt64, of peer: Peer, _ now: Instant) {
        giveUp(id)
        peers[peer.connection]?.pausedUntil = now + Self.pause
    }

    private mutating func giveUp(_ id: UInt64) {
        window.giveUp(id)
        for index in parked.indices { parked[index].giveUp(id) }
    }

    private mutating func fail(_ failed: RequestTable<Request>.Failed, _ now: Instant) {
        switch failed.pending {
        case .poll(let round): pollFailed(round: round, now)
        case .headers:
            peers[failed.connection]?.isBusy = false
            giveUp(failed.id)
        }
    }
}
