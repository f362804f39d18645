import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

/// A discrete-event simulation of nodes that each run `TransactionGossip` and a pool, on links of 10 to 100 ms by default.
final class GossipNetwork {
    private enum Event {
        case submit(Transaction)
        case eth(EthMessage, from: Int)
        case shortIDs(TxIDsMessage, from: Int)
    }

    private final class Node {
        var gossip: TransactionGossip
        var pool = TransactionPool.standard()
        var latencies: [Int: Duration] = [:]

        init(_ gossip: TransactionGossip) { self.gossip = gossip }
    }

    /// The nodes without state, which only announce.
    var stateless: Set<Int> = []
    private(set) var messageCount: Int = 0
    /// The number of transactions that were sent in full.
    private(set) var copyCount: Int = 0
    /// For each transaction, the delays after which nodes had it, ascending.
    private(set) var delays: [Hash32: [Duration]] = [:]

    private let peers: [Peer]
    private let nodes: [Node]
    private var submissions: [Hash32: (wallet: Wallet, time: Instant)] = [:]
    private var events: [Int: (node: Int, event: Event)] = [:]
    /// The keys are the indices of nodes for their timers, and above these, the keys of `events`.
    private var agenda = DeadlineHeap<Int>()
    private var nextKey: Int
    private var now: Instant = .start

    /// - Parameter dials: for each node, the number of random other nodes that it connects to.
    /// - Parameter listeners: the number of nodes, from the first, that accept connections.
    init(
        dials: [Int], listeners: Int, limits: TransactionGossipLimits, hasShortIDs: Bool, seed: UInt64,
        maxLatency: Duration = .milliseconds(100), knowsDistances: Bool = false
    ) {
        var random = NodeRandom(seed: seed)
        nextKey = dials.count
        peers = dials.indices.map { index in
            var peer = makePeer(UInt64(index))
            if hasShortIDs { peer.shared = [TxIDsCapability.name] }
            return peer
        }
        nodes = peers.map { Node(TransactionGossip(localID: $0.id, random: random.fork(), limits: limits)) }
        for (index, count) in dials.enumerated() {
            let candidates = (0..<listeners).filter { $0 != index && nodes[index].latencies[$0] == nil }
            for other in candidates.shuffled(using: &random).prefix(count) {
                let latency = .milliseconds(10) + random.duration(below: maxLatency - .milliseconds(10))
                for (near, far) in [(index, other), (other, index)] {
                    nodes[near].latencies[far] = latency
                    if knowsDistances {
                        let arrival = Arrival(bytes: 0, duration: .zero, isPartial: false, roundTrip: latency * 2)
                        nodes[near].gossip.egress.link.record(arrival, from: peers[far].connection, now: now)
                    }
                    nodes[near].gossip.peerJoined(peers[far], pool: nodes[near].pool, now: now)
                }
            }
        }
        for index in nodes.indices { performActions(of: index) }
        run()
        messageCount = 0
    }

    func submit(_ transaction: Transaction, by wallet: Wallet, at node: Int, after delay: Duration) {
        submissions[transaction.hash] = (wallet, now + delay)
        schedule(.submit(transaction), at: node, after: delay)
    }

    /// The time of the shortest path from a node to the one that is furthest from it.
    func shortestTime(from origin: Int) -> Duration? {
        var times = [origin: Duration.zero]
        for _ in nodes.indices {
            for (near, time) in times {
                for (far, latency) in nodes[near].latencies {
                    times[far] = min(times[far] ?? time + latency, time + latency)
                }
            }
        }
        return times.values.max()
    }

    /// Runs until no message or timer is left.
    func run() {
        while let next = agenda.next, let key = agenda.popDue(next) {
            now = max(now, next)
            let entry = events.removeValue(forKey: key)
            let index = entry?.node ?? key
            let node = nodes[index]
            switch entry?.event {
            case nil: node.gossip.deadlineReached(pool: node.pool, now: now)
            case .submit(let transaction): admit([PooledTransaction(transaction)], from: nil, at: index)
            case .eth(let message, let from):
                _ = node.gossip.received(message, from: peers[from], pool: node.pool, now: now)
            case .shortIDs(let message, let from):
                node.gossip.received(message, from: peers[from], pool: node.pool, now: now)
            }
            performActions(of: index)
        }
    }

    private func schedule(_ event: Event, at node: Int, after delay: Duration) {
        events[nextKey] = (node, event)
        agenda.set(nextKey, to: now + delay)
        nextKey += 1
    }

    private func send(_ event: Event, from index: Int, to peer: Peer) {
        let receiver = Int(peer.connection.rawValue)
        guard let latency = nodes[index].latencies[receiver] else { return }
        messageCount += 1
        schedule(event, at: receiver, after: latency)
    }

    private func performActions(of index: Int) {
        while case let actions = nodes[index].gossip.takeActions(), !actions.isEmpty {
            for action in actions {
                switch action {
                case .send(let message, let receivers):
                    if case .transactions(let list) = message { copyCount += list.count * receivers.count }
                    if case .pooledTransactions(_, let list) = message { copyCount += list.count }
                    for peer in receivers { send(.eth(message, from: index), from: index, to: peer) }
                case .validate(let transactions, let peer): admit(transactions, from: peer, at: index)
                case .offence(let offence, let peer): Issue.record("\(offence) by \(peer) at \(index)")
                case .credit, .serve: break
                }
            }
        }
        for (message, peer) in nodes[index].gossip.takeShortIDMessages() {
            send(.shortIDs(message, from: index), from: index, to: peer)
        }
        agenda.set(index, to: nodes[index].gossip.deadline)
    }

    private func admit(_ transactions: [PooledTransaction], from peer: Peer?, at index: Int) {
        let node = nodes[index]
        var ready: [Hash32] = []
        for pooled in transactions {
            guard let (wallet, time) = submissions[pooled.hash] else { continue }
            do {
                if stateless.contains(index) {
                    try node.pool.relay(pooled, sender: wallet.address, from: peer, now: now)
                    ready.append(pooled.hash)
                } else {
                    ready += try node.pool.add(wallet.candidate(pooled.transaction), now: now).promoted
                }
            } catch {
                Issue.record(error)
            }
            node.gossip.validated(pooled.hash, error: nil, from: peer, now: now)
            delays[pooled.hash, default: []].append(now - time)
        }
        node.gossip.added(ready, pool: node.pool, now: now)
    }
}
