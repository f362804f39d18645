import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

/// A node can't be used to flood others: whoever hasn't shown that he is at an address makes it get no more bytes than
/// he has sent.
@Suite struct ReflectionTests {
    let victim = Endpoint(ip: .v4(0x0909_0909), port: 30303)
    var now = Sample.start

    private func node() throws -> NodeDiscovery {
        var node = try NodeDiscovery(
            key: Sample.key(1), versions: .both, ip: .v4(0x0808_0101), udpPort: 30303, tcpPort: 30304, bootnodes: [],
            random: NodeRandom(seed: 1), now: now)
        node.deadlineReached(now: now)
        _ = node.takeEffects()
        return node
    }

    /// The number of packets and of bytes that the victim gets.
    private func load(_ node: inout NodeDiscovery) -> (packets: Int, bytes: Int) {
        var load = (packets: 0, bytes: 0)
        for case .send(let datagram, let to) in node.takeEffects() where to.ip == victim.ip {
            load.packets += 1
            load.bytes += datagram.count
        }
        return load
    }

    @Test(arguments: DiscoveryVersion.allCases)
    mutating func packetsWithTheAddressOfAVictim(_ version: DiscoveryVersion) throws {
        var node = try node()
        let somewhere = EndpointV4(ip: .v4(0x0505_0505), udpPort: 30303, tcpPort: 30303)
        for number in 0..<50 as Range<UInt64> {
            var peer = try RawPeerV5(number + 100, victim, of: node.localRecord.publicKey)
            let ping = PacketV4.Ping(from: somewhere, to: somewhere, expiration: now.unixSeconds + 20, enrSeq: 1)
            let datagram = version == .v4 ? EnvelopeV4.seal(.ping(ping), by: peer.key).datagram : peer.probe()
            node.receive(datagram[...], from: victim, now: now)
            let load = load(&node)
            #expect(load.packets == 1 && load.bytes <= datagram.count)
        }
        now = now + .seconds(1)
        node.deadlineReached(now: now)
        #expect(load(&node).packets == 0)
    }

    /// Three responses that name sixteen nodes each, all at the address of the victim.
    @Test(arguments: DiscoveryVersion.allCases)
    mutating func nodesThatAreSaidToBeAtAVictim(_ version: DiscoveryVersion) throws {
        var node = try node()
        var packets = 0
        for round in 0..<3 as Range<UInt64> {
            let named = (0..<16 as Range<UInt64>).map { number in
                NodeContact(
                    publicKey: Sample.key(100 * round + number + 100).publicKey, ip: victim.ip,
                    udpPort: 30_000 + UInt16(16 * round + number), tcpPort: 30303)
            }
            node.learn(named, from: .v4(0x0707_0707), by: version, now: now)
            let end = now + .seconds(10)
            while let deadline = node.deadline, deadline < end {
                now = max(now, deadline)
                node.deadlineReached(now: now)
                packets += load(&node).packets
            }
        }
        #expect((1...6).contains(packets), "\(packets) packets within half a minute")
    }

    /// Where a node answers, others may be too, for instance behind one address.
    @Test func anAnswerMakesRoom() {
        var limiter = ContactLimiter()
        for _ in 0..<4 { #expect(limiter.admit(victim, now: now) == true) }
        #expect(limiter.admit(victim, now: now) == false && !limiter.hasRoom(for: victim, now: now))
        #expect(limiter.hasRoom(for: victim, now: now + .seconds(16)))
        limiter.answered(at: victim)
        #expect(limiter.admit(victim, now: now) == true)
        for port in 0..<100 as Range<UInt16> {
            #expect(limiter.admit(Endpoint(ip: .loopback, port: port), now: now) == true)
        }
    }
}
