package import StarlingBlocks
package import StarlingEthNode
import StarlingGossip
package import StarlingPrimitives

/// The transactions in a pool.
package struct PoolContent: Sendable {
    /// Transactions of one account, by nonce.
    package struct Entry: Sendable {
        package var sender: Address
        package var transactions: [Transaction]
    }

    /// Transactions that can be executed now.
    package var pending: [Entry]
    /// Transactions that can't be executed yet, for example because of a nonce gap.
    package var queued: [Entry]
    /// Parked transactions: local ones that the pool doesn't accept at present, and that the node keeps to retry.
    package var parked: [Entry] = []

    package init(pending: [Entry], queued: [Entry]) {
        self.pending = pending
        self.queued = queued
    }
}

extension PoolContent {
    /// The content of a pool by sender.
    package init(_ view: PoolView) {
        self.init(view, senders: Set(view.pool.unsortedSenders + view.parked.addresses).sorted())
    }

    /// The transactions of one account.
    package init(_ view: PoolView, of sender: Address) { self.init(view, senders: [sender]) }

    private init(_ view: PoolView, senders: [Address]) {
        self.init(pending: [], queued: [])
        for sender in senders {
            func entry(_ all: [Transaction]) -> [Entry] {
                all.isEmpty ? [] : [Entry(sender: sender, transactions: all)]
            }
            let (ready, waiting) = view.pool.transactions(of: sender)
            pending += entry(ready.map(\.transaction))
            queued += entry(waiting.map(\.transaction))
            parked += entry(Array(view.parked.transactions(of: sender)))
        }
    }
}
