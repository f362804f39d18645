import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

@testable import StarlingSync

/// What a faulty peer does. It returns with a new key whenever it leaves, and then begins again.
struct FaultyStrategy: CustomStringConvertible {
    enum Headers: CaseIterable {
        case honest
        /// One header in each response, after a second.
        case scarce
        /// A true header, followed by forged ones.
        case forged
        case silent
    }

    enum Move: CaseIterable {
        case answer, empty, hang
        /// It sends 2 KiB a second of a response that never ends.
        case trickle
        /// It answers with one body, at once or just before its request would be late.
        case one, oneLate
    }

    let headers: Headers
    /// Its moves for requests for bodies, repeated.
    let moves: [Move]
    /// How long it stays after its first request for bodies; nil for good.
    let stay: Duration?

    var description: String { "\(headers) headers, \(moves.map { "\($0)" }), stays \(stay.map { "\($0)" } ?? "")" }

    /// Each move alone, and after a fast answer that earns the peer a good rank.
    static let all: [Self] = Headers.allCases.flatMap { headers in
        Move.allCases.flatMap { $0 == .answer ? [[$0]] : [[$0], [.answer, $0]] }.flatMap { moves in
            [nil, .milliseconds(200), .milliseconds(2_800)].map { Self(headers: headers, moves: moves, stay: $0) }
        }
    }
}

/// A sync from one honest peer and some faulty ones, which have connected first, in virtual time.
struct FaultySync {
    private enum Event {
        case response(EthMessage, Peer)
        case trickle(Peer)
        case replace(Peer)
    }

    /// Small requests and a small queue give a short chain the many round trips of a long one.
    private static let limits = {
        var limits = DownloadLimits()
        limits.headersPerRequest = 16
        limits.initialBodiesPerRequest = 2
        limits.bodiesPerRequest = 4
        limits.maxQueuedBlocks = 64
        return limits
    }()
    private static let chain = TestChain(length: 160, emptyEvery: 0)
    private static let headers = chain.blocks.map(\.header.rlp)
    private static let bodies = Dictionary(uniqueKeysWithValues: chain.blocks.map { ($0.hash, $0.body.rlp) })
    private static let forgeries = chain.blocks.indices.map { number in
        var header = chain.blocks[number].header
        header.transactionsRoot = Hash32(filledWith: 7)
        return header.rlp
    }

    private let latency: Duration
    private let store = ChainStore(MemoryStore())
    private var downloader: Standalone<BlockDownloader>
    private var faulty: [Peer: (strategy: FaultyStrategy, asked: Int)] = [:]
    private var events: [(at: Instant, event: Event)] = []
    private var now = Instant(unixSeconds: 1_000_000)
    private var lastPeer: UInt64 = 0
    private var height = 0

    /// Returns the time of the sync, or nil if it exceeds `limit`.
    static func time(latency: Duration, against strategies: [FaultyStrategy], limit: Duration) throws -> Duration? {
        let blocks = BlockDownloader(
            genesis: TestChain.genesis.hash, head: chain.head(0), limits: limits, random: NodeRandom(seed: 1))
        var sync = FaultySync(latency: latency, downloader: Standalone(blocks, limits: limits))
        try chain.store(upTo: 0, in: sync.store)
        for strategy in strategies { try sync.join(strategy) }
        try sync.join(nil)
        return try sync.run(limit: limit)
    }

    private mutating func run(limit: Duration) throws -> Duration? {
        let start = now
        while height < Self.chain.blocks.count - 1 {
            let first = events.indices.min { events[$0].at < events[$1].at }
            guard let next = Instant?.earliest(downloader.deadline, first.map { events[$0].at }), next <= start + limit
            else { return nil }
            now = max(now, next)
            if let first, events[first].at <= now {
                try handle(events.remove(at: first).event)
            } else {
                downloader.deadlineReached(now: now)
            }
            try performActions()
        }
        return now - start
    }

