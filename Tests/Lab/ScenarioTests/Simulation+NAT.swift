import StarlingVirtualNetwork

@testable import StarlingSimulator

extension Simulation {
    /// Puts a node behind a NAT; nil removes the NAT.
    func setNAT(_ kind: NATKind?, of node: SimulatedNode) { network.setNAT(kind, of: node.index) }
}
