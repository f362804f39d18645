import StarlingBlocks
import StarlingEthNode
import StarlingGossip
import StarlingPrimitives

/// A transaction that a development chain has accepted and not mined yet.
struct WaitingTransaction: Sendable {
    let pooled: PooledTransaction
    let sender: Address

    var hash: Hash32 { pooled.hash }

    /// Returns the pooled transactions in the order of their arrival, and then the parked ones.
    static func all(in view: PoolView) -> [WaitingTransaction] {
        let entries = view.pool.senders.flatMap { (sender) -> [PoolEntry] in
            let transactions = view.pool.transactions(of: sender)
            return Array(transactions.ready) + transactions.queued
        }
        var all = entries.sorted { $0.sequence < $1.sequence }.map { Self(pooled: $0.pooled, sender: $0.sender) }
        for sender in view.parked.addresses.sorted() {
            let parked = view.parked.transactions(of: sender).compactMap { view.pooled($0.hash) }
            all += parked.map { Self(pooled: $0, sender: sender) }
        }
        return all
    }
}
