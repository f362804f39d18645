package import StarlingBlocks
package import StarlingExecution
package import StarlingPrimitives

/// The gas limit and base fee that the user of a development chain has chosen. A nil value is derived from the head.
package struct ChosenLimits: Hashable, Sendable {
    package var gasLimit: UInt64?
    /// In wei.
    package var baseFee: UInt256?

    package init() {}

    /// The gas limit of the block after `parent`.
    package func gasLimit(after parent: Header) -> UInt64 { gasLimit ?? parent.gasLimit }

    /// The base fee of the block after `parent`; nil before London.
    package func baseFee(after parent: Header, config: ChainConfig) -> UInt256? {
        guard parent.baseFeePerGas != nil else { return nil }
        return baseFee ?? GasRules.nextBaseFee(parent: parent, config: config)
    }
}

/// The fields and candidate transactions of a development chain's next block.
package struct MiningPlan: Sendable {
    package let timestamp: UInt64
    /// The account that receives the fees.
    package let coinbase: Address
    /// The value of `PREVRANDAO`.
    package let randomness: Hash32
    package let limits: ChosenLimits
    /// In the order in which they are tried.
    package var transactions: [RecoveredTransaction] = []
    /// If false, no block is mined unless a transaction can be executed.
    package var allowsEmptyBlock: Bool = true
    /// Whether transactions are executed a second time, to find their failure reasons and `console.log` calls.
    package var isLogged: Bool = false

    package init(timestamp: UInt64, coinbase: Address, randomness: Hash32, limits: ChosenLimits) {
        (self.timestamp, self.coinbase, self.randomness, self.limits) = (timestamp, coinbase, randomness, limits)
    }
}

/// A transaction in a block that a development chain has mined.
package struct IncludedTransaction: Sendable {
    package let transaction: RecoveredTransaction
    package let gasUsed: UInt64
    /// How it failed; nil if it succeeded, or if `MiningPlan.isLogged` is false.
    package var failure: TransactionResult.Ending?
    package var console: ConsoleCalls = .init()
}
