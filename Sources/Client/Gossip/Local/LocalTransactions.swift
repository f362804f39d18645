import DequeModule
package import StarlingBlocks
package import StarlingPrimitives
package import StarlingSansIO

/// Tracks each local transaction (one submitted to this node directly) until it is mined, replaced or dropped.
///
/// The user won't send it again, and if it were lost, its sender's later nonces would never be mined. It has no
/// privilege in the pool, because a public JSON-RPC endpoint would give that to anybody. Instead it is *parked* outside
/// the pool (`ParkedTransactions`) when it is evicted or refused, and readmitted when the pool can take it.
///
///     accepted -> pooled <-> parked
///                   |  ^       |
///                   v  |       v
///                   mined    replaced, dropped
package struct LocalTransactions: Sendable {
    /// The mined transactions, local or not, that `reclaim` drops.
    package var unwanted: Set<Hash32> = []
    /// The time from acceptance until a parked transaction expires. With an `Obstacle` that isn't transient, such as a
    /// nonce gap or a lack of funds, `PoolLimits.queuedLifetime` applies instead.
    private static let lifetime: Duration = .seconds(24 * 3_600)
    private static let maxReadmittedAtOnce: Int = 4_096
    private static let expiryInterval: Duration = .seconds(60)

    /// A transaction whose nonce has been used on chain, although the node hasn't seen the transaction in a block.
    package struct Superseded: Sendable {
        package let pooled: PooledTransaction
        package let sender: Address

        package var transaction: Transaction { pooled.transaction }
    }

    /// The acceptance time of each *active* transaction: one that is pooled, being validated, or superseded and
    /// awaiting its final status.
    private var active: [Hash32: Instant] = [:]
    package private(set) var parked: ParkedTransactions = ParkedTransactions()
    private var mined: RecentlyMined = RecentlyMined()
    private var history: OutcomeHistory = OutcomeHistory()
    private var report: LocalTransactionReport = LocalTransactionReport()
    private var superseded: [Superseded] = []
    private var nextExpiry: Instant?
    /// The fork against whose rules all parked transactions were checked.
    private var checkedFork: Fork?
    /// Whether a submission was refused for lack of parking capacity since the last block.
    private var hasRefused: Bool = false
    /// The number of dropped transactions since the start.
    package private(set) var droppedCount: UInt64 = 0

    package init() {}

    /// Forgets all transactions, except for the sidecars of mined ones.
    package mutating func clear() {
        let kept = mined
        self = LocalTransactions()
        mined = kept
        mined.clearLocals()
    }

    /// Removes pooled and parked transactions without a report, as if they had never been submitted.
    package mutating func forget(_ hashes: Set<Hash32>, in pool: inout TransactionPool) {
        for sender in Set(hashes.compactMap { pool[$0]?.sender }).sorted() {
            _ = pool.prune(sender) { $0.removeAll { hashes.contains($0.hash) } }
        }
        for hash in hashes {
            active[hash] = nil
            parked.remove(hash)
        }
    }

    // MARK: Queries

    package var minedWithSidecars: [PooledTransaction] { mined.withSidecars }

    /// Whether a transaction is local, and not parked, mined, replaced or dropped.
    package func isActive(_ hash: Hash32) -> Bool { active[hash] != nil }

    /// Whether a transaction must survive a restart.
    package func keeps(_ hash: Hash32) -> Bool { isActive(hash) || parked[hash] != nil || mined.isLocal(hash) }

    /// Returns the status of a transaction that isn't in the chain; nil if it is unknown.
    package func status(of hash: Hash32, in pool: TransactionPool) -> TransactionStatus? {
        if let entry = pool[hash] {
            guard entry.isPayable else { return .queued(reason: "relayed unchecked: the node has no current state") }
            return pool.queue(of: entry.sender)?.status(of: entry, at: pool.head)
        }
        // A reorganization changes the chain a moment before the pool.
        if isActive(hash) || mined.isLocal(hash) { return .pending(reason: "being validated again") }
        return parked.reason(for: hash, in: pool).map { .parked(reason: $0) } ?? history[hash]
    }

    /// The nonce after a sender's transactions that will be mined without further action; nil if there are none.
    package func nextNonce(of sender: Address, in pool: TransactionPool) -> UInt64? {
        parked.firstObstacle(of: sender, in: pool) { !$0.isTransient }?.nonce ?? pool.nextNonce(of: sender)
    }

    package mutating func takeReport() -> LocalTransactionReport? {
        guard !report.isEmpty else { return nil }
        defer { report = LocalTransactionReport() }
        return report
    }

    /// Removes and returns the transactions whose outcome must be looked up in the chain. Call `finish`, `noteMined`,
    /// `noteReplaced` or `postpone` for each.
    package mutating func takeSuperseded() -> [Superseded] {
        defer { superseded = [] }
        return superseded
    }

    /// Keeps a transaction whose lookup has failed for the next `takeSuperseded`.
    package mutating func postpone(_ item: Superseded) { superseded.append(item) }

    // MARK: Entering and leaving the pool

    /// Checks that the node can keep a new submission even if the pool evicts it.
    package mutating func checkSubmission(_ candidate: PoolCandidate, pool: TransactionPool) throws(PoolError) {
        guard parked.count > 0 else { return }
        if let old = parked.entry(of: candidate.sender, nonce: candidate.transaction.nonce)?.transaction {
            let obstacle: Obstacle? = TransactionSummary(old).obstacle(
                at: pool.head, balance: candidate.account.balance)
            // A parked transaction that can't be mined as it is may be replaced at any price.
            guard old.hash != candidate.transaction.hash, obstacle?.isTransient ?? true,
                (try? pool.head.checkRules(old, sender: candidate.sender)) != nil
            else { return }
            return try pool.limits.checkReplacement(of: old.transaction, by: candidate.transaction)
        }
        // The sender's parked transactions may be waiting for this nonce, so no limit applies.
        if let first = parked.sender(candidate.sender)?.entries.first, candidate.transaction.nonce < first.nonce {
            return
        }
        if parked.isShareFull(of: candidate.sender) {
            throw .senderLimitReached(limit: ParkedTransactions.maxCount / ParkedTransactions.fullShares)
        }
        hasRefused = hasRefused || parked.isFull
        if parked.isFull { throw .poolFull }
    }

    /// Begins to track a transaction that is in the pool, or being validated for it.
    ///
    /// - Parameter sender: if it is given, the transaction replaces a parked one with its nonce.
    package mutating func track(_ transaction: Transaction, sender: Address?, now: Instant) {
        let hash: Hash32 = transaction.hash
        active[hash] = active[hash] ?? parked.remove(hash)?.accepted ?? now
        if !history.isEmpty { history[hash] = nil }
        guard parked.count > 0, let sender, let old = parked.entry(of: sender, nonce: transaction.nonce) else { return }
        finish(old.transaction.transaction, sender: sender, as: .replaced(by: hash))
    }

    /// Handles the side effects of adding a transaction to the pool.
    ///
    /// - Returns: the evicted transactions that aren't local.
    package mutating func note(_ addition: PoolAddition, of candidate: PoolCandidate) -> [PoolCandidate] {
        if let parked = parked.remove(addition.hash) { active[addition.hash] = parked.accepted }
        if let old = addition.replaced, isActive(old) {
            finish(old, nonce: candidate.transaction.nonce, sender: candidate.sender, as: .replaced(by: addition.hash))
        }
        return park(addition.evictions)
    }

    /// Parks the local transactions among those that have left the pool, and returns the others.
    package mutating func park(_ removals: [PoolRemoval]) -> [PoolCandidate] {
        removals.compactMap { removal in
            let entry: PoolEntry = removal.entry
            guard isActive(entry.hash) else {
                return PoolCandidate(entry.pooled, sender: entry.sender, account: removal.account)
            }
            park(entry.pooled, sender: entry.sender, account: removal.account, authorizations: entry.authorizations)
            return nil
        }
    }

    /// Parks an active transaction that the pool has refused.
    package mutating func park(_ candidate: PoolCandidate) {
        park(
            candidate.pooled, sender: candidate.sender, account: candidate.account,
            authorizations: candidate.authorizations)
    }

    /// Parks an active transaction. Of two with the same nonce, the one that was accepted later stays.
    ///
    /// - Parameter account: nil if it hasn't been read.
    package mutating func park(
        _ pooled: PooledTransaction, sender: Address, account: PoolAccount?, authorizations: [PoolAuthorization] = []
    ) {
        guard let accepted = active.removeValue(forKey: pooled.hash) else { return }
        if let other = parked.entry(of: sender, nonce: pooled.transaction.nonce) {
            guard other.accepted <= accepted else {
                return finish(pooled.transaction, sender: sender, as: .replaced(by: other.transaction.hash))
            }
            finish(other.transaction.transaction, sender: sender, as: .replaced(by: pooled.hash))
        }
        parked.insert(
            .init(transaction: pooled, authorizations: authorizations, accepted: accepted), sender: sender,
            account: account)
    }

    /// Drops the local transactions that were evicted from the pool's `UncheckedTransactions`.
    package mutating func dropEvictedUnchecked(of pool: inout TransactionPool) {
        for entry in pool.unchecked.takeEvictedLocals() where isActive(entry.hash) {
            let reason: String = "evicted: the node has no current state, and relays a limited number of transactions"
            finish(entry.transaction, sender: entry.sender, as: .dropped(reason: reason))
        }
    }

    /// Ends the tracking of a transaction that is replaced or dropped, and reports that.
    package mutating func finish(_ transaction: Transaction, sender: Address?, as status: TransactionStatus) {
        finish(transaction.hash, nonce: transaction.nonce, sender: sender, as: status)
    }

    private mutating func finish(_ hash: Hash32, nonce: UInt64, sender: Address?, as status: TransactionStatus) {
        active[hash] = nil
        parked.remove(hash)
        history[hash] = status
        if case .dropped = status { droppedCount += 1 }
        report.outcomes.append(.init(hash: hash, nonce: nonce, sender: sender, status: status))
    }

    // MARK: The chain

    /// Notes the transactions of new blocks. Call this while the pool still has them, for their sidecars.
    package mutating func noteMined(_ transactions: [Transaction], block: UInt64, pool: TransactionPool) {
        for transaction in transactions {
            let hash: Hash32 = transaction.hash
            let old: PooledTransaction? = parked.remove(hash)?.transaction
            let isRevived: Bool = !history.isEmpty && history[hash] != nil
            if isRevived {
                history[hash] = nil
                report.revived.append(PooledTransaction(transaction))
            }
            let withBlobs: PooledTransaction? = transaction.type == .blob ? old ?? pool[hash]?.pooled : nil
            if old != nil || isRevived || !active.isEmpty && active.removeValue(forKey: hash) != nil {
                mined.addLocal(hash, block: block, bytes: withBlobs?.size ?? transaction.size)
            }
            if let withBlobs { mined.addSidecar(of: withBlobs, block: block) }
        }
    }

    /// Notes that a restored transaction was found in the chain. If its block came during the restore, only the sidecar is new.
    package mutating func noteMined(_ pooled: PooledTransaction, block: UInt64) {
        if active.removeValue(forKey: pooled.hash) != nil {
            mined.addLocal(pooled.hash, block: block, bytes: pooled.size)
        }
        mined.addSidecar(of: pooled, block: block)
    }

    /// Reports a transaction as replaced by a mined one. It is revived if a reorganization removes its replacement.
    package mutating func noteReplaced(_ item: Superseded, by rival: Hash32?) {
        finish(item.transaction, sender: item.sender, as: .replaced(by: rival))
        if let rival { mined.addReplaced(item.pooled, by: rival) }
    }

    /// Returns the transactions of abandoned blocks that can go back to the pool, and the local ones that they had
    /// replaced. Blob transactions get their sidecars back, and are omitted if those are gone. Local transactions
    /// become active again.
    package mutating func reclaim(_ abandoned: [Transaction], now: Instant) -> [PooledTransaction] {
        let revived = mined.takeReplaced(by: abandoned.filter { !unwanted.contains($0.hash) })
        for pooled in revived {
            track(pooled.transaction, sender: nil, now: now)
            report.revived.append(pooled)
        }
        return revived
            + mined.remove(abandoned).compactMap { pooled, isLocal in
                if isLocal { active[pooled.hash] = now }
                let isUnwanted: Bool = unwanted.contains(pooled.hash)
                guard isUnwanted || pooled.transaction.type == .blob && pooled.sidecar == nil else { return pooled }
                let cause: String = isUnwanted ? "the operator has dropped it" : "the node no longer has its blobs"
                let reason: String = "its block has left the chain, and \(cause); send it again"
                if isLocal {
                    finish(pooled.transaction, sender: try? pooled.transaction.sender(), as: .dropped(reason: reason))
                }
                return nil
            }
    }

    /// Updates the parked transactions to a new head, and removes those that can't be mined any more or have expired.
    ///
    /// - Parameters:
    ///   - finalized: the number of the newest block that a reorganization won't remove.
    ///   - isForkFinal: whether the head block already has the fork of `pool.head`. Before that, a block with the old
    ///     rules may still follow.
    package mutating func headChanged(
        accounts: [Address: PoolAccount], finalized: UInt64, isForkFinal: Bool, pool: TransactionPool, now: Instant
    ) {
        mined.finalize(upTo: finalized, retainsBlobs: pool.limits.retainsBlobs)
        parked.update(accounts: accounts)
        let isExpiryDue: Bool = hasRefused || nextExpiry.map { $0 <= now } ?? true
        for address in parked.addresses.sorted() {
            guard let account = pool.queue(of: address)?.account ?? parked.sender(address)?.account else { continue }
            while let first = parked.sender(address)?.entries.first, first.nonce < account.nonce {
                parked.remove(first.transaction.hash)
                active[first.transaction.hash] = first.accepted
                superseded.append(Superseded(pooled: first.transaction, sender: address))
            }
            if isForkFinal, pool.head.fork != checkedFork || isExpiryDue { dropInvalid(of: address, at: pool.head) }
            if isExpiryDue { expire(address, pool: pool, now: now) }
        }
        if isForkFinal { checkedFork = pool.head.fork }
        if isExpiryDue { (nextExpiry, hasRefused) = (now + Self.expiryInterval, false) }
    }

    private mutating func dropInvalid(of address: Address, at head: PoolHead) {
        for entry in parked.sender(address)?.entries ?? [] {
            do throws(PoolError) {
                try head.checkRules(entry.transaction, sender: address)
            } catch {
                guard !error.isTemporary else { continue }
                let reason: String = "invalid since the \(head.fork) hard fork: \(error)"
                finish(entry.transaction.transaction, sender: address, as: .dropped(reason: reason))
            }
        }
    }

    /// Drops transactions that have waited too long. If new submissions are being refused, it also drops those that no
    /// block could include now: otherwise transactions that cost nothing could keep all others out.
    private mutating func expire(_ address: Address, pool: TransactionPool, now: Instant) {
        guard let (nonce, obstacle) = parked.firstObstacle(of: address, in: pool) else { return }
        for entry in parked.sender(address)?.entries.reversed() ?? [] {
            let isBlocked: Bool = entry.nonce >= nonce
            let lifetime: Duration = isBlocked && !obstacle.isTransient ? pool.limits.queuedLifetime : Self.lifetime
            let isCrowdedOut: Bool = isBlocked && hasRefused && parked.isNearlyFull
            guard isCrowdedOut || now - entry.accepted > lifetime else { continue }
            let cause: String =
                isCrowdedOut ? "too many transactions are parked" : "expired after \(lifetime.components.seconds) s"
            let why: String =
                isBlocked ? obstacle.explanation(at: nonce, for: entry.nonce) : parked.refusal(of: address)
            finish(entry.transaction.transaction, sender: address, as: .dropped(reason: "\(cause): \(why)"))
        }
    }

    /// Moves as many parked transactions into the pool as it accepts, round-robin by sender and lowest nonce first.
    ///
    /// - Returns: those that have entered the pool, those that have become ready, and the evicted ones that aren't local.
    package mutating func readmit(
        into pool: inout TransactionPool, now: Instant
    ) -> (added: [Hash32], promoted: [Hash32], evicted: [PoolCandidate]) {
        var result: (added: [Hash32], promoted: [Hash32], evicted: [PoolCandidate]) = ([], [], [])
        var turns: Deque<(address: Address, nonce: UInt64)> = Deque(
            parked.addresses.sorted().map { (address: $0, nonce: UInt64(0)) })
        while result.added.count < Self.maxReadmittedAtOnce, let (address, nonce) = turns.popFirst() {
            guard let candidate = parked.next(of: address, from: nonce, for: pool) else { continue }
            do throws(PoolError) {
                let addition: PoolAddition = try pool.add(candidate, now: now)
                result.added.append(addition.hash)
                result.promoted += addition.promoted
                result.evicted += note(addition, of: candidate)
            } catch {
                parked.note(error, of: address)
                // A rival with the same nonce is in the pool, so later nonces can follow. The chain decides between the two.
                guard case .replacementUnderpriced = error else { continue }
            }
            turns.append((address, candidate.transaction.nonce + 1))
        }
        return result
    }
}
