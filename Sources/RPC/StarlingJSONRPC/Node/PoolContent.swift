package import Chain
package import EthNode
import Gossip
package import Primitives

/// The transactions in a pool.
package struct PoolContent: Sendable {
    /// Transactions of one account, by nonce.
    package struct Entry: Sendable {
        package var sender: Address
        package var transactions: [Transaction]

        package init(sender: Address, transactions: [Transaction]) {
            self.sender = sender
            self.transactions = transactions
        }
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
    /// The content of a pool by sender, at most `limit` transactions of each kind.
    package init(_ view: PoolView, limit: Int) {
        self.init(view, senders: Set(view.pool.unsortedSenders + view.parked.addresses).sorted(), limit: limit)
    }

    /// The transactions of one account.
    package init(_ view: PoolView, of sender: Address) { self.init(view, senders: [sender], limit: .max) }

    private init(_ view: PoolView, senders: [Address], limit: Int) {
        self.init(pending: [], queued: [])
        var left: (pending: Int, queued: Int, parked: Int) = (limit, limit, min(limit, view.parked.count))
        for sender in senders where left != (0, 0, 0) {
            let (ready, queued) = view.pool.transactions(of: sender)
            Self.add(ready.lazy.map(\.transaction), of: sender, to: &pending, left: &left.pending)
            Self.add(queued.lazy.map(\.transaction), of: sender, to: &self.queued, left: &left.queued)
            Self.add(view.parked.transactions(of: sender), of: sender, to: &parked, left: &left.parked)
        }
    }

    private static func add(
        _ transactions: some Collection<Transaction>, of sender: Address, to entries: inout [Entry], left: inout Int
    ) {
        let taken: [Transaction] = Array(transactions.prefix(left))
        guard !taken.isEmpty else { return }
        left -= taken.count
        entries.append(Entry(sender: sender, transactions: taken))
    }
}
