package import StarlingDevP2P
import StarlingDiscovery
import StarlingEthWire
import StarlingNodeCore
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// An eclipse attacker: surrounds victims with hostile nodes, and withholds the chain from them (Marcus, Heilman and
/// Goldberg 2018, eprint 2018/236; Henningsen et al. 2019; Wang et al. 2026, arXiv 2601.16560).
///
/// Its discovery responses list only hostile nodes. It pings its victims to enter their routing tables, and dials them
/// constantly to occupy their inbound slots, so a restarted victim meets it first. Once connected, it joins the gossip
/// meshes and relays nothing. It claims to have only the genesis block, so nobody requests blocks from it, and it
/// commits no offence.
package struct Eclipse: Behaviour {
    /// It pings and dials every second.
    package var period: Duration? { .seconds(1) }

    /// The number of victims pinged per second, and of victims dialed.
    private static let attemptsPerSecond = 4

    private let fellows: [NodeContact]
    private let victims: [NodeContact]
    private var random: NodeRandom

    /// - Parameters:
    ///   - fellows: the attacker's nodes, which it names when asked for nodes.
    ///   - victims: the nodes to surround.
    package init(fellows: [NodeContact], victims: [NodeContact], random: NodeRandom) {
        self.fellows = fellows
        self.victims = victims
        self.random = random
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if case .status(var status)? = outgoing.eth {
            let genesis = status.genesisHash
            status.head =
                switch status.head {
                case .totalDifficulty: .totalDifficulty(1, hash: genesis)
                case .range: .range(BlockRange(earliest: 0, latest: 0, latestHash: genesis))
                }
            return [outgoing.replaced(by: .status(status))]
        }
        return outgoing.isContent || outgoing.isAnnouncement ? [] : [outgoing.message]
    }

    package mutating func outgoing(datagram: [UInt8], by node: SimulatedNode) -> [UInt8] {
        guard case .neighbors(let answer)? = node.packet(in: datagram) else { return datagram }
        let named = fellows.shuffled(using: &random).prefix(PacketV4.Neighbors.maxNodes).map { fellow in
            PacketV4.Node(
                endpoint: EndpointV4(ip: fellow.ip, udpPort: fellow.udpPort, tcpPort: fellow.tcpPort),
                publicKey: fellow.publicKey)
        }
        let packet = PacketV4.neighbors(.init(nodes: named, expiration: answer.expiration))
        return node.datagram(packet, by: node.configuration.key)
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        let connected = Set(node.core.peerStatuses.map(\.peer.id))
        let missing = victims.filter { !connected.contains($0.id) }.shuffled(using: &random)
        let pinged = victims.shuffled(using: &random)
        return missing.prefix(Self.attemptsPerSecond).map { .connect($0) }
            + pinged.prefix(Self.attemptsPerSecond).map { .datagram(ping($0, node, now), to: $0.udpEndpoint) }
    }

    private func ping(_ victim: NodeContact, _ node: SimulatedNode, _ now: Instant) -> [UInt8] {
        let own = node.configuration
        let ping = PacketV4.Ping(
            from: EndpointV4(ip: own.advertisedIP, udpPort: own.udpPort, tcpPort: own.tcpPort),
            to: EndpointV4(ip: victim.ip, udpPort: victim.udpPort, tcpPort: victim.tcpPort),
            expiration: now.unixSeconds &+ 20, enrSeq: nil)
        return node.datagram(.ping(ping), by: own.key)
    }
}
