import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Hides the origin of local transactions, with a Dandelion stem that is one hop long.
///
/// Each transaction goes to one of two outbound peers, which spreads it like any other. If no other peer has it some
/// seconds later, it goes to the second one. After that it is gossiped as usual, so that two peers can't suppress it.
struct TransactionStem: Sendable {
    private static let width = 2
    /// How long the same peers are used: each new one may be a spy.
    private static let epoch = Duration.seconds(600)
    /// The minimum time that a peer gets to spread a transaction. The actual time is random, up to twice as long.
    private static let embargo = Duration.seconds(4)

    private var random: NodeRandom
    /// For each withheld transaction, the peers that it was sent to.
    private var withheld: [Hash32: [NodeID]] = [:]
    private var due = DeadlineHeap<Hash32>()
    private var chosen: [Peer] = []
    private var epochEnd = Instant(nanoseconds: .min)
    /// The size of `withheld` at which transactions that have left the pool are removed from it.
    private var sweepAt = 1024

    init(random: NodeRandom) { self.random = random }

    var deadline: Instant? { due.next }

    /// Whether a peer must not learn of a transaction.
    func hides(_ hash: Hash32, from peer: Peer) -> Bool { withheld[hash].map { !$0.contains(peer.id) } ?? false }

    func isWithheld(_ hash: Hash32) -> Bool { withheld[hash] != nil }

    mutating func withhold(_ hash: Hash32, pool: TransactionPool) {
        if withheld.count >= sweepAt {
            withheld = withheld.filter { pool.contains($0.key) }
            sweepAt = max(1024, 2 * withheld.count)
        }
        withheld[hash] = []
    }

    /// Schedules the withheld transactions among those that have become ready, and returns the others.
    mutating func take(_ hashes: [Hash32], now: Instant) -> [Hash32] {
        // A nanosecond apart, so that they leave in the order of their nonces.
        for (index, hash) in hashes.enumerated() where withheld[hash] != nil && due[hash] == nil {
            due.set(hash, to: now + .nanoseconds(index - hashes.count))
        }
        return hashes.filter { withheld[$0] == nil }
    }

    /// Handles the transactions that are due. Without an outbound peer they wait.
    ///
    /// - Parameter isOpen: whether the peer at an index can be sent transactions now. Others are skipped, so that the
    ///   embargo doesn't expire while a transaction waits in a send queue.
    /// - Returns: the transactions to send, with the index of their peer, and those that are no longer withheld.
    mutating func advance(
        _ peers: GossipPeers, pool: TransactionPool, now: Instant, isOpen: (Int) -> Bool
    ) -> (sent: [(entry: PoolEntry, peer: Int)], released: [Hash32]) {
        var (sent, released): ([(entry: PoolEntry, peer: Int)], [Hash32]) = ([], [])
        let indices = choose(among: peers, now: now).filter(isOpen)
        let next = now + (indices.isEmpty ? .seconds(1) : Self.embargo + random.duration(below: Self.embargo))
        while let hash = due.popDue(now) {
            let told = withheld[hash] ?? []
            let hasSpread: Bool = peers.states.indices.contains {
                !told.contains(peers.ids[$0]) && peers.knowledge(of: hash, at: $0) != .unknown
            }
            guard let entry = pool[hash], !hasSpread, told.count < Self.width else {
                withheld[hash] = nil
                released.append(hash)
                continue
            }
            due.set(hash, to: next)
            guard !indices.isEmpty else { continue }
            // All transactions of a sender take the same path, so that they stay in order.
            let index = indices[(Int(entry.sender.bytes[0]) + told.count) % indices.count]
            withheld[hash] = told + [peers.ids[index]]
            sent.append((entry, index))
        }
        return (sent, released)
    }

    /// The indices of this epoch's stem peers. Only outbound peers are chosen, because a spy can dial this node at
    /// will.
    private mutating func choose(among peers: GossipPeers, now: Instant) -> [Int] {
        if epochEnd <= now { (chosen, epochEnd) = ([], now + Self.epoch) }
        chosen.removeAll { peers.index(of: $0) == nil }
        let others = peers.states.map(\.peer).filter { !$0.isInbound && !chosen.contains($0) }
        chosen += others.shuffled(using: &random).prefix(Self.width - chosen.count)
        return chosen.compactMap(peers.index)
    }
}
