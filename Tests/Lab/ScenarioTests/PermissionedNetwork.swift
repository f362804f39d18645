import StarlingAdmission
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingEthNode
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingVirtualNetwork

/// A worldwide Clique network with public addresses and one signer, whose nodes can require invitations.
final class PermissionedNetwork {
    static let founder = Network.key("account", 10)

    let network: Network
    let simulation = Simulation(seed: 48, crypto: .plain, discovery: .both, links: LinkModel(regions: .world))

    init(nodes: Int) { network = Network(nodes: nodes, signers: 1, isPublic: true) }

    static var invitedOnly: AdmissionRules {
        var rules = AdmissionRules()
        rules.founders = [founder.publicKey.address]
        return rules
    }

    func address(_ index: Int) -> Address { network.keys[index].publicKey.address }

    func allowlist(_ indices: some Sequence<Int>) -> AdmissionRules {
        var rules = AdmissionRules()
        rules.allowlist = Allowlist(
            indices.map { EnodeURL(publicKey: network.keys[$0].publicKey, host: nil, tcpPort: 0) })
        return rules
    }

    func invitation(_ index: Int, expiry: UInt64 = .max) throws -> Credential {
        .invitation(try Invitation(of: address(index), network: .zero, expiry: expiry, by: Self.founder))
    }

    /// - Parameter policy: nil for a node without a gate.
    @discardableResult
    func add(
        _ index: Int, _ policy: (any AdmissionPolicy)?, _ credential: Credential? = nil, behind nat: NATKind? = nil,
        hosts: [any HostConfiguration] = [], _ change: (inout NodeConfiguration) -> Void = { _ in }
    ) throws -> SimulatedNode {
        var configuration = try network.configuration(index)
        configuration.node.admission = policy.map {
            AdmissionOptions(policy: $0, credential: credential, stakes: FinalBalances.read)
        }
        change(&configuration.node)
        let node = try simulation.add(configuration, hosts: hosts)
        if let nat {
            simulation.setNAT(nat, of: node)
            simulation.handle(.reach(.addresses([.v4(0x0a00_0002)], reachable: .v4)), at: node)
        }
        return node
    }

    /// The running nodes that have this one as a peer.
    func nodes(connectedTo node: SimulatedNode) -> [SimulatedNode] {
        simulation.nodes.filter { $0.isRunning && $0.peerIDs.contains(node.id) }
    }

    /// The reason for which `node` last refused `other`.
    func refusal(of other: SimulatedNode, at node: SimulatedNode) -> String {
        node.core.snapshot(now: simulation.now).refusals.first { $0.id == other.id }?.reason ?? "none"
    }
}

extension SimulatedNode {
    var id: NodeID { configuration.key.publicKey.nodeID }
    var peerIDs: [NodeID] { core.peerStatuses.map(\.peer.id) }
    var height: UInt64 { chain.status.head.number }
    var offenceCount: UInt64 { core.journal.count(of: .offence) }

    var admissionTraffic: CapabilityMetrics {
        core.capabilityStatuses.first { $0.name.name == "st.admit" }?.metrics ?? CapabilityMetrics()
    }

    /// The capability messages that it has received, other than those of `st.admit/1`.
    var otherMessageCount: UInt64 { messageCount - admissionTraffic.messagesReceived }
}
