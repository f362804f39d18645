package import StarlingBlocks
import StarlingEthCrypto
package import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Reads the state that a block will need on several threads, so that its sequential execution finds that state in the store's cache.
///
/// The block's access list names that state. Without one, each transaction is executed speculatively on the parent's state, and the
/// result is discarded. Either way, a prefetch affects only the speed of an import.
package struct StatePrefetch: Sendable {
    /// Slots of one account, or the account itself.
    private struct Part: Sendable {
        /// The hash of the account's address.
        let account: Hash32
        /// The hashes of the slots; empty for the account itself.
        var slots: ArraySlice<Hash32> = []
        /// Whether to read the trie nodes above the records, instead of their values.
        var readsPaths: Bool = false
    }

    /// With fewer transactions and withdrawals there is little to overlap.
    private static let minItems: Int = 4
    /// The number of cancellation polls after which a speculative run is abandoned: about 10 million gas.
    private static let maxPolls: Int = 100
    private static let slotsPerPart: Int = 32

    private let reader: StateReader
    private let store: any KeyValueStore
    /// Runs transactions speculatively. It is never a wrapper or another virtual machine, which may have side effects.
    private let executor: EVMExecutor?
    private let context: BlockContext
    private let config: ChainConfig

    /// Returns nil if the store can't prefetch, or if the state fits into its cache.
    package init?(
        _ state: WorldState, in store: any KeyValueStore, _ executor: any BlockExecutor, _ context: BlockContext,
        _ config: ChainConfig
    ) {
        guard store.exceedsCache([.accounts, .slots, .trieNodes]) else { return nil }
        reader = state.reader
        self.store = store
        self.executor = executor.contractEVM
        self.context = context
        self.config = config
    }

    /// Starts the prefetch. Returns nil for a small block without a valid access list.
    ///
    /// - Parameters:
    ///   - transactions: the block's transactions.
    ///   - withdrawals: the block's withdrawals.
    ///   - accessList: the list that came with the block (EIP-7928). It is unverified, and may be wrong.
    package func start(_ transactions: SenderRecovery, _ withdrawals: [Withdrawal], accessList: [UInt8]?) -> Prefetch? {
        // Errors are ignored here, because the import reports any that matter.
        if let parts = accessList.flatMap(parts) {
            return store.prefetch(count: parts.count) { try? read(parts[$0]) }
        }
        let count = transactions.count + withdrawals.count
        guard count >= Self.minItems else { return nil }
        return store.prefetch(count: count) { index in
            if index < transactions.count {
                try? execute(transactions.transaction(at: index))
            } else {
                let account = Keccak256.hash(withdrawals[index - transactions.count].address)
                for readsPaths in [false, true] { try? read(Part(account: account, readsPaths: readsPaths)) }
            }
        }
    }

    /// Lists the values before the trie nodes, which are needed only after the last transaction. Returns nil if the list is invalid.
    private func parts(_ accessList: [UInt8]) -> [Part]? {
        var decoder = AccessListDecoder(gasLimit: context.gasLimit, transactionCount: nil)
        decoder.accessed = []
        guard let changes = try? decoder.changes(accessList), let accessed = decoder.accessed else { return nil }
        return accessed.flatMap { Self.parts($0.address, $0.slots, readsPaths: false) }
            + changes.flatMap { Self.parts($0.address, Array($0.slots.keys), readsPaths: true) }
    }

    /// Lists the slots in the order of their table, so that neighbours share its filters and indexes.
    private static func parts(_ address: Address, _ slots: [Hash32], readsPaths: Bool) -> [Part] {
        let (account, hashes) = (Keccak256.hash(address), Keccak256.hashes(of: slots).sorted())
        return [Part(account: account, readsPaths: readsPaths)]
            + stride(from: 0, to: hashes.count, by: slotsPerPart).map {
                Part(account: account, slots: hashes[$0...].prefix(slotsPerPart), readsPaths: readsPaths)
            }
    }

    private func execute(_ recovered: RecoveredTransaction) throws(ExecutionError) {
        var state: WorldState = WorldState(reader)
        // Earlier transactions of the block may raise the sender's nonce and balance.
        var sender: Account = try state.account(recovered.sender) ?? Account()
        sender.nonce = recovered.transaction.nonce
        sender.balance = sender.balance.adding(UInt256(UInt64.max) << 64) ?? sender.balance
        try state.setAccount(sender, at: recovered.sender)
        var options = EVMExecutor.Options()
        options.cachesPrecompiles = true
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
            let slots = state.changedSlots[address].map { Array($0.keys) } ?? []
            for part in Self.parts(address, slots, readsPaths: true) { try? read(part) }
        }
    }

    private func read(_ part: Part) throws(StorageError) {
        switch (part.slots.isEmpty, part.readsPaths) {
        case (true, false): _ = try reader.account(part.account)
        case (true, true): try reader.readPath(to: part.account, in: .zero)
        case (false, false): for slot in part.slots { _ = try reader.slot(slot, of: part.account) }
        case (false, true): for slot in part.slots { try reader.readPath(to: slot, in: part.account) }
        }
    }
}
