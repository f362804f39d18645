package import StarlingBlocks
package import StarlingPrimitives
package import StarlingSansIO

/// The changes to the pool by one added transaction.
package struct PoolAddition: Sendable {
    /// The hash of the added transaction.
    package let hash: Hash32
    /// Whether it can be executed now.
    package let isReady: Bool
    /// The transactions that became ready, possibly including the added one, by nonce: to be announced.
    package let promoted: [Hash32]
    /// The transaction with the same nonce that it replaced.
    package let replaced: Hash32?
    /// The transactions that were evicted to free capacity for it.
    package let evictions: [PoolRemoval]
}

extension TransactionPool {
    /// Adds a transaction, or throws why the pool refuses it.
    ///
    /// - Parameter wasInBlock: whether it returns from an abandoned block. The sender's count and size limits then
    ///   don't apply, because it may have reached them since with later transactions that depend on this one.
    /// - Complexity: O(log n), and O(sender's transactions) if its nonce isn't the sender's next one.
    package mutating func add(
        _ candidate: PoolCandidate, wasInBlock: Bool = false, now: Instant
    ) throws(PoolError) -> PoolAddition {
        guard !contains(candidate.transaction.hash) else { throw .alreadyKnown }
        try check(candidate.transaction)
        try head.check(candidate.pooled.sidecar)
        let cost = try checkAccount(candidate)
        if limits.isPublic { try checkDelegation(candidate) }
        let displaces = !wasInBlock && fillsGapOfFullShare(candidate)
        try checkReplacement(candidate, isWithinShare: wasInBlock || displaces)
        var evicted = try makeRoom(for: candidate, cost: cost)
        if displaces, fillsGapOfFullShare(candidate), let last = removeLast(of: candidate.sender) {
            evicted.append(last)
        }
        let readyBefore = queue(of: candidate.sender)?.readyCount ?? 0
        let replaced = insert(candidate, cost: cost, now: now)
        let ready = queue(of: candidate.sender)?.ready ?? []
        let isReady = ready.last.map { $0.nonce >= candidate.transaction.nonce } ?? false
        var promoted = ready.dropFirst(readyBefore).map(\.hash)
        // The replacement of a ready transaction makes no other one ready, but is new itself.
        if isReady, !promoted.contains(candidate.transaction.hash) {
            promoted.insert(candidate.transaction.hash, at: 0)
        }
        return PoolAddition(
            hash: candidate.transaction.hash, isReady: isReady, promoted: promoted, replaced: replaced?.hash,
            evictions: evicted)
    }

    /// Checks what can be checked without the state: cheap enough to do before a job recovers the sender.
    package func check(_ transaction: Transaction) throws(PoolError) {
        let limit = limits.maxTransactionBytes
        guard transaction.size <= limit else { throw .oversized(limit: limit) }
        guard transaction.gasLimit <= head.gasLimit else { throw .gasLimitAboveBlock(limit: head.gasLimit) }
        do {
            try transaction.check(
                at: head.fork, chainID: head.chainID, sender: nil, initCodeSizeLimit: head.initCodeSizeLimit)
        } catch {
            throw .invalid(error)
        }
        let minTip = limits.minTip(baseFee: head.baseFee)
        guard transaction.maxPriorityFeePerGas >= minTip else { throw .underpriced(minTip: minTip) }
        guard transaction.maxFeePerBlobGas?.isZero != true || head.blobBaseFee == .zero else {
            throw .blobsUnderpriced(minFee: .one)
        }
    }

    /// Checks nonce and balance, and returns the transaction's cost.
    private func checkAccount(_ candidate: PoolCandidate) throws(PoolError) -> UInt256 {
        let transaction = candidate.transaction
        let queue = queue(of: candidate.sender)
        let account = account(of: candidate)
        guard transaction.nonce >= account.nonce else {
            throw .nonceTooLow(next: account.nonce, found: transaction.nonce)
        }
        guard let cost = transaction.maxCost, cost <= account.balance else {
            throw .insufficientFunds(balance: account.balance, cost: transaction.maxCost ?? .max, earlier: .zero)
        }
        if let sum = queue?.costIfReady(transaction.nonce, cost), sum.cost.map({ $0 > account.balance }) ?? true {
            throw .insufficientFunds(balance: account.balance, cost: cost, earlier: sum.earlier)
        }
        return cost
    }

    /// Applies the pool's rules for delegated accounts (EIP-7702; go-ethereum core/txpool/legacypool, `validateAuth`).
    ///
    /// Others can spend such an account's balance at any time, and so invalidate all of its transactions. It may
    /// therefore pool only the transaction with its next nonce, and replacements of that. For the same reason, an
    /// authorization is refused if its account has several pooled transactions. An authorization with a used nonce
    /// doesn't count: it has no effect, and anyone can replay it.
    private func checkDelegation(_ candidate: PoolCandidate) throws(PoolError) {
        let account = account(of: candidate)
        if account.isDelegated || authorizations.canApply(to: candidate.sender, nonce: account.nonce) {
            let nonce = candidate.transaction.nonce
            let queue = queue(of: candidate.sender)
            guard queue.map({ $0[nonce: nonce] != nil }) ?? (nonce == account.nonce) else { throw .delegatedSender }
        }
        for authorization in candidate.authorizations {
            guard let queue = queue(of: authorization.authority), queue.count > 1 else { continue }
            if authorization.nonce >= queue.account.nonce { throw .authorityReserved }
        }
    }

