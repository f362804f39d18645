import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

@testable import StarlingSync

/// The download of trusted headers and of bodies in virtual time, from honest and faulty peers. It counts how often
/// each header and each body arrives.
struct TrustedNetwork {
    enum Misbehaviour {
        case none
        /// Corrupts the header or body in the middle of each response.
        case broken
        /// Has a well-linked chain of its own.
        case otherChain
        case silent
    }

    struct Server {
        let peer: Peer
        let store: ChainStore
        let misbehaviour: Misbehaviour
        /// The latency of a response, and the additional time per item.
        let latency: Duration
        let perItem: Duration
    }

    private enum Event {
        case answer(EthMessage, from: Peer)
        case headers(TrustedHeadersTask.Result)
        case bodies(RecordTask.Result)
    }

    var headers: Standalone<TrustedHeaders>
    var bodies = Standalone(records: .bodies)
    let store: ChainStore
    private(set) var now = Instant(unixSeconds: 1_000_000)
    private var servers: [ConnectionID: Server] = [:]
    private var queue: [(at: Instant, order: Int, event: Event)] = []
    private var order = 0
    /// The deliveries by honest peers, and those by all.
    private(set) var honestHeaders = 0
    private(set) var allHeaders = 0
    private(set) var allBodies = 0
    private(set) var peakParts = 0
    private(set) var offences: [String] = []
    private(set) var found: [UInt64] = []

    init(_ store: ChainStore, localHead: UInt64 = 0) throws {
        self.store = store
        headers = Standalone(
            TrustedHeaders(
                try store.trustedChain(), localHead: localHead, followsPeers: false, random: NodeRandom(seed: 3)))
    }

    mutating func join(_ server: Server) {
        servers[server.peer.connection] = server
        headers.peerJoined(server.peer, latest: nil, now: now)
        bodies.peerJoined(server.peer, now: now)
        performActions()
    }

    mutating func trust(_ hash: Hash32, headers given: [Header] = []) {
        headers.trust(hash, headers: given, now: now)
        performActions()
    }

    mutating func want(_ blocks: WantedBlocks) {
        bodies.wantedChanged(to: blocks, now: now)
        performActions()
    }

    /// Runs until the condition holds, nothing is left to do, or time is up.
    mutating func run(for limit: Duration = .seconds(600), until isDone: (Self) -> Bool) {
        let end = now + limit
        while !isDone(self), let next = nextTime, next <= end {
            now = max(now, next)
            let due = queue.indices.filter { queue[$0].at <= now }.min { queue[$0].order < queue[$1].order }
            if let due {
                deliver(queue.remove(at: due).event)
            } else {
                headers.deadlineReached(now: now)
                bodies.deadlineReached(now: now)
            }
            performActions()
        }
    }

    private var nextTime: Instant? {
        [queue.map(\.at).min(), headers.deadline, bodies.deadline].compactMap { $0 }.min()
    }

    private mutating func deliver(_ event: Event) {
        switch event {
        case .headers(let result): headers.taskCompleted(result, now: now)
        case .bodies(let result): bodies.taskCompleted(result, now: now)
        case .answer(let message, let peer):
            guard let server = servers[peer.connection] else { return }
            switch message {
            case .blockHeaders(let id, let list):
                allHeaders += list.count
                if server.misbehaviour == .none { honestHeaders += list.count }
                headers.headersReceived(list, requestID: id, from: peer, now: now)
            case .blockBodies(let id, let list):
                allBodies += list.count
                bodies.received(.bodies(list), requestID: id, from: peer, now: now)
            default: break
            }
        }
    }

    private mutating func performActions() {
        while true {
            let (first, second) = (headers.takeActions(), bodies.takeActions())
            guard !first.isEmpty || !second.isEmpty else { break }
            for action in first {
                switch action {
                case .send(let message, let peer): send(message, to: peer)
                case .run(let task): after(.milliseconds(2), .headers(task.run(on: store)))
                case .report(let offence, let peer): report(offence, peer)
                case .found(let head, _): found.append(head.number)
                case .credit, .failed: break
                }
            }
            for action in second {
                switch action {
                case .send(let message, let peer): send(message, to: peer)
                case .run(let task): after(.milliseconds(2), .bodies(task.run(on: store)))
                case .report(let offence, let peer): report(offence, peer)
                // Only for access lists.
                case .ask: break
                case .credit, .failed: break
                }
            }
        }
        peakParts = max(peakParts, headers.window.parts.count)
    }

    /// Acts like the peer book: a provably invalid response ends the connection.
    private mutating func report(_ offence: Offence, _ peer: Peer) {
        offences.append("\(offence) \(peer.connection)")
        guard offence == .invalidResponse, servers.removeValue(forKey: peer.connection) != nil else { return }
        headers.peerLeft(peer, now: now)
        bodies.peerLeft(peer, now: now)
    }

    private mutating func send(_ message: EthMessage, to peer: Peer) {
        guard let server = servers[peer.connection], server.misbehaviour != .silent,
            var answer = ChainServer(server.store).answer(to: message, version: .eth69)
        else { return }
        if server.misbehaviour == .broken { answer = Self.broken(answer) }
        let count =
            switch answer {
            case .blockHeaders(_, let list): list.count
            case .blockBodies(_, let list): list.count
            default: 0
            }
        after(server.latency + server.perItem * count, .answer(answer, from: peer))
    }

    private static func broken(_ answer: EthMessage) -> EthMessage {
        switch answer {
        case .blockHeaders(let id, let list):
            guard var headers = try? list.decoded(), !headers.isEmpty else { return answer }
            headers[headers.count / 2].extraData = [66]
            return .blockHeaders(requestID: id, EncodedList(headers))
        case .blockBodies(let id, let list):
            var items = list.items().map { Array($0) }
            if !items.isEmpty { items[items.count / 2] = BlockBody(withdrawals: []).rlp }
            return .blockBodies(requestID: id, EncodedList(encoded: items))
        default: return answer
        }
    }

    private mutating func after(_ delay: Duration, _ event: Event) {
        order += 1
        queue.append((now + delay, order, event))
    }
}
