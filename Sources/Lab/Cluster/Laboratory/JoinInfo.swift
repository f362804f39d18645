import StarlingBlocks
import StarlingGenesis

/// What another client needs to join a cluster.
package struct JoinInfo: Codable, Sendable {
    /// The name with which faults select the client.
    let name: String
    let chainId: UInt64
    let networkId: UInt64
    let consensus: String
    let fork: String
    /// The path of the genesis file.
    let genesis: String
    /// The enode URLs of proxies in front of the nodes. The proxies inject the faults of the client's links.
    let staticNodes: [String]
    /// The bootnodes for discovery. Connections to discovered nodes bypass the proxies, so no fault affects them.
    let bootnodes: [String]

    init(_ name: String, _ layout: ClusterLayout, staticNodes: [String]) {
        (self.name, self.staticNodes, genesis) = (name, staticNodes, layout.genesisPath)
        (chainId, networkId) = (layout.network.genesis.config.chainID, layout.network.networkID)
        (consensus, fork) = (layout.record.consensusName, layout.record.forkName)
        bootnodes = layout.presentNodes.prefix(4).map(\.enode)
    }
}
