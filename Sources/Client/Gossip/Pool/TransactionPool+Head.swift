package import StarlingPrimitives
package import StarlingSansIO

/// The changes to the pool by a new head.
package struct PoolChanges: Sendable {
    /// Removed because a block includes them; sorted.
    package var included: [Hash32] = []
    /// Removed for other reasons.
    package var removed: [PoolRemoval] = []
    /// Ready now but not before, by sender, then nonce: to be announced.
    package var promoted: [Hash32] = []
}

extension TransactionPool {
    /// Updates the pool to a new head of the chain. At a hard fork, all transactions are checked against the new rules.
    ///
    /// After a reorganization, add the transactions of the abandoned blocks again; the pool doesn't have them. Until then, all
    /// later ones of their senders are queued. Afterwards, call `evictExcessQueued` to enforce the limit on queued transactions.
    ///
    /// - Parameter included: the transactions of the new blocks.
    /// - Parameter accounts: the accounts in the state of the new head, at least those of the pool's senders that these
    ///   blocks touched.
    /// - Complexity: O(senders log senders) if the prices change.
    package mutating func advance(
        to head: PoolHead, included: [Hash32], accounts: [Address: PoolAccount], now: Instant
    ) -> PoolChanges {
        let isNewFork: Bool = head.fork != self.head.fork
        let affectsAll: Bool = isNewFork || head.gasLimit < self.head.gasLimit
        move(to: head)
        var update = PoolChanges()
        var accounts = accounts
        let gone = Set(included)
        for hash in included {
            guard let transaction = self[hash] else { continue }
            update.included.append(hash)
            guard transaction.isPayable else {
                unchecked.remove(hash)
                continue
            }
            // If the account isn't given, its nonce has increased by at least one.
            guard var account = accounts[transaction.sender] ?? queue(of: transaction.sender)?.account else { continue }
            account.nonce = max(account.nonce, transaction.nonce &+ 1)
            accounts[transaction.sender] = account
        }
        update.included.sort()
        // Most accounts are unchanged.
        let changed = accounts.filter { sender, account in queue(of: sender).map { $0.account != account } ?? false }
        for sender in affectsAll ? senders : changed.keys.sorted() {
            refresh(sender, accounts[sender], gone: gone, isNewFork: isNewFork, into: &update)
        }
        expire(before: now, into: &update)
        dropBlocked(now: now, into: &update)
        return update
    }

    /// Removes and returns the queued transactions beyond their limit.
    package mutating func evictExcessQueued() -> [PoolRemoval] {
        var evicted: [PoolRemoval] = []
        while queuedCount > limits.maxQueued, let last = victim(of: .queued).flatMap({ removeLast(of: $0.sender) }) {
            evicted.append(last)
        }
        return evicted
    }

    private mutating func refresh(
        _ sender: Address, _ account: PoolAccount?, gone: Set<Hash32>, isNewFork: Bool, into update: inout PoolChanges
    ) {
        // No copy of the queue is kept: its transactions are changed in place.
        guard let (old, next) = queue(of: sender).map({ ($0.account, $0.nextNonce) }) else { return }
        let head = head
        let removed = prune(sender) { $0.update(account: account ?? old, head: head, isNewFork: isNewFork) }
        update.removed += removed.filter { !gone.contains($0.entry.hash) }
        let ready = queue(of: sender)?.ready ?? []
        update.promoted += ready.filter { $0.nonce < old.nonce || $0.nonce >= next }.map(\.hash)
    }

    private mutating func expire(before now: Instant, into update: inout PoolChanges) {
        guard queuedCount > 0 else { return }
        let moment = now + .nanoseconds(-limits.queuedLifetime.nanoseconds)
        for sender in queuedSenders where queue(of: sender).map({ $0.queued.contains { $0.added < moment } }) ?? false {
            update.removed += prune(sender) { $0.removeQueued(addedBefore: moment) }
        }
    }

    /// Drops ready transactions that could not be included for a long time: they would keep their slots without ever
    /// paying.
    private mutating func dropBlocked(now: Instant, into update: inout PoolChanges) {
        var since: [Address: Instant] = [:]
        var overdue: [Address] = []
        for sender in blockedSenders {
            let start = blockedSince[sender] ?? now
            if start + limits.blockedLifetime <= now { overdue.append(sender) } else { since[sender] = start }
        }
        blockedSince = since
        let head = head
        for sender in overdue.sorted() {
            update.removed += prune(sender) { $0.removeBlocked(at: head) }
        }
    }
}
