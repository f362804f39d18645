import StarlingEthWire

@testable import StarlingEthNode

extension EthNode {
    /// The blocks that this node offers to its peers.
    var servedRange: BlockRange { node.advertised.range }
}
