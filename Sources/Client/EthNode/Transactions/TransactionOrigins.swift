import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Tracks the peer that first delivered each pooled transaction, until a block includes it.
///
/// A peer earns its slot with included transactions, because only those cost fees. A transaction counts only if it
/// arrived before the block was produced, since anybody can copy it from the block afterwards. The rule is
/// go-ethereum's (eth/txtracker).
struct TransactionOrigins: Sendable {
    private static let maxCount = 65_536
    /// The limit for one peer. Its further transactions aren't tracked, so it only loses its own credit.
    private static let maxPerPeer = 8_192

    private struct Origin: Sendable {
        let peer: Peer
        /// Unix time.
        let at: Instant
    }

    private var origins: [Hash32: Origin] = [:]
    private var order = Deque<Hash32>()
    private var counts: [ConnectionID: Int] = [:]

    /// The number of transactions that wait for a block.
    var count: Int { origins.count }

    /// Records a peer's transaction that the pool has accepted.
    mutating func add(_ hash: Hash32, from peer: Peer, at unixTime: Instant) {
        guard origins[hash] == nil, counts[peer.connection] ?? 0 < Self.maxPerPeer else { return }
        origins[hash] = Origin(peer: peer, at: unixTime)
        order.append(hash)
        counts[peer.connection, default: 0] += 1
        while origins.count > Self.maxCount, let oldest = order.popFirst() { _ = remove(oldest) }
        // Included transactions leave stale entries in `order`.
        if order.count > 2 * Self.maxCount { order.removeAll { origins[$0] == nil } }
    }

    /// Removes transactions that a block includes.
    ///
    /// - Parameter time: the timestamp of the block.
    /// - Returns: the first peer to deliver each transaction that arrived before the block was produced.
    mutating func included(_ hashes: some Sequence<Hash32>, at time: Instant) -> [Peer] {
        hashes.compactMap { hash in remove(hash).flatMap { $0.at < time ? $0.peer : nil } }
    }

    private mutating func remove(_ hash: Hash32) -> Origin? {
        guard let origin = origins.removeValue(forKey: hash) else { return nil }
        let rest = (counts[origin.peer.connection] ?? 1) - 1
        counts[origin.peer.connection] = rest > 0 ? rest : nil
        return origin
    }
}
