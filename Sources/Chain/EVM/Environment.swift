package import Chain
package import Primitives

/// What a contract can read of its block and transaction, and the rules that apply.
package struct Environment: Sendable {
    /// The fork whose instructions and costs apply.
    package var fork: Fork
    package var chainID: UInt64
    /// Whether a store costs what EIP-1283 says: at Constantinople, until Petersburg removed it again.
    package var hasFirstNetStores = false
    /// Whether Amsterdam's rules are those of the draft of August 2026.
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
    /// The account that gets the tips: what COINBASE gives.
    package var author = Address.zero
    /// The difficulty, or from the merge on the randomness (EIP-4399).
    package var difficulty = UInt256.zero
    /// The beacon chain's slot, from Amsterdam on (EIP-7843).
    package var slotNumber: UInt64 = 0
    /// The maximum size of a contract's code in bytes; nil for that of the fork.
    package var maxCodeSize: Int?
    /// Precompiled contracts that are elsewhere for this run, by their new address (eth_simulateV1). An address with zero has lost its own.
    package var movedPrecompiles: [Address: Address] = [:]

    /// The account that signed the transaction.
    package var origin = Address.zero
    /// What the transaction pays for a unit of gas, in wei.
    package var gasPrice = UInt256.zero
    /// The versioned hashes of the transaction's blobs (EIP-4844).
    package var blobHashes: [Hash32] = []

    package init(_ fork: Fork, chainID: UInt64) {
        self.fork = fork
        self.chainID = chainID
    }
}
