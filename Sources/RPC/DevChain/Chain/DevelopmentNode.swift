import StarlingBlocks
import StarlingEthNode
import StarlingEthRPC
import StarlingEthRuntime
import StarlingExecution
import StarlingGossip
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage

/// Access to the pool and database of the node that a `DevelopmentChain` controls. Errors are thrown as `RPCError`.
struct DevelopmentNode: Sendable {
    let service: NodeService
    let store: ChainStore
    /// Nil for a chain in memory.
    let journal: TransactionJournal?

    // MARK: Pool

    /// - Parameter sender: the impersonated sender; nil to recover the sender from the signature.
    func submit(_ pooled: PooledTransaction, from sender: Address?) async throws(RPCError) -> AcceptedTransaction {
        let rival: PooledTransaction? = try await rival(of: pooled.transaction, from: sender)
        var result: Result<Hash32, SubmissionError> = .success(pooled.hash)
        do throws(SubmissionError) {
            if let sender {
                _ = try await service.submit(pooled, from: sender)
            } else {
                _ = try await service.submit(pooled)
            }
        } catch {
            result = .failure(error)
            guard result.isAcceptance else { throw .failed("\(error)") }
        }
        return AcceptedTransaction(transaction: pooled, result: result, replaced: rival)
    }

    /// Returns the pooled or parked transaction with the same sender and nonce.
    private func rival(
        of transaction: Transaction, from sender: Address?
    ) async throws(RPCError) -> PooledTransaction? {
        // Recovering the sender is slow, so it must not block the node, and is skipped if no transaction waits.
        guard try await readView({ $0.pool.count + $0.parked.count > 0 }),
            let sender = sender ?? (try? transaction.sender())
        else { return nil }
        return try await readView { view in
            let own = view.pool.transactions(of: sender)
            let waiting = (own.ready + own.queued).map(\.transaction) + view.parked.transactions(of: sender)
            return waiting.first { $0.nonce == transaction.nonce }.flatMap { view.pooled($0.hash) }
        }
    }

    /// Undoes a submission, which is safe because the chain has no peers.
    func withdraw(_ accepted: AcceptedTransaction) async throws(RPCError) {
        try await remove([accepted.hash], restoring: accepted.replaced.map { [$0] } ?? [])
    }

    /// The pooled and parked transactions.
    func waiting() async throws(RPCError) -> [WaitingTransaction] {
        try await readView { WaitingTransaction.all(in: $0) }
    }

    /// The transactions that the next block may include, the best first.
    func candidates() async throws(RPCError) -> [RecoveredTransaction] {
        try await readPool { pool in
            pool.candidates(baseFee: pool.head.baseFee, gasLimit: pool.head.gasLimit).map {
                RecoveredTransaction($0.transaction, sender: $0.sender)
            }
        }
    }

    /// Whether the blocks after `head` will be empty. Falling fees may make underpriced transactions executable.
    func staysEmpty(after head: Header, nextBaseFee: UInt256?) async throws(RPCError) -> Bool {
        guard head.transactionsRoot == .emptyTrieRoot else { return false }
        if nextBaseFee == head.baseFeePerGas, head.excessBlobGas ?? 0 == 0 { return true }
        return try await readPool { $0.readyCount == 0 }
    }

    /// Removes pooled and parked transactions, and returns whether there were any.
    func remove(where isRemoved: @Sendable (WaitingTransaction) -> Bool) async throws(RPCError) -> Bool {
        let hashes = Set(try await waiting().filter(isRemoved).map(\.hash))
        if !hashes.isEmpty { try await remove(hashes) }
        return !hashes.isEmpty
    }

