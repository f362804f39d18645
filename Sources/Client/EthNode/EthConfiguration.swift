public import Chain
public import Consensus
public import DevP2P
import EthCrypto
import EthWire
public import Execution
public import Gossip
public import KeyValue
public import NodeCore
public import Primitives
public import SansIO
import Storage
import Sync

/// The configuration of a chain that a node follows. It creates an `EthNode`.
public struct EthConfiguration: HostConfiguration {
    /// The genesis block and the config of the chain.
    public var genesis: Genesis
    /// The network id in Status, usually the same as the chain id.
    public var networkID: UInt64
    /// The consensus of the chain, with its rules.
    public var consensus: any ConsensusDriver
    /// The executor of transactions; nil to keep the chain without executing it.
    public var executor: (any BlockExecutor)?
    /// How to read the accounts of transactions' senders. Where the state isn't known, transactions are passed on without a check
    /// of nonce and balance.
    public var accounts: AccountSource = WorldState.accounts
    /// Verifies the blobs of transactions, by itself unless another one is set; nil to take none. With a verifier, the node offers
    /// the versions of `eth` that have cells.
    public var blobVerifier: (any BlobVerifier)? = KZGVerifier()
    /// How to find the latest block of a chain whose seals this node can't check (`FollowRules`); nil for other chains.
    public var trust: TrustSource?
    /// How to get the chain, and what to keep of blocks that aren't executed.
    public var sync = SyncMode.full
    /// The number of the newest blocks that keep their bodies, receipts and access lists. A reorganization that is deeper
    /// gives no transactions back to the pool. With nil nothing is pruned, but the pre-merge history of mainnet and Sepolia isn't
    /// downloaded; `.max` includes it.
    public var history: UInt64?
    /// The number of the newest blocks whose states stay readable; `.max` for all. At least `StateHead.rowsKept`.
    package var stateHistory = StateHead.rowsKept
    /// The newest version of `eth` to offer to peers, such as 69; nil for the newest that there is.
    public var newestEth: UInt64?
    /// The gas limit that this node's blocks approach, as far as the rules allow. Until it is set, it reads as 30 million,
    /// and a higher limit of the network is kept.
    public var targetGasLimit: UInt64 {
        get { chosenGasLimit ?? BlockBuilder.defaultGasLimit }
        set { chosenGasLimit = newValue }
    }
    /// Nil unless `targetGasLimit` was set.
    package var chosenGasLimit: UInt64?
    /// The limits of the transaction pool.
    public var pool = PoolLimits()
    /// Whether the transactions of the node's user go to one dialed peer first, so that others don't learn where they come from.
    package var hasPrivateTransactions = false
    /// Whether the blocks that the consensus builds may have blob transactions. Nobody keeps their blobs, so this is for
    /// development chains and test networks. All nodes of a network must agree on it.
    package var buildsWithBlobs: Bool = false

    public init(
        genesis: Genesis, networkID: UInt64, consensus: any ConsensusDriver, executor: (any BlockExecutor)?
    ) {
        self.genesis = genesis
        self.networkID = networkID
        self.consensus = consensus
        self.executor = executor
    }

    /// Whether the chain can include blob transactions at all: otherwise only a consensus client has such blocks built.
    var includesBlobs: Bool { buildsWithBlobs || trust != nil || consensus is Follow }

    /// The rules for headers.
    public var rules: any ConsensusRules { consensus.rules }

    /// The account by which this node makes blocks; nil if it makes none.
    public var producer: Address? { consensus.producer }

    public var capabilities: [CapabilityName] {
        EthVersion.offered(withCells: blobVerifier != nil).map(\.name) + ChainHosts.names
            + [type(of: consensus).name]
    }

    public var columns: [Column] { Self.columns }

    /// The columns of a chain in the store.
    public static let columns: [Column] = ChainStore.columns + [.consensus]

    public func open(
        _ node: NodeConfiguration, store: any KeyValueStore, random: inout NodeRandom, now: Instant
    ) throws(NodeError) -> EthNode {
        try EthNode(
            self, localID: node.key.publicKey.nodeID, timeoutScale: node.timeoutScale, store: store, random: &random,
            now: now)
    }
}
