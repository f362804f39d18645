import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

@testable import StarlingSync

/// How a faulty peer serves receipts, which it may send in parts. It returns with a new key whenever it leaves.
struct ReceiptsStrategy {
    /// What it does when it is asked for the rest of a block.
    enum Rest: CaseIterable {
        case sent, withheld
        /// It sends one more invented receipt each time.
        case endless
    }

    /// The most blocks that it sends whole.
    let wholeBlocks: Int
    /// Nil if it sends no parts.
    let rest: Rest?
    let delay: Duration
    /// How long it stays after it has joined; nil for good.
    let stay: Duration?

    static let all: [Self] = [0, 1, 7].flatMap { wholeBlocks in
        ([nil] + Rest.allCases).flatMap { rest in
            [Duration.milliseconds(5), .milliseconds(900), .milliseconds(1_900)].flatMap { delay in
                [nil, .milliseconds(2_800)].map { Self(wholeBlocks: wholeBlocks, rest: rest, delay: delay, stay: $0) }
            }
        }
    }
}

/// A download of receipts from one honest peer and some faulty ones, which have connected first, in virtual time.
struct FaultyReceipts {
    private enum Event {
        case response(EncodedReceipts, id: UInt64, Peer)
        case replace(Peer)
        case check(RecordTask)
    }

    private static let receipts = (1...UInt64(100)).map { number in
        [number, number + 1_000].map { Receipt(type: 2, status: .succeeded, cumulativeGasUsed: $0, logs: []) }
    }

    private let latency: Duration
    private let records: Records
    private var downloader = Standalone(records: .receipts)
    private var faulty: [Peer: ReceiptsStrategy] = [:]
    private var events: [(at: Instant, event: Event)] = []
    private var now = Instant(unixSeconds: 1_000_000)
    private var lastPeer: UInt64 = 0
    /// When the only worker has finished its tasks, each of which takes 20 ms.
    private var workerFreeAt = Instant(unixSeconds: 0)

    /// Returns the time of the download, or nil if it exceeds `limit`.
    static func time(latency: Duration, against strategies: [ReceiptsStrategy], limit: Duration) throws -> Duration? {
        var sync = FaultyReceipts(latency: latency, records: try Records(receipts))
        sync.downloader.wantedChanged(to: WantedBlocks(last: UInt64(receipts.count)), now: sync.now)
        for strategy in strategies { sync.join(strategy) }
        sync.join(nil)
        return sync.run(limit: limit)
    }

    private mutating func run(limit: Duration) -> Duration? {
        let start = now
        while downloader.firstMissing != UInt64(Self.receipts.count + 1) {
            let first = events.indices.min { events[$0].at < events[$1].at }
            guard let next = Instant?.earliest(downloader.deadline, first.map { events[$0].at }), next <= start + limit
            else { return nil }
            now = max(now, next)
            if let first, events[first].at <= now {
                handle(events.remove(at: first).event)
            } else {
                downloader.deadlineReached(now: now)
            }
            performActions()
        }
        return now - start
    }

    private mutating func join(_ strategy: ReceiptsStrategy?) {
        lastPeer += 1
        var peer = Peer.numbered(lastPeer)
        peer.version = EthVersion.eth71.number
        faulty[peer] = strategy
        if let stay = strategy?.stay { events.append((now + stay, .replace(peer))) }
        downloader.peerJoined(peer, now: now)
        performActions()
    }

    private mutating func handle(_ event: Event) {
        switch event {
        case .response(let receipts, let id, let peer):
            guard downloader.scheduler.peers[peer.connection] != nil else { return }
            downloader.received(.receipts(receipts), requestID: id, from: peer, now: now)
        case .check(let task): downloader.taskCompleted(task.run(on: records.bare), now: now)
        case .replace(let peer):
            guard let strategy = faulty.removeValue(forKey: peer) else { return }
            downloader.peerLeft(peer, now: now)
            join(strategy)
        }
    }

    private mutating func performActions() {
        while case let actions = downloader.takeActions(), !actions.isEmpty {
            for action in actions {
                switch action {
                case .send(let message, let peer): serve(message.requestID ?? 0, by: peer)
                case .run(let task):
                    workerFreeAt = max(workerFreeAt, now) + .milliseconds(20)
                    events.append((workerFreeAt, .check(task)))
                case .report(let offence, let peer) where offence != .requestTimeout:
                    events.append((now + .milliseconds(100), .replace(peer)))
                default: break
                }
            }
        }
    }

    private mutating func serve(_ id: UInt64, by peer: Peer) {
        guard case .records(let request)? = downloader.scheduler.pending.first(where: { $0.id == id })?.content else {
            return
        }
        var lists = request.blocks.map { Self.receipts[Int($0.number) - 1] }
        var isIncomplete = false
        if let strategy = faulty[peer], request.partial != nil {
            guard strategy.rest != .withheld else { return }
            lists = [[lists[0][1]]]
            isIncomplete = strategy.rest == .endless
        } else if let strategy = faulty[peer] {
            isIncomplete = strategy.rest != nil
            let whole = min(strategy.wholeBlocks, lists.count - (isIncomplete ? 1 : 0))
            lists = lists.prefix(whole) + (isIncomplete ? [[lists[whole][0]]] : [])
        }
        var response = EncodedReceipts(lists, form: .withoutBloom)
        response.isLastIncomplete = isIncomplete
        events.append((now + (faulty[peer]?.delay ?? latency), .response(response, id: id, peer)))
    }
}
