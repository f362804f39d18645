import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

// Fills packets from the queues of outgoing transactions.
extension GossipPeer {
    /// Takes up to one packet of transactions from the peer's queue. Those that may not be pushed move to its
    /// announcement queue, in order, and the new ones among them are appended to `demoted`.
    mutating func nextTransactions(
        _ known: inout PeerKnowledge, _ pool: TransactionPool, mayPush: Bool, limit: Int, demoted: inout [Hash32],
        now: Instant
    ) -> [Hash32] {
        var hashes: [Hash32] = []
        var bytes: Int = 0
        while bytes < EthLimits.packetBytes, let item = transactions.popFirst() {
            guard let (entry, predecessor) = pool.entryWithPredecessor(item.hash),
                window?.admits(entry, of: pool) ?? true
            else { continue }
            let isInOrder: Bool = predecessor.map { known[$0, column] == .held } ?? true
            // Starling fetches any announced transaction that it lacks, so pushing a large one would only congest the link.
            let isForced = item.isRebroadcast && !peer.clientID.hasPrefix("starling/")
            guard mayPush, isInOrder, isForced || entry.isPushed, pushes.admits(item, now: now)
            else {
                if item.isNew, known[item.hash, column] == .unknown { demoted.append(item.hash) }
                enqueue(item, inFull: false, limit: limit)
                continue
            }
            // A message with the same transaction twice is a protocol violation.
            guard known.insert(item.hash, column) || item.isRebroadcast && !hashes.contains(item.hash) else {
                continue
            }
            hashes.append(item.hash)
            bytes += entry.transaction.size
        }
        return hashes
    }

    /// Takes hashes from the peer's queue up to the size of a packet.
    ///
    /// - Returns: the hashes, and whether all of them are new transactions. Rebroadcasts and passes over the pool never use
    ///   short IDs, so a rebroadcast also repairs a collision of IDs.
    mutating func nextAnnouncements(
        _ known: inout PeerKnowledge, _ pool: TransactionPool
    ) -> (hashes: [Hash32], areNew: Bool) {
        var hashes: [Hash32] = []
        var areNew: Bool = true
        let isInSync: Bool = sync != nil || needsSync
        while hashes.count < EthLimits.packetBytes / Hash32.byteCount, let item = announcements.popFirst() {
            guard pool.contains(item.hash) else { continue }
            if window != nil, let entry = pool[item.hash], window?.admits(entry, of: pool) == false {
                continue
            }
            // The pass over the pool has yet to reach the sender's earlier transactions, and will announce this one after them.
            if isInSync, let previous = pool.entryWithPredecessor(item.hash)?.predecessor,
                known[previous, column] == .unknown
            {
                continue
            }
            guard known.insert(item.hash, column, as: .announced) || item.isRebroadcast else { continue }
            hashes.append(item.hash)
            areNew = areNew && item.isNew
        }
        return (hashes, areNew)
    }
}
