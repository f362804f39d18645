public import StarlingBlocks
public import StarlingPrimitives

/// The result of a transaction, as a `ContractExecutor` reports it.
public struct TransactionResult: Hashable, Sendable {
    /// How a transaction ends.
    public enum Ending: Hashable, Sendable {
        /// The call succeeded with this output.
        case returned([UInt8])
        /// The call reverted with this data, usually Solidity's `Error(string)`.
        case reverted([UInt8])
        /// Execution halted exceptionally, for example out of gas.
        case halted(String)
    }

    /// How the transaction ended. The sender pays for the gas in every case.
    public var ending: Ending
    /// The gas used, after refunds.
    public var gasUsed: UInt64
    /// The gas used before refunds; equal to `gasUsed` if the executor doesn't report it.
    package var gasBeforeRefunds: UInt64
    /// Zero if the executor doesn't report it.
    package var settlement: GasSettlement = .init()
    /// The logs, in order; empty unless the call succeeded.
    public var logs: [Log]
    /// The new values of the accounts that have changed, those of sender and author included.
    public var changes: [AccountChange]
    /// The accounts to delete, with their storage, before `changes` are applied.
    public var removed: [Address]

    public init(
        _ ending: Ending, gasUsed: UInt64, logs: [Log] = [], changes: [AccountChange] = [], removed: [Address] = []
    ) {
        self.ending = ending
        self.gasUsed = gasUsed
        gasBeforeRefunds = gasUsed
        self.logs = logs
        self.changes = changes
        self.removed = removed
    }
}

/// A transaction's gas by kind (EIP-8037).
package struct GasSettlement: Hashable, Sendable {
    /// The execution gas and the state gas that count toward the block's limits.
    package var execution: UInt64 = 0
    package var state: UInt64 = 0
    /// The refund, after its cap (EIP-3529).
    package var refund: UInt64 = 0
}
