public import StarlingBlocks
public import StarlingEngines
public import StarlingEthCrypto
public import StarlingExecution
public import StarlingKeyValue
public import StarlingNodeCore
public import StarlingPrimitives
public import StarlingSansIO

/// The configuration of a node and of the chain that it follows.
public struct ChainNodeConfiguration: Sendable {
    /// The configuration of the node.
    public var node: NodeConfiguration
    /// The configuration of the chain.
    public var chain: EthConfiguration

    public init(node: NodeConfiguration, chain: EthConfiguration) {
        self.node = node
        self.chain = chain
    }

    public init(
        key: PrivateKey, clientID: String, genesis: Genesis, networkID: UInt64, consensus: any ConsensusDriver,
        executor: any BlockExecutor, advertisedIP: IPAddress, udpPort: UInt16, tcpPort: UInt16
    ) {
        node = NodeConfiguration(
            key: key, clientID: clientID, advertisedIP: advertisedIP, udpPort: udpPort, tcpPort: tcpPort)
        chain = EthConfiguration(genesis: genesis, networkID: networkID, consensus: consensus, executor: executor)
    }
}

extension NodeCore {
    /// Creates a node that follows a chain.
    public init(
        _ configuration: ChainNodeConfiguration, store: any KeyValueStore, random: NodeRandom, now: Instant
    ) throws(NodeError) {
        try self.init(configuration: configuration.node, store: store, random: random, now: now)
        try register(configuration.chain, store: store)
    }

    /// The node's chain; nil if it has none.
    public var chain: EthNode? { host(EthNode.self) }
}

extension ChainNodeConfiguration {
    /// A node on a private chain without blocks, for tests and benchmarks of sessions. Nodes with the same chain id
    /// accept each other.
    public static func bare(
        key: PrivateKey, clientID: String, chainID: UInt64 = 1_000_000, advertisedIP: IPAddress = .loopback,
        port: UInt16
    ) -> ChainNodeConfiguration {
        // The devnet's rules. Nobody has the key of the only signer.
        let genesis = Genesis.devnet(signers: [Address()], period: 0, chainID: chainID)
        guard let consensus = Clique(genesis.config) else {
            preconditionFailure("the devnet has Clique")
        }
        return ChainNodeConfiguration(
            key: key, clientID: clientID, genesis: genesis, networkID: chainID, consensus: consensus,
            executor: TransferExecutor(), advertisedIP: advertisedIP, udpPort: port, tcpPort: port)
    }
}
