import StarlingBlocks
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Validates the signatures, sender accounts and blobs of a batch of transactions against the state of a head. The pool
/// checks for conflicts between transactions, and the executor checks their content.
struct AdmissionJob: Sendable {
    let store: ChainStore
    let config: ChainConfig
    let head: ChainHead
    /// The rules of the next block.
    let rules: PoolHead
    /// Nil if the head state is too old to validate against.
    let accounts: AccountSource?
    /// Nil if the node doesn't execute transactions.
    let executor: (any BlockExecutor)?
    let verifier: (any BlobVerifier)?
    /// An entry has a sender if it is already known, for example from a job that ran before the head changed.
    let entries: [(entry: Admission.Entry, sender: Address?)]

    /// The head's state, in snapshots of the store.
    struct Snapshot {
        /// Nil if the node doesn't have the state.
        let lookup: AccountLookup?
        var state: WorldState
    }

    func run() -> AdmissionResult {
        var snapshot: Snapshot = takeSnapshot()
        return run(on: &snapshot)
    }

    func takeSnapshot() -> Snapshot {
        var lookup = accounts?(head, store)
        var state = WorldState()
        do throws(ExecutionError) { state = try WorldState(after: head.hash, in: store) } catch .stateNotKept {
            // Without a state, `lookup` is nil too, and the executor isn't called.
        } catch {
            if lookup != nil { lookup = { (_) throws(ExecutionError) in throw error } }
        }
        return Snapshot(lookup: lookup, state: state)
    }

    /// - Parameter snapshot: that of any job with the same head.
    func run(on snapshot: inout Snapshot) -> AdmissionResult {
        let lookup: AccountLookup? = snapshot.lookup
        let checked = entries.map { entry, sender -> (Admission.Entry, AdmissionVerdict) in
            var (entry, sender) = (entry, sender)
            do throws(PoolError) {
                // Most transactions in the journal are already mined, so checking that first saves their sender recovery.
                if entry.origin.isJournal, let mined = try mined(entry.transaction) { return (entry, mined) }
                let verdict = try check(&entry, sender: &sender, lookup, &snapshot.state)
                guard entry.origin.peer != nil, case .candidate(let candidate) = verdict,
                    candidate.transaction.nonce < candidate.account.nonce
                else { return (entry, verdict) }
                return (entry, try mined(entry.transaction) ?? verdict)
            } catch {
                return (entry, .rejected(error, sender: sender))
            }
        }
        return AdmissionResult(head: lookup == nil ? nil : head.hash, checked: checked)
    }

    /// The verdict for a transaction that is in the canonical chain; nil for others.
    private func mined(_ transaction: PooledTransaction) throws(PoolError) -> AdmissionVerdict? {
        do throws(StorageError) {
            return try store.transactionLocation(transaction.hash).map { .mined(block: $0.number) }
        } catch {
            throw .notExecutable(.storage(error))
        }
    }

    /// - Parameter known: the sender. If it is nil, it is recovered and set.
    private func check(
        _ entry: inout Admission.Entry, sender known: inout Address?, _ lookup: AccountLookup?,
        _ state: inout WorldState
    ) throws(PoolError) -> AdmissionVerdict {
        let pooled = entry.transaction
        let transaction = pooled.transaction
        let sender: Address
        do throws(ChainError) {
            if let known { sender = known } else { sender = try transaction.sender() }
            known = sender
            // From Amsterdam on, intrinsic gas depends on the sender, so `TransactionPool.check` could only use a lower
            // bound.
            if rules.fork >= .amsterdam {
                try transaction.check(
                    at: rules.fork, chainID: rules.chainID, sender: sender, initCodeSizeLimit: rules.initCodeSizeLimit)
            }
        } catch {
            throw .invalid(error)
        }
        guard let lookup else { return .unchecked(try verified(&entry), sender: sender) }
        let account: PoolAccount
        do throws(ExecutionError) { account = try lookup(sender) } catch { throw .notExecutable(error) }
        // The pool will reject it, taking the sender's other transactions into account, so skip the expensive checks.
        guard transaction.nonce >= account.nonce, transaction.maxCost.map({ $0 <= account.balance }) ?? false else {
            return .candidate(PoolCandidate(pooled, sender: sender, account: account))
        }
        if let error = executorError(for: RecoveredTransaction(transaction, sender: sender), &state) { throw error }
        let authorizations = PoolAuthorization.all(of: transaction, chainID: rules.chainID)
        return .candidate(
            PoolCandidate(try verified(&entry), sender: sender, account: account, authorizations: authorizations))
    }

