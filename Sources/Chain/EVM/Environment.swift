package import StarlingBlocks
package import StarlingPrimitives

/// The block and transaction context of an execution, and its fork rules.
package struct Environment: Sendable {
    /// The fork that determines the opcodes and gas costs.
    package var fork: Fork
    package var chainID: UInt64
    /// Whether SSTORE uses the net gas metering of EIP-1283, which Constantinople added and Petersburg removed.
    package var hasFirstNetStores = false
    /// Whether Amsterdam follows the draft of August 2026.
    package var isAmsterdamDraft: Bool = false

    /// The block number.
    package var number: UInt64 = 0
    /// Seconds since the Unix epoch.
    package var timestamp: UInt64 = 0
    package var gasLimit: UInt64 = 0
    /// In wei per unit of gas; zero before London.
    package var baseFee = UInt256.zero
    /// In wei per unit of blob gas; zero before Cancun.
    package var blobBaseFee = UInt256.zero
    /// The fee recipient, which COINBASE returns.
    package var author = Address.zero
    /// The difficulty, or PREVRANDAO since the merge (EIP-4399).
    package var difficulty = UInt256.zero
    /// The beacon chain's slot, from Amsterdam on (EIP-7843).
    package var slotNumber: UInt64 = 0
    /// The maximum code size in bytes; nil for the fork's default.
    package var maxCodeSize: Int?
    /// The original addresses of relocated precompiles, by new address (eth_simulateV1). Zero marks an address whose
    /// precompile has moved away. A delegation to a precompile that is listed here runs no code.
    package var movedPrecompiles: [Address: Address] = [:]

    /// The sender of the transaction.
    package var origin = Address.zero
    /// The effective gas price in wei.
    package var gasPrice = UInt256.zero
    /// The versioned hashes of the transaction's blobs (EIP-4844).
    package var blobHashes: [Hash32] = []

    package init(_ fork: Fork, chainID: UInt64) {
        self.fork = fork
        self.chainID = chainID
    }
}
