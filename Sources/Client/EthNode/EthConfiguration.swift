public import StarlingBlocks
public import StarlingDevP2P
public import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
public import StarlingExecution
public import StarlingGossip
public import StarlingKeyValue
public import StarlingNodeCore
public import StarlingPrimitives
public import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The configuration of a chain that a node follows. It creates an `EthNode`.
public struct EthConfiguration: HostConfiguration {
    /// The genesis block and the config of the chain.
    public var genesis: Genesis
    /// The network id in Status, usually the same as the chain id.
    public var networkID: UInt64
    /// The consensus engine, which also supplies the header rules.
    public var consensus: any ConsensusDriver
    /// The executor of transactions; nil to keep the chain without executing it.
    public var executor: (any BlockExecutor)?
    /// The source of senders' accounts. Without a state, transactions are relayed without a nonce or balance check.
    public var accounts: AccountSource = WorldState.accounts
    /// The blob verifier, by default the built-in one; nil to reject blob transactions. With a verifier, the node also
    /// offers the `eth` versions that exchange blob cells (EIP-7594).
    public var blobVerifier: (any BlobVerifier)? = KZGVerifier()
    /// The fork choice source of a chain whose seals this node can't verify (`FollowRules`); nil for other chains.
    public var trust: TrustSource?
    /// The sync mode, which also determines the data that is kept for unexecuted blocks.
    public var sync = SyncMode.full
    /// The number of recent blocks that keep their bodies, receipts and access lists. A deeper reorganization returns
    /// no transactions to the pool.
    ///
    /// With nil nothing is pruned, but the pre-merge history of mainnet and Sepolia isn't downloaded. With `.max` that
    /// history is downloaded too.
    public var history: UInt64?
    /// The number of recent blocks whose states stay readable; `.max` for all. The minimum is `StateHead.rowsKept`.
    package var stateHistory = StateHead.rowsKept
    /// The highest version of `eth` to offer to peers, such as 69; nil for the highest supported version.
    public var newestEth: UInt64?
    /// The gas limit toward which this node's blocks move, as fast as the rules allow. If it isn't set, it reads as 30
    /// million, and the node doesn't lower a gas limit that is already higher.
    public var targetGasLimit: UInt64 {
        get { chosenGasLimit ?? BlockBuilder.defaultGasLimit }
        set { chosenGasLimit = newValue }
    }
    /// Nil unless `targetGasLimit` was set.
    package var chosenGasLimit: UInt64?
    /// The limits of the transaction pool.
    public var pool = PoolLimits()
    /// The pool's initial allowlist of senders; nil to admit all. `ChainCommand.allowSenders` replaces it.
    package var allowedSenders: Set<Address>?
    /// Whether local transactions are first sent to a single outbound peer, to hide their origin.
    package var hasPrivateTransactions = false
    /// Whether blocks built for the consensus engine may include blob transactions. Their blobs aren't stored, so this
    /// is for development chains and test networks. All nodes of a network must agree on it.
    package var buildsWithBlobs: Bool = false
    /// The time limit for building a block; nil for the default of `ChainUpdater.buildTime`.
    package var buildTime: Duration?
    /// The store for the highest block that this validator may have signed. Apply the `SigningRule` before each
    /// start.
    package var signedHeight: (any SignedHeightStore)?

    public init(
        genesis: Genesis, networkID: UInt64, consensus: any ConsensusDriver, executor: (any BlockExecutor)?
    ) {
        self.genesis = genesis
        self.networkID = networkID
        self.consensus = consensus
        self.executor = executor
    }

    /// Whether the chain can include blob transactions. Without `buildsWithBlobs`, that requires an external consensus client.
    var includesBlobs: Bool { buildsWithBlobs || trust != nil || consensus is Follow }

    /// The rules for headers.
    public var rules: any ConsensusRules { consensus.rules }

    /// The account with which this node produces blocks; nil if it produces none.
    public var producer: Address? { consensus.producer }

    public var capabilities: [CapabilityName] {
        EthVersion.offered(withCells: blobVerifier != nil).map(\.name) + ChainHosts.names
            + [type(of: consensus).name] + (consensus.validatorChannel == nil ? [] : [ValidatorRelay.name])
            + (exchangesBranches ? [BranchExchange.name] : [])
    }

    /// Whether the node fetches and announces side branches over `st.tips` (`BranchExchange`).
    var exchangesBranches: Bool { trust == nil && consensus.needsSideBranches }

    public var columns: [Column] { Self.columns }

    /// The database columns that a chain uses.
    public static let columns: [Column] = ChainStore.columns + [.consensus]

    public func open(
        _ node: NodeConfiguration, store: any KeyValueStore, random: inout NodeRandom, now: Instant
    ) throws(NodeError) -> EthNode {
        if let obstacle = (type(of: consensus) as? any ConsensusPlugin.Type)?.obstacleOfFaultBound(in: genesis) {
            throw .genesis(obstacle)
        }
        return try EthNode(
            self, localID: node.key.publicKey.nodeID, timeoutScale: node.timeoutScale, peering: node, store: store,
            random: &random,
            now: now)
    }
}
