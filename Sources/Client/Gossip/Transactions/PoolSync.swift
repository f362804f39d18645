import StarlingPrimitives

/// A cursor over the ready and unchecked transactions of a pool, for announcing all of them to one peer (a *pass*).
///
/// It goes sender by sender, in nonce order. It reads each sender's transactions when it gets there, so it also covers
/// those that have arrived since it began.
struct PoolSync: Sendable {
    /// The remaining senders, the next one last.
    private var senders: [Address]
    /// The next nonce of that sender.
    private var nonce: UInt64 = 0
    /// The remaining unchecked transactions, the next one last.
    private var unchecked: [Hash32]

    /// - Complexity: O(senders log senders).
    init(_ pool: TransactionPool) {
        senders = pool.firstReady.map { ($0.sequence, $0.sender) }.sorted(by: >).map(\.1)
        unchecked = pool.unchecked.transactions.map { ($0.sequence, $0.hash) }.sorted(by: >).map(\.1)
    }

    var isFinished: Bool { senders.isEmpty && unchecked.isEmpty }

    /// Returns the next hashes, at most `limit`.
    mutating func next(_ limit: Int, of pool: TransactionPool) -> [Hash32] {
        var hashes: [Hash32] = []
        while hashes.count < limit, let sender = senders.last {
            let ready: ArraySlice<PoolEntry> = pool.queue(of: sender)?.ready(from: nonce) ?? []
            let taken: ArraySlice<PoolEntry> = ready.prefix(limit - hashes.count)
            hashes += taken.lazy.map(\.hash)
            if taken.count < ready.count {
                nonce = ready[taken.endIndex].nonce
            } else {
                senders.removeLast()
                nonce = 0
            }
        }
        while hashes.count < limit, let hash = unchecked.popLast() { hashes.append(hash) }
        return hashes
    }
}
