import StarlingBlocks
import StarlingDevP2P
import StarlingExecution
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Admission to the pool, and the handling of rejected transactions.
extension Transactions {
    /// Queues a transaction for validation, unless `precheck` rejects it.
    mutating func enqueue(_ entry: Admission.Entry, _ node: inout ChainContext) {
        if precheck(entry, &node), !admission.enqueue(entry) { reject(entry, .queueFull, &node) }
    }

    /// Runs the checks that need neither the sender nor the state. Rejects the transaction and returns false if one fails.
    mutating func precheck(_ entry: Admission.Entry, _ node: inout ChainContext) -> Bool {
        let transaction = entry.transaction.transaction
        do throws(PoolError) {
            if pool.contains(transaction.hash) { throw .alreadyKnown }
            if transaction.type == .blob, !node.configuration.includesBlobs {
                throw .notExecutable(.unsupportedType(.blob))
            }
            // A previously accepted transaction may be mined, or need parking, which only the job can determine.
            if entry.origin.isNew { try pool.check(transaction) }
            return true
        } catch {
            // Here `underpriced` means below the fixed minimum tip, so unlike the same error from a full pool it is
            // permanent.
            if case .underpriced = error { gossip.reject(transaction.hash, now: node.now) }
            reject(entry, error, &node)
            return false
        }
    }

    mutating func beginAdmission(_ node: inout ChainContext) {
        guard let batch = admission.begin() else { return }
        checks.run(batch.map { ($0, $0.sender) }, rules: pool.head, hasAccounts: hasAccounts(node), &node)
    }

    /// Handles the result of a job that has validated part of a batch.
    mutating func checked(_ part: AdmissionResult, index: Int, _ node: inout ChainContext) {
        guard let result = checks.collect(part, index: index) else { return }
        guard result.head.map({ $0 == node.head.hash }) ?? true else {
            // The accounts are those of an older head, so they must be read again. The recovered senders stay valid.
            let entries: [(Admission.Entry, Address?)] = result.checked.map { ($0.entry, $0.verdict.sender) }
            return checks.run(entries, rules: pool.head, hasAccounts: hasAccounts(node), &node)
        }
        admission.finish()
        admit(result, &node)
    }

    /// Applies verdicts for the current head. Valid transactions enter the pool, and are gossiped.
    mutating func admit(_ result: AdmissionResult, _ node: inout ChainContext) {
        var ready: [Hash32] = []
        for (entry, verdict) in result.checked {
            if let allowedSenders, let sender = verdict.sender, !allowedSenders.contains(sender) {
                // The verdict is omitted so that the transaction is neither parked nor fetched again.
                reject(entry, .senderNotAllowed, &node)
                continue
            }
            do throws(PoolError) {
                let added = try add(verdict, of: entry, now: node.now)
                ready += added
                // Subscribers have already seen reinjected transactions.
                if case .reorganization = entry.origin {} else { readyLog.append(added) }
                accept(entry, sender: verdict.sender, &node)
            } catch {
                reject(entry, error, verdict: verdict, &node)
            }
        }
        node.recordFresh(ready)
        gossip.added(ready, pool: pool, now: node.now)
        if !ready.isEmpty { node.notifyConsensus(.transactionsReady, pool) }
        // The state is available, so transactions that were relayed unchecked can be validated.
        if result.head != nil { checkUnchecked(&node) }
        if result.checked.contains(where: \.entry.origin.isJournal) { updatePool(&node) }
        beginAdmission(&node)
    }

    /// Queues some of the transactions that were relayed unchecked.
    mutating func checkUnchecked(_ node: inout ChainContext) {
        for transaction in pool.takeUnchecked(Admission.batchSize / 2) {
            enqueue(Admission.Entry(transaction: transaction, origin: .unchecked), &node)
        }
    }

    /// Adds a transaction to the pool. Returns the hashes of those to be announced.
    private mutating func add(_ verdict: AdmissionVerdict, of entry: Admission.Entry, now: Instant) throws(PoolError)
        -> [Hash32]
    {
        switch verdict {
        case .rejected(let error, _): throw error
        case .mined:
            let nonce = entry.transaction.transaction.nonce
            throw .nonceTooLow(next: nonce &+ 1, found: nonce)
        case .candidate(let candidate):
            if case .user = entry.origin { try local.checkSubmission(candidate, pool: pool) }
            let addition: PoolAddition =
                if case .reorganization = entry.origin { try reinject(candidate, now: now) } else {
                    try pool.add(candidate, now: now)
                }
            deferFetch(of: local.note(addition, of: candidate), now: now)
            return addition.promoted
        case .unchecked(let transaction, let sender):
            try pool.relay(transaction, sender: sender, from: entry.origin.peer, now: now)
            local.dropEvictedUnchecked(of: &pool)
            return [transaction.hash]
        }
    }