    /// Checks the sidecar of a blob transaction, and returns the transaction with whole blobs.
    private func verified(_ entry: inout Admission.Entry) throws(PoolError) -> PooledTransaction {
        let pooled = entry.transaction
        guard pooled.transaction.type == .blob else { return pooled }
        guard let sidecar = pooled.sidecar else { throw .blobsUnverified("the transaction has no blob sidecar") }
        try rules.check(sidecar)
        let result: Result<PooledTransaction, PoolError> =
            entry.blobCheck
            ?? Result { () throws(PoolError) in try verify(sidecar, of: pooled, parts: entry.cellParts) }
        entry.blobCheck = result
        return try result.get()
    }

    /// - Parameter parts: the cells that the sidecar has in place of its blobs, if any.
    private func verify(_ sidecar: BlobSidecar, of pooled: PooledTransaction, parts: [CellMask]?) throws(PoolError)
        -> PooledTransaction
    {
        do throws(ChainError) {
            try sidecar.check(hashes: pooled.transaction.blobHashes)
        } catch {
            throw .invalid(error)
        }
        var copy: PooledTransaction? = pooled
        if let parts {
            copy = sidecar.recoveredBlobs(parts: parts.map(\.indices)).flatMap {
                try? PooledTransaction(encoded: pooled.encoded(replacingBlobsBy: $0)[...])
            }
        }
        guard let copy, let recovered = copy.sidecar else { throw .falseBlobs }
        switch try verdict(on: recovered) {
        case .valid: return copy
        case .falseBlobs: throw .falseBlobs
        case .falseProofs: throw .falseProofs
        }
    }

    private func verdict(on sidecar: BlobSidecar) throws(PoolError) -> BlobVerdict {
        guard let verifier else { throw .blobsUnverified("this node has no blob verifier") }
        do throws(BlobVerifierError) {
            return try verifier.verdict(on: sidecar)
        } catch {
            throw .blobsUnverified("\(error)")
        }
    }

    /// Returns the executor's reason for rejecting a transaction, if any. Nonces, balances and fees are left to the
    /// pool, which knows the sender's other transactions.
    private func executorError(for transaction: RecoveredTransaction, _ state: inout WorldState) -> PoolError? {
        guard let executor else { return nil }
        var context = BlockContext(head.header, author: Address())
        context.number &+= 1
        do throws(ExecutionError) {
            try executor.check(transaction, on: &state, in: context, config: config)
            return nil
        } catch {
            switch error {
            case .nonceTooLow, .nonceTooHigh, .insufficientFunds, .maxFeeBelowBaseFee, .maxFeeBelowBlobBaseFee,
                .blockGasLimitReached:
                return nil
            case .invalidTransaction(let error): return .invalid(error)
            case .nonceExhausted, .senderHasCode, .balanceOverflow, .contractCall, .contractCreation, .unsupportedType,
                .unsupportedFork, .systemContract, .refused, .executorFailed, .inTransaction, .stateNotKept, .state,
                .malformedState, .storage, .identity,
                .notExecuting:
                return .notExecutable(error)
            }
        }
    }
}

/// The result of validating one transaction.
enum AdmissionVerdict: Sendable {
    /// It can be offered to the pool.
    case candidate(PoolCandidate)
    /// It passes the stateless checks, but the sender's account is unknown.
    case unchecked(PooledTransaction, sender: Address)
    /// It is in the canonical chain.
    case mined(block: UInt64)
    case rejected(PoolError, sender: Address?)

    /// The sender, if it was recovered.
    var sender: Address? {
        switch self {
        case .candidate(let candidate): candidate.sender
        case .unchecked(_, let sender): sender
        case .rejected(_, let sender): sender
        case .mined: nil
        }
    }
}

struct AdmissionResult: Sendable {
    /// The head whose state was read; nil if none was.
    let head: Hash32?
    let checked: [(entry: Admission.Entry, verdict: AdmissionVerdict)]
}
