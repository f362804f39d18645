import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeCore
package import StarlingPrimitives
package import StarlingSansIO

/// Floods other nodes with discovery packets: random bytes, and well-formed packets signed by new keys.
package struct DiscoverySpam: Behaviour {
    /// It sends 50 datagrams per second.
    package var period: Duration? { .milliseconds(20) }

    package init() {}

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        guard !others.isEmpty else { return [] }
        let victim = others[Int.random(in: 0..<others.count, using: &random)]
        return [.datagram(datagram(&random, node), to: victim)]
    }

    private func datagram(_ random: inout NodeRandom, _ node: SimulatedNode) -> [UInt8] {
        if Bool.random(using: &random) { return random.bytes(Int.random(in: 1...1280, using: &random)) }
        let key = PrivateKey.generate(using: &random)
        let packet = PacketV4.findNode(
            .init(target: key.publicKey, expiration: node.core.status.startedAt.unixSeconds &+ 1_000_000))
        return node.datagram(packet, by: key)
    }
}