    /// - Parameter replaced: the transactions that the removed ones have replaced, which return to the pool.
    private func remove(_ hashes: Set<Hash32>, restoring replaced: [PooledTransaction] = []) async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in
            try await service.develop { .remove(hashes, $0) }
            try await service.restore(replaced)
        }
        await pruneJournal()
    }

    func clearPool() async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in try await service.develop { .clearPool($0) } }
    }

    func setLimits(_ limits: ChosenLimits) async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in try await service.develop { .setLimits(limits, $0) } }
    }

    private func readPool<Value: Sendable>(
        _ body: @Sendable (TransactionPool) -> Value
    ) async throws(RPCError) -> Value {
        try await readView { body($0.pool) }
    }

    private func readView<Value: Sendable>(_ body: @Sendable (PoolView) -> Value) async throws(RPCError) -> Value {
        try await asking { () async throws(NodeServiceError) in try await service.chain { body(PoolView(of: $0)) } }
    }

    // MARK: Journal

    /// Resubmits the transactions that were pending when the node stopped, in the order of their arrival.
    func restorePool() async throws(NodeServiceError) {
        try await service.restore(journal?.transactions() ?? [])
        await pruneJournal()
    }

    /// Journals a transaction that the pool has accepted. If that fails, a new one is withdrawn.
    func record(_ accepted: AcceptedTransaction) async throws(RPCError) -> AcceptedTransaction {
        var recorded: AcceptedTransaction = accepted
        do throws(JournalError) {
            recorded.sync = try await write(service.toJournal([accepted.transaction], after: [accepted.result]))
        } catch {
            guard accepted.isNew else { throw error.response(for: accepted.hash) }
            try await withdraw(accepted)
            throw error.refusal
        }
        return recorded
    }

    /// Fills the empty pool with a snapshot's transactions, which replace those in the journal.
    func refillPool(with transactions: [PooledTransaction]) async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in try await service.restore(transactions) }
        do throws(JournalError) { try await write(transactions)?.wait() } catch {
            throw .failed("the snapshot is restored, but its pending transactions can't be stored: \(error)")
        }
        await pruneJournal()
    }

    /// Writes those of the transactions that are pending to the journal. A mined one is stored with its block.
    private func write(_ transactions: [PooledTransaction]) async throws(JournalError) -> SyncRound? {
        guard let journal else { return nil }
        let kept: [Hash32: Hash32] = await pending(transactions.map(\.hash))
        return try await journal.write(transactions.filter { kept[$0.hash] == $0.hash }, pooled: pending)
    }

    /// Removes all but the pending transactions from the journal, so that a restart doesn't revive those that were
    /// dropped, or discarded with their blocks.
    func pruneJournal() async { await journal?.rotate(pending) }

    private var pending: TransactionJournal.Pooled { service.journalQuery { $0.transaction($1) != nil } }

    // MARK: Chain

    func change(_ change: DevelopmentChange) async throws(RPCError) -> DevelopmentResult {
        let result: Result<DevelopmentResult, ExecutionError> = try await asking { () async throws(NodeServiceError) in
            try await service.develop { .change(change, $0) }
        }
        switch result {
        case .success(let result): return result
        case .failure(.refused(let why)): throw .failed(why)
        case .failure(let error): throw .internalError("\(error)")
        }
    }

    func read<Value>(_ body: (ChainStore) throws(StorageError) -> Value) throws(RPCError) -> Value {
        do throws(StorageError) { return try body(store) } catch { throw .internalError("\(error)") }
    }

    func block(_ number: UInt64) throws(RPCError) -> BlockID {
        try read { (store) throws(StorageError) in BlockID(number: number, hash: try store.canonicalHeader(number).hash)
        }
    }

    func canonicalBlock(_ hash: Hash32) throws(RPCError) -> BlockID {
        let number: UInt64? = try read { (store) throws(StorageError) in
            try store.isCanonical(hash) ? try store.number(of: hash) : nil
        }
        guard let number else { throw .failed("block \(hash) isn't in the chain") }
        return BlockID(number: number, hash: hash)
    }

    /// The canonical blocks after `ancestor` that have logs, by ascending number.
    ///
    /// If they exceed `RewindLog.maxBytes`, only the oldest are returned.
    func blocksWithLogs(after ancestor: UInt64) throws(RPCError) -> [RewindLog.RemovedBlock] {
        try read { (store) throws(StorageError) in
            var blocks: [RewindLog.RemovedBlock] = []
            var (number, bytes): (UInt64, Int) = (ancestor + 1, 0)
            while bytes < RewindLog.maxBytes, let hash = try store.canonicalHash(number) {
                number += 1
                guard let receipts = try store.receipts(hash), receipts.contains(where: { !$0.logs.isEmpty }),
                    let block = try store.block(hash)
                else { continue }
                blocks.append(RewindLog.RemovedBlock(block: block, receipts: receipts))
                bytes += blocks[blocks.count - 1].heldBytes
            }
            return blocks
        }
    }

    private func asking<Answer>(_ body: () async throws(NodeServiceError) -> Answer) async throws(RPCError) -> Answer {
        do throws(NodeServiceError) { return try await body() } catch { throw .internalError("\(error)") }
    }
}
