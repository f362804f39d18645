package import StarlingBlocks
package import StarlingEthCrypto
package import StarlingExecution
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// The properties of a node that don't change while it runs.
package struct NodeProfile: Sendable {
    /// The client version string, for example `starling/v0.1.0/linux-x86_64/swift6.3`.
    package var clientID: String
    package var config: ChainConfig
    package var networkID: UInt64
    /// The name of the network, such as `sepolia`; nil if it has none.
    package var networkName: String?
    package var genesisHash: Hash32
    /// Executes the transactions of eth_estimateGas and eth_call.
    package var executor: (any BlockExecutor)?
    /// Whether the node produces blocks.
    package var isSealing: Bool
    /// The block period in seconds; 0 if blocks are only produced for transactions, and nil if the consensus has none.
    package var period: UInt64?
    /// Returns the account that receives a block's fees: the signer in Clique, otherwise the beneficiary.
    package var author: @Sendable (Header) -> Address = { $0.beneficiary }
    /// Returns the validators of the block after a head and their quorum; nil if the consensus doesn't know them.
    package var validators: @Sendable (ChainHead, ChainStore) -> (all: [Address], needed: Int, sufficient: Int)? = {
        _, _ in nil
    }
    /// The accounts that the node signs for; nil if it signs for none.
    package var accounts: KnownAccounts?
    /// Serializes the transactions that the node signs, over all of its servers.
    package let senderLocks: SenderLocks = SenderLocks()
    /// Whether JSON-RPC accepts transactions without a chain ID (before EIP-155), which can be replayed on any chain.
    package var allowsUnprotectedTransactions: Bool = false
    /// The node's validator address; nil if it doesn't produce blocks.
    package var producer: Address?
    /// The number of newest blocks that keep their bodies and receipts; nil for all.
    package var history: UInt64?
    /// Whether the node was started as the only one of its cluster, so that it is healthy without peers.
    package var isAlone: Bool = false
    /// Whether the node serves the blobs of recent blocks.
    package var servesBlobs: Bool = false
    /// The slot time of a cluster's simulated beacon chain; nil if the node knows of no slots.
    package var slotSeconds: UInt64?
    /// The database directory; nil if the chain is in memory.
    package var databaseFolder: String?
    /// The chain's store, for its health figures.
    package var database: (any KeyValueStore)?
    /// The oldest block whose body and receipts the node downloads, whatever `history` is; `.max` if it downloads none.
    package var backfillFloor: UInt64 = 0

    package init(
        clientID: String, config: ChainConfig, networkID: UInt64, genesisHash: Hash32, executor: (any BlockExecutor)?,
        isSealing: Bool, period: UInt64?
    ) {
        self.clientID = clientID
        self.config = config
        self.networkID = networkID
        self.genesisHash = genesisHash
        self.executor = executor
        self.isSealing = isSealing
        self.period = period
    }

    /// Applies the defaults of a development chain: the node signs for `accounts`, and accepts keyless deployments.
    package mutating func enableDevelopment(of genesis: Genesis, accounts keys: [PrivateKey]) {
        accounts = KnownAccounts(in: genesis, listing: keys)
        allowsUnprotectedTransactions = true
    }
}
