package import StarlingDevP2P
import StarlingDiscovery
import StarlingGossip
import StarlingNodeCore
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO
import StarlingTopics

/// Spreads false addresses of honest nodes, in the peer exchange of Prune messages and in discovery responses. It
/// relays everything else, so that peers trust it.
package struct HearsayLiar: Behaviour {
    /// It sends false prunes every second.
    package var period: Duration? { .seconds(1) }

    /// The number of peers that get a false prune per second. With more it would be in no mesh, deliver nothing, and
    /// not be trusted.
    private static let prunesPerSecond = 2

    /// Short, so that it can rejoin the meshes and continue to deliver.
    private static let backoffSeconds: UInt64 = 2

    private let victims: [NodeContact]
    private var random: NodeRandom

    /// - Parameter victims: the nodes whose addresses it falsifies.
    package init(victims: [NodeContact], random: NodeRandom) {
        self.victims = victims
        self.random = random
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        node.peers(sharing: "blocks").shuffled(using: &self.random).prefix(Self.prunesPerSecond).map { peer in
            let prune = MeshPrune(seconds: Self.backoffSeconds, contacts: falsehoods(node))
            return peer.sendAction(BlocksMessage.prune(prune))
        }
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        guard case .prune(var prune) = outgoing.blocks else { return [outgoing.message] }
        prune.contacts = falsehoods(node)
        return [outgoing.replaced(by: BlocksMessage.prune(prune))]
    }

    package mutating func outgoing(datagram: [UInt8], by node: SimulatedNode) -> [UInt8] {
        guard case .neighbors(let answer)? = node.packet(in: datagram) else { return datagram }
        let named = victims.shuffled(using: &random).prefix(PacketV4.Neighbors.maxNodes).map { victim in
            let place = falsePlace(node)
            return PacketV4.Node(
                endpoint: EndpointV4(ip: place.ip, udpPort: place.port, tcpPort: place.port),
                publicKey: victim.publicKey)
        }
        let packet = PacketV4.neighbors(.init(nodes: named, expiration: answer.expiration))
        return node.datagram(packet, by: node.configuration.key)
    }

    private mutating func falsehoods(_ node: SimulatedNode) -> [MeshContact] {
        victims.shuffled(using: &random).prefix(TopicLimits.maxContacts).map {
            MeshContact(endpoint: falsePlace(node), publicKey: $0.publicKey)
        }
    }

    /// Returns a false address: the liar's own, where the node ID won't match, or a closed port of its host.
    private mutating func falsePlace(_ node: SimulatedNode) -> Endpoint {
        let isOwn = Bool.random(using: &random)
        return isOwn
            ? node.endpoint
            : Endpoint(ip: node.endpoint.ip, port: UInt16.random(in: 40_000..<50_000, using: &random))
    }
}
