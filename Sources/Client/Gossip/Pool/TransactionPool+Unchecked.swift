package import StarlingBlocks
package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO

// Transactions of senders whose accounts aren't known, because the node doesn't have the state of the chain.
extension TransactionPool {
    /// Keeps an *unchecked* transaction, whose sender's account is unknown, so that it can be forwarded. The caller
    /// must have run `check`, recovered the sender and verified the blobs.
    ///
    /// - Parameter peer: the peer that sent it; nil for a local transaction.
    /// - Throws: `alreadyKnown`; `queueFull` if the peer has sent too many.
    package mutating func relay(
        _ transaction: PooledTransaction, sender: Address, from peer: Peer?, now: Instant
    ) throws(PoolError) {
        guard !contains(transaction.hash) else { throw .alreadyKnown }
        let kept = PoolEntry(
            pooled: transaction, sender: sender, sequence: takeSequence(), added: now, cost: .max, isPayable: false)
        guard unchecked.add(kept, of: peer?.connection, now: now) else { throw .queueFull }
    }

    /// Removes and returns the oldest unchecked transactions, to be passed to `add` once their accounts are known.
    package mutating func takeUnchecked(_ count: Int) -> [PooledTransaction] {
        unchecked.count == 0 ? [] : unchecked.takeOldest(count).map(\.pooled)
    }
}
