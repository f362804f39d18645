import Chain
import EthNode
import EthService
import Execution
import Gossip
import KeyValue
import NodeNIO
import Primitives
import StarlingJSONRPC
import Storage

/// Access to the pool and database of the node that a `DevelopmentChain` controls. Errors are thrown as `RPCError`.
struct DevelopmentNode: Sendable {
    let service: NodeService
    let store: ChainStore

    // MARK: Pool

    /// - Parameter sender: the impersonated sender; nil to recover the sender from the signature.
    func submit(_ transaction: PooledTransaction, from sender: Address?) async throws(RPCError) -> Hash32 {
        do throws(SubmissionError) {
            guard let sender else { return try await service.submit(transaction) }
            return try await service.submit(transaction, from: sender)
        } catch {
            throw .failed("\(error)")
        }
    }

    /// All transactions of the pool, in the order of their arrival.
    func pooled() async throws(RPCError) -> [PoolEntry] {
        try await readPool { pool in
            let entries: [PoolEntry] = pool.senders.flatMap { (sender) -> [PoolEntry] in
                let transactions = pool.transactions(of: sender)
                return Array(transactions.ready) + transactions.queued
            }
            return entries.sorted { $0.sequence < $1.sequence }
        }
    }

    /// The transactions that the next block may include, the best first.
    func candidates() async throws(RPCError) -> [RecoveredTransaction] {
        try await readPool { pool in
            pool.candidates(baseFee: pool.head.baseFee, gasLimit: pool.head.gasLimit).map {
                RecoveredTransaction($0.transaction, sender: $0.sender)
            }
        }
    }

    /// Whether the pool has a transaction without a nonce gap, even if it is currently underpriced.
    func hasReadyTransactions() async throws(RPCError) -> Bool { try await readPool { $0.readyCount > 0 } }

    /// Removes transactions from the pool, and returns whether there were any.
    @discardableResult
    func remove(where isRemoved: @Sendable (PoolEntry) -> Bool) async throws(RPCError) -> Bool {
        let entries: [PoolEntry] = try await pooled()
        let kept: [PoolEntry] = entries.filter { !isRemoved($0) }
        guard kept.count < entries.count else { return false }
        try await clearPool()
        await resubmit(kept)
        return true
    }

    func clearPool() async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in try await service.develop { .clearPool($0) } }
    }

    /// Adds transactions that were in the pool before. Those that have become invalid are left out.
    func resubmit(_ entries: [PoolEntry]) async {
        // Each sender's transactions are resubmitted in nonce order, because the pool has less capacity for queued
        // ones.
        var bySender: [Address: [PoolEntry]] = Dictionary(grouping: entries, by: \.sender).mapValues { own in
            own.sorted { $0.transaction.nonce > $1.transaction.nonce }
        }
        for sender in entries.map(\.sender) {
            guard let entry = bySender[sender]?.popLast() else { continue }
            _ = try? await service.submit(entry.pooled, from: sender)
        }
    }

    func setLimits(_ limits: ChosenLimits) async throws(RPCError) {
        try await asking { () async throws(NodeServiceError) in try await service.develop { .setLimits(limits, $0) } }
    }

    private func readPool<Value: Sendable>(
        _ body: @Sendable (TransactionPool) -> Value
    ) async throws(RPCError) -> Value {
        try await asking { () async throws(NodeServiceError) in try await service.chain { body($0.transactionPool) } }
    }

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
