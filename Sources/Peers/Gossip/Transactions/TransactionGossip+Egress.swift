import Chain
import DevP2P
import EthWire
import Primitives
import RLP
import SansIO

extension TransactionGossip {
    /// Responds in the order of the request, with up to 2 MiB. Transactions that aren't in the pool are left out.
    mutating func answer(
        _ id: UInt64, _ hashes: [Hash32], to peer: Peer, pool: TransactionPool, now: Instant
    ) {
        guard let index = peers.index(of: peer) else { return }
        let version = EthVersion(of: peer)
        var items: [[UInt8]] = []
        var bytes = 0
        for hash in hashes {
            guard bytes < EthLimits.softResponseBytes else { break }
            guard stem?.hides(hash, from: peer) != true, let item = pool[hash].map({ version.item($0.pooled) }) else {
                continue
            }
            // If the peer's allowance is used up, or its output queue is full, it gets a shorter response, but at least
            // one small transaction: an empty response would claim that we lack what we announced.
            let isFree = items.isEmpty && item.count <= EthLimits.maxBroadcastTransactionBytes
            guard isFree || bytes < uploadRoom else { break }
            guard peers.states[index].served.take(Double(item.count), now: now) || isFree else { break }
            items.append(item)
            bytes += item.count
            peers.states[index].known.insert(hash)
        }
        actions.append(.send(.pooledTransactions(requestID: id, EncodedList(encoded: items)), to: [peer]))
    }

    mutating func flushTransactions(_ pool: TransactionPool, now: Instant) {
        lastBroadcast = now
        var packets = PacketGrouping()
        var isLeft = false
        for index in peers.states.indices {
            for _ in 0..<limits.packetsPerBatch where !peers.states[index].transactions.isEmpty {
                packets.add(nextPacket(index, pool), to: peers.states[index].peer)
            }
            isLeft = isLeft || !peers.states[index].transactions.isEmpty
        }
        broadcastDue = isLeft ? now + limits.broadcastInterval : nil
        for (hashes, receivers) in packets.groups {
            let items = hashes.compactMap { pool[$0]?.transaction.rlp }
            actions.append(.send(.transactions(EncodedList(encoded: items)), to: receivers))
        }
    }

    /// Takes transactions from the queue up to the size of a packet. Skips those that have left the pool, or that the
    /// peer has got from elsewhere.
    private mutating func nextPacket(_ index: Int, _ pool: TransactionPool) -> [Hash32] {
        var hashes: [Hash32] = []
        var bytes = 0
        while bytes < EthLimits.packetBytes, let hash = peers.states[index].transactions.popFirst() {
            guard let transaction = pool[hash]?.transaction, peers.states[index].known.insert(hash) else { continue }
            hashes.append(hash)
            bytes += transaction.size
        }
        return hashes
    }

    mutating func flushAnnouncements(_ pool: TransactionPool, now: Instant) {
        lastAnnouncement = now
        var packets = PacketGrouping()
        var isLeft = false
        let perPacket = EthLimits.packetBytes / Hash32.byteCount
        for index in peers.states.indices {
            for _ in 0..<limits.packetsPerBatch where !peers.states[index].announcements.isEmpty {
                var hashes: [Hash32] = []
                while hashes.count < perPacket, let hash = peers.states[index].announcements.popFirst() {
                    if pool.contains(hash), peers.states[index].known.insert(hash) { hashes.append(hash) }
                }
                packets.add(hashes, to: peers.states[index].peer)
            }
            isLeft = isLeft || !peers.states[index].announcements.isEmpty
        }
        announceDue = isLeft ? now + limits.announceInterval : nil
        for (hashes, receivers) in packets.groups {
            let transactions = hashes.compactMap { pool[$0]?.pooled }
            let hasBlobs = transactions.contains { $0.sidecar != nil }
            // The size of a blob transaction depends on the version.
            for withCells in hasBlobs ? [false, true] : [false] {
                let those = hasBlobs ? receivers.filter { EthVersion(of: $0).hasCells == withCells } : receivers
                guard let version = those.first.map({ EthVersion(of: $0) }) else { continue }
                let announcements = TransactionAnnouncements(
                    transactions.map { .init($0, version: version) }, cells: hasBlobs ? .all : .none)
                actions.append(.send(.newPooledTransactionHashes(announcements), to: those))
            }
        }
    }
}
