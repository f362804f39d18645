package import StarlingPrimitives

extension LocalTransactions {
    /// Drops the pooled and parked transactions of all senders that aren't allowed, and reports the local ones.
    package mutating func dropSenders(notIn allowed: Set<Address>, from pool: inout TransactionPool) {
        var removed = pool.unchecked.transactions.filter { !allowed.contains($0.sender) }
        removed.sort { $0.sequence < $1.sequence }
        for entry in removed { pool.unchecked.remove(entry.hash) }
        for sender in pool.senders where !allowed.contains(sender) {
            while let removal = pool.removeLast(of: sender) { removed.append(removal.entry) }
        }
        let status = TransactionStatus.dropped(reason: "its sender was removed from the account allowlist")
        for entry in removed where isActive(entry.hash) { finish(entry.transaction, sender: entry.sender, as: status) }
        for sender in parked.addresses.sorted() where !allowed.contains(sender) {
            for transaction in parked.transactions(of: sender) { finish(transaction, sender: sender, as: status) }
        }
    }
}
