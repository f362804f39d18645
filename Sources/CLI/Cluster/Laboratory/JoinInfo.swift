import Chain
import Networks

/// What another client needs to join a cluster.
package struct JoinInfo: Codable, Sendable {
    /// By which faults choose the client.
    let name: String
    let chainId: UInt64
    let networkId: UInt64
    let consensus: String
    let fork: String
    /// The path of the file.
    let genesis: String
    /// Through proxies, which have the faults of the client's links.
    let staticNodes: [String]
    /// For discovery. No fault acts on connections that are found in this way.
    let bootnodes: [String]

    init(_ name: String, _ layout: ClusterLayout, staticNodes: [String]) {
        (self.name, self.staticNodes, genesis) = (name, staticNodes, layout.genesisPath)
        (chainId, networkId) = (layout.network.genesis.config.chainID, layout.network.networkID)
        (consensus, fork) = (layout.record.consensusName, layout.record.forkName)
        bootnodes = layout.presentNodes.prefix(4).map(\.enode)
    }
}
