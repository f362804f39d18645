public import Chain
public import DevP2P
public import Primitives
public import SansIO

// Transactions of senders whose accounts aren't known, because the node doesn't have the state of the chain.
extension TransactionPool {
    /// Keeps a transaction whose sender's account isn't known, so that it can be passed on. It breaks no rule that `check`
    /// knows, and its sender and blobs are verified.
    ///
    /// - Parameter peer: the peer that sent it; nil for the node's own user.
    /// - Throws: `alreadyKnown`; `queueFull` if the peer has sent too many.
    public mutating func relay(
        _ transaction: PooledTransaction, sender: Address, from peer: Peer?, now: Instant
    ) throws(PoolError) {
        guard !contains(transaction.hash) else { throw .alreadyKnown }
        let kept = PoolEntry(
            pooled: transaction, sender: sender, sequence: takeSequence(), added: now, cost: .max, isPayable: false)
        guard unchecked.add(kept, of: peer?.connection, now: now) else { throw .queueFull }
    }

    /// Removes and returns the oldest of these transactions, to be added properly once accounts are known.
    public mutating func takeUnchecked(_ count: Int) -> [PooledTransaction] {
        unchecked.count == 0 ? [] : unchecked.takeOldest(count).map(\.pooled)
    }
}