    /// Adds a transaction of an abandoned block back to the pool.
    ///
    /// A reorganization reads the accounts only of senders that were in the pool when it began. For a sender that was
    /// added since, the pool still has the account from the abandoned block, so the candidate's account replaces it.
    private mutating func reinject(_ candidate: PoolCandidate, now: Instant) throws(PoolError) -> PoolAddition {
        do throws(PoolError) {
            return try pool.add(candidate, wasInBlock: true, now: now)
        } catch {
            guard case .nonceTooLow(let next, _) = error, next > candidate.account.nonce else { throw error }
            let changes = pool.advance(
                to: pool.head, included: [], accounts: [candidate.sender: candidate.account], now: now)
            deferFetch(of: local.park(changes.removed), now: now)
            return try pool.add(candidate, wasInBlock: true, now: now)
        }
    }

    /// Schedules a later fetch of peers' transactions that have left the pool, unless their nonces are used.
    mutating func deferFetch(of removed: [PoolCandidate], now: Instant) {
        for candidate in removed { gossip.deferFetch(of: candidate, from: nil, now: now) }
    }

    private mutating func accept(_ entry: Admission.Entry, sender: Address?, _ node: inout ChainContext) {
        let hash = entry.transaction.hash
        switch entry.origin {
        case .peer(let peer):
            gossip.validated(hash, error: nil, from: peer, now: node.now)
            // An unchecked transaction earns no credit, because its sender may be unable to pay.
            guard pool[hash]?.isPayable ?? false else { return }
            node.credit(.firstTransaction, to: peer)
            origins.add(hash, from: peer, at: node.unixTime)
        case .user(let ticket, let index), .journal(let ticket, let index):
            local.track(entry.transaction.transaction, sender: sender, now: node.now)
            gossip.withhold(hash, pool: pool)
            submissions.reply(.success(hash), at: index, of: ticket, &node)
        case .reorganization, .unchecked: break
        }
    }

    /// Handles a transaction that hasn't entered the pool.
    ///
    /// - Parameter verdict: nil if no job has checked it.
    mutating func reject(
        _ entry: Admission.Entry, _ error: PoolError, verdict: AdmissionVerdict? = nil, _ node: inout ChainContext
    ) {
        let transaction = entry.transaction.transaction
        switch entry.origin {
        case .peer(let peer):
            // A lagging peer sends transactions that are already mined, which is no offence.
            if case .mined? = verdict { gossip.included([transaction.hash], now: node.now) }
            gossip.validated(transaction.hash, error: error, from: peer, now: node.now)
            if error == .queueFull { gossip.postpone(transaction, from: peer, now: node.now) }
        case .user(let ticket, let index):
            // A submitter who gets "already known" still relies on the node to track the transaction.
            if error == .alreadyKnown { local.track(transaction, sender: nil, now: node.now) }
            let isKept = error.isTemporary && local.parked[transaction.hash] != nil
            return submissions.reply(.failure(isKept ? .alreadyKnown : error), at: index, of: ticket, &node)
        case .journal(let ticket, let index):
            submissions.reply(.failure(error), at: index, of: ticket, &node)
            if case .mined(let block)? = verdict { return local.noteMined(entry.transaction, block: block) }
        case .reorganization, .unchecked: break
        }
        if entry.origin.peer == nil, local.isActive(transaction.hash) {
            // A parked transaction returns to the pool without an allowlist check, so check its sender before it is
            // parked.
            let isAllowed = allowedSenders.map { (try? transaction.sender()).map($0.contains) ?? true } ?? true
            let error = isAllowed ? error : .senderNotAllowed
            local.handleRejection(of: entry.transaction, error, verdict, sender: verdict?.sender ?? entry.sender)
        } else if error.isTemporary, local.parked[transaction.hash] == nil, case .candidate(let candidate)? = verdict {
            gossip.deferFetch(of: candidate, from: entry.origin.peer, now: node.now)
        }
    }
}

extension LocalTransactions {
    /// Handles a local transaction that was accepted earlier, and couldn't return to the pool.
    fileprivate mutating func handleRejection(
        of pooled: PooledTransaction, _ error: PoolError, _ verdict: AdmissionVerdict?, sender: Address?
    ) {
        guard error != .alreadyKnown else { return }
        let sender = sender ?? (try? pooled.transaction.sender())
        if case .candidate(let candidate)? = verdict {
            // The next review of the parked transactions decides whether to keep it.
            park(candidate)
        } else if let sender, error.isTemporary {
            park(pooled, sender: sender, account: nil)
        } else {
            finish(pooled.transaction, sender: sender, as: .dropped(reason: "\(error)"))
        }
    }
}
