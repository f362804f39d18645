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
    ) -> [PoolEntry] {
        var entries: [PoolEntry] = []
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
            guard
                known.insert(item.hash, column)
                    || item.isRebroadcast && !entries.contains(where: { $0.hash == item.hash })
            else {
                continue
            }
            entries.append(entry)
            bytes += entry.transaction.size
        }
        return entries
    }

    /// Takes up to one packet of announcements from the peer's queue.
    ///
    /// - Returns: their transactions, and whether all of them are new. Rebroadcasts and passes over the pool never use
    ///   short IDs, so a rebroadcast also repairs a collision of IDs.
    mutating func nextAnnouncements(
        _ known: inout PeerKnowledge, _ pool: TransactionPool
    ) -> (entries: [PoolEntry], areNew: Bool) {
        let maxCount = EthLimits.packetBytes / Hash32.byteCount
        var entries: [PoolEntry] = []
        entries.reserveCapacity(min(maxCount, announcements.count))
        var areNew: Bool = true
        let isInSync: Bool = sync != nil || needsSync
        while entries.count < maxCount, let item = announcements.popFirst() {
            guard let (entry, predecessor) = pool.entryWithPredecessor(item.hash),
                window?.admits(entry, of: pool) ?? true
            else { continue }
            // The pass over the pool has yet to reach the sender's earlier transactions, and will announce this one after them.
            if isInSync, let predecessor, known[predecessor, column] == .unknown { continue }
            guard known.insert(item.hash, column, as: .announced) || item.isRebroadcast else { continue }
            entries.append(entry)
            areNew = areNew && item.isNew
        }
        return (entries, areNew)
    }
}