    /// Whether the sender is at its limit, and the candidate fills the nonce gap before its queued transactions. The
    /// last of those is then evicted; otherwise the sender could send nothing until they expire.
    private func fillsGapOfFullShare(_ candidate: PoolCandidate) -> Bool {
        guard let queue = queue(of: candidate.sender), queue.count >= limits.maxPerSender else { return false }
        let transaction = candidate.transaction
        return transaction.nonce == queue.nextNonce && queue[nonce: transaction.nonce] == nil
            && queue.transactions.last.map { $0.nonce > transaction.nonce } == true
            && queue.bytes + transaction.size <= limits.maxBytesPerSender
    }

    private func checkReplacement(_ candidate: PoolCandidate, isWithinShare: Bool) throws(PoolError) {
        guard let queue = queue(of: candidate.sender) else { return }
        let transaction = candidate.transaction
        guard let old = queue[nonce: transaction.nonce]?.transaction else {
            try checkSenderLimits(queue, transaction, isWithinShare: isWithinShare)
            return
        }
        try limits.checkReplacement(of: old, by: transaction)
        guard queue.bytes - old.size + transaction.size <= limits.maxBytesPerSender else {
            throw .senderLimitReached(limit: limits.maxPerSender)
        }
    }

    private func checkSenderLimits(_ queue: SenderQueue, _ transaction: Transaction, isWithinShare: Bool)
        throws(PoolError)
    {
        let hasRoom = queue.count < limits.maxPerSender && queue.bytes + transaction.size <= limits.maxBytesPerSender
        guard hasRoom || isWithinShare else { throw .senderLimitReached(limit: limits.maxPerSender) }
        if transaction.type == .blob, queue.blobBytes > 0 {
            let limit = limits.maxBlobTransactionsPerSender
            guard queue.transactions.count(where: { $0.blobBytes > 0 }) < limit else {
                throw .senderLimitReached(limit: limit)
            }
        }
        if transaction.nonce > queue.nextNonce, queue.queuedCount >= limits.maxQueuedPerSender {
            throw .senderLimitReached(limit: limits.maxQueuedPerSender)
        }
    }

    /// Evicts lower-ranking transactions until the new one fits. If it can't fit, nothing changes.
    private mutating func makeRoom(for candidate: PoolCandidate, cost: UInt256) throws(PoolError) -> [PoolRemoval] {
        let transaction = candidate.transaction
        let old = queue(of: candidate.sender)?[nonce: transaction.nonce]
        let newcomer = rank(of: candidate, cost: cost)
        let demand = Demand(
            slots: old == nil ? 1 : 0, bytes: transaction.size - (old?.transaction.size ?? 0),
            blobBytes: candidate.pooled.size - transaction.size - (old?.blobBytes ?? 0),
            isQueued: newcomer.standing == .queued)
        var evicted: [PoolRemoval] = []
        while let shortage = shortage(demand) {
            guard let victim = victim(of: shortage), newcomer.outbids(victim.rank),
                !isSacrifice(victim.sender, of: candidate), evicted.count < limits.maxEvictions,
                let removed = removeLast(of: victim.sender)
            else {
                let error = evicted.count < limits.maxEvictions ? refusal(newcomer, shortage) : .poolFull
                for removal in evicted.reversed() { _ = insert(removal.entry, account: removal.account) }
                throw error
            }
            evicted.append(removed)
        }
        return evicted
    }

    /// The rank that the new transaction would have.
    private func rank(of candidate: PoolCandidate, cost: UInt256) -> EvictionRank {
        let transaction = candidate.transaction
        let queue = queue(of: candidate.sender) ?? SenderQueue(account: candidate.account)
        guard transaction.nonce <= queue.nextNonce,
            let prefix = queue.prefix(before: transaction.nonce).adding(transaction, cost: cost)
        else {
            return rank(
                of: transaction, sequence: .max, prefix: nil, count: queue.count + 1,
                bytes: queue.bytes + transaction.size)
        }
        // Ready transactions have no nonce gaps, so this is their number up to the new one.
        let count = Int(clamping: transaction.nonce - queue.account.nonce) + 1
        return rank(of: transaction, sequence: .max, prefix: prefix, count: count, bytes: prefix.bytes)
    }

    /// The capacity that a new transaction needs, less that of the one that it replaces.
    private struct Demand {
        let slots: Int
        let bytes: Int
        let blobBytes: Int
        let isQueued: Bool
    }

    private func shortage(_ demand: Demand) -> Shortage? {
        if count + demand.slots > limits.maxCount || bytes + demand.bytes > limits.maxBytes { return .transactions }
        if demand.blobBytes > 0, blobBytes + demand.blobBytes > limits.maxBlobBytes { return .blobs }
        return demand.isQueued && queuedCount + demand.slots > limits.maxQueued ? .queued : nil
    }

    /// Whether the sender would lose a transaction that must precede the new one, or that the new one replaces.
    private func isSacrifice(_ sender: Address, of candidate: PoolCandidate) -> Bool {
        guard sender == candidate.sender, let last = queue(of: sender)?.transactions.last else { return false }
        return last.nonce <= candidate.transaction.nonce
    }

    /// Why the new transaction doesn't get the slot of the lowest-ranking one.
    private func refusal(_ newcomer: EvictionRank, _ shortage: Shortage) -> PoolError {
        guard let victim = victim(of: shortage)?.rank else { return .poolFull }
        if newcomer.standing != victim.standing || newcomer.standing == .blocked {
            guard newcomer.standing == .blocked, let baseFee = head.baseFee else { return .futureReplacesPending }
            return .blockedWhenFull(baseFee: baseFee)
        }
        if victim.isWithinShare, !newcomer.isWithinShare { return .senderShareReached(slots: limits.slotsPerSender) }
        return .underpriced(minTip: victim.price.adding(.one) ?? .max)
    }
}