    private mutating func join(_ strategy: FaultyStrategy?) throws {
        lastPeer += 1
        let peer = Peer.numbered(lastPeer)
        faulty[peer] = strategy.map { ($0, 0) }
        downloader.peerJoined(peer, head: PeerHead(hash: Self.chain.tip.hash, number: Self.chain.tip.number), now: now)
        try performActions()
    }

    private mutating func handle(_ event: Event) throws {
        switch event {
        case .response(_, let peer) where downloader.downloader.head(of: peer) == nil: break
        case .response(.blockHeaders(let id, let list), let peer):
            downloader.headersReceived(list, requestID: id, from: peer, now: now)
        case .response(.blockBodies(let id, let list), let peer):
            downloader.bodiesReceived(list, requestID: id, from: peer, now: now)
        case .response: break
        case .trickle(let peer):
            guard faulty[peer] != nil else { return }
            downloader.arriving(2_048, from: peer, now: now)
            events.append((now + .seconds(1), event))
        case .replace(let peer):
            guard let (strategy, _) = faulty.removeValue(forKey: peer) else { return }
            downloader.peerLeft(peer, now: now)
            try performActions()
            try join(strategy)
        }
    }

    private mutating func performActions() throws {
        while case let actions = downloader.takeActions(), !actions.isEmpty {
            for action in actions {
                switch action {
                case .send(.getBlockHeaders(let id, let request), let peer): serve(request, id: id, by: peer)
                case .send(.getBlockBodies(let id, let hashes), let peer): serve(hashes, id: id, by: peer)
                case .run(let task): downloader.taskCompleted(task.run(on: store), now: now)
                case .importBlocks(let blocks, let id): downloader.importCompleted(id, try store(blocks), now: now)
                case .report(let offence, let peer) where offence != .requestTimeout:
                    events.append((now + .milliseconds(100), .replace(peer)))
                default: break
                }
            }
        }
    }

    private mutating func store(_ blocks: [Block]) throws -> ImportOutcome {
        var outcome = ImportOutcome()
        var batch = WriteBatch()
        for block in blocks {
            guard block.number > height else {
                outcome.knownCount += 1
                continue
            }
            precondition(block.hash == Self.chain.blocks[height + 1].hash)
            height += 1
            outcome.newHead = Self.chain.head(height)
            batch.put(block: block, receipts: [], totalDifficulty: 1)
        }
        try store.store.write(batch, durable: false)
        return outcome
    }

    private mutating func serve(_ request: HeadersRequest, id: UInt64, by peer: Peer) {
        guard case .number(let start) = request.start else { return }
        let numbers = stride(from: Int(start), to: Self.headers.count, by: Int(request.skip) + 1).prefix(
            Int(request.limit))
        var items = numbers.map { Self.headers[$0] }
        var delay = Duration.milliseconds(5)
        switch faulty[peer]?.strategy.headers {
        case nil: delay = latency
        case .honest: break
        case .scarce:
            items = Array(items.prefix(numbers.count { $0 <= height } + 1))
            delay = .seconds(1)
        case .forged:
            items = numbers.filter { $0 <= height + 2 }.map { $0 == height + 2 ? Self.forgeries[$0] : Self.headers[$0] }
        case .silent: return
        }
        events.append((now + delay, .response(.blockHeaders(requestID: id, EncodedList(encoded: items)), peer)))
    }

    private mutating func serve(_ hashes: [Hash32], id: UInt64, by peer: Peer) {
        var items = hashes.compactMap { Self.bodies[$0] }
        var delay = latency
        if let (strategy, asked) = faulty[peer] {
            faulty[peer]?.asked += 1
            if asked == 0, let stay = strategy.stay { events.append((now + stay, .replace(peer))) }
            let move = strategy.moves[asked % strategy.moves.count]
            switch move {
            case .answer: break
            case .empty: items = []
            case .one, .oneLate: items = Array(items.prefix(1))
            case .hang: return
            case .trickle:
                if asked < strategy.moves.count { events.append((now + .seconds(1), .trickle(peer))) }
                return
            }
            delay = .milliseconds(move == .oneLate ? 1_900 : 5)
        }
        events.append((now + delay, .response(.blockBodies(requestID: id, EncodedList(encoded: items)), peer)))
    }
}
