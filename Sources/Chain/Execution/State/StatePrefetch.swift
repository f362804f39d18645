package import Chain
import EthCrypto
package import KeyValue
import Primitives
import Storage

/// Reads the state that a block will need in parallel, so that its sequential execution finds that state in the cache.
///
/// Each transaction is executed speculatively on the parent's state, and the result is discarded. So a prefetch affects only
/// the speed of an import.
package struct StatePrefetch: Sendable {
    /// With fewer transactions and withdrawals there is little to overlap.
    private static let minItems: Int = 4
    /// The number of cancellation polls after which a speculative run is abandoned: about 10 million gas.
    private static let maxPolls: Int = 100

    private let reader: StateReader
    /// Nil for other executors, which may have side effects.
    private let executor: EVMExecutor?
    private let context: BlockContext
    private let config: ChainConfig

    package init(_ state: WorldState, _ executor: any BlockExecutor, _ context: BlockContext, _ config: ChainConfig) {
        (reader, self.executor, self.context, self.config) = (state.reader, executor as? EVMExecutor, context, config)
    }

    /// Returns nil if the block is small, or the store has no use for a prefetch.
    package func start(
        _ transactions: SenderRecovery, _ withdrawals: [Withdrawal], in store: any KeyValueStore
    ) -> Prefetch? {
        let count: Int = transactions.count + withdrawals.count
        guard count >= Self.minItems, let store = store as? any PrefetchingStore else { return nil }
        return store.prefetch([.accounts, .slots, .trieNodes], count: count) { index in
            // The import reports any error that matters.
            if index < transactions.count {
                try? read(transactions.transaction(at: index))
            } else {
                try? read(withdrawals[index - transactions.count].address, slots: [])
            }
        }
    }

    private func read(_ recovered: RecoveredTransaction) throws(ExecutionError) {
        var state: WorldState = WorldState(reader)
        // Earlier transactions of the block may raise the sender's nonce and balance.
        var sender: Account = try state.account(recovered.sender) ?? Account()
        sender.nonce = recovered.transaction.nonce
        sender.balance = sender.balance.adding(UInt256(UInt64.max) << 64) ?? sender.balance
        try state.setAccount(sender, at: recovered.sender)
        var options = EVMExecutor.Options()
        if recovered.mayRunLong {
            // A transaction that is quick in its block may loop for ever on the parent's state.
            var polls = 0
            options.isOver = {
                polls += 1
                return polls > Self.maxPolls
            }
        }
        _ = try? executor?.apply(recovered, on: &state, in: context, gasUsed: 0, config: config, options: options)
        for address in state.changedAccounts.keys where address != context.author {
            try read(address, slots: state.changedSlots[address].map { Array($0.keys) } ?? [])
        }
    }

    /// Reads the trie nodes that change with an account and its slots.
    private func read(_ address: Address, slots: [Hash32]) throws(ExecutionError) {
        let account: Hash32 = Keccak256.hash(address)
        do throws(StorageError) {
            _ = try reader.account(account)
            try reader.readPath(to: account, in: .zero)
            for slot in slots { try reader.readPath(to: Keccak256.hash(slot), in: account) }
        } catch {
            throw .storage(error)
        }
    }
}
