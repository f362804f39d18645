import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLPx
import StarlingSansIO
import Testing

@Suite("Nodes that move, can't be dialed, or come through a relay")
struct NetworkChangeTests {
    private var following: PeerLimits {
        var limits = PeerLimits()
        limits.followsMovedPeers = true
        return limits
    }

    @Test(arguments: [false, true]) func aNetworkChangeRedialsPeersImmediatelyWithoutPenalty(hasChanged: Bool) {
        var rounds = Rounds()
        for number in UInt64(1)...2 { rounds.book.addCandidate(Node(number).contact, now: rounds.now) }
        let targets = rounds.dials()
        #expect(rounds.complete(targets[0]) == nil)
        rounds.book.dialFailed(targets[1].connection, now: rounds.now)
        rounds.now = rounds.now + .seconds(5)
        if hasChanged { rounds.book.networkChanged(now: rounds.now) }
        rounds.now = rounds.now + .seconds(3)
        rounds.book.disconnected(targets[0].connection, .timeout(.idle), now: rounds.now)
        #expect(rounds.dials().count == (hasChanged ? 2 : 0))
        #expect(rounds.effects.contains(.demandAnswer(targets[0].connection)) == hasChanged)
        #expect(rounds.book.score(of: targets[0].id, now: rounds.now) == 0)
    }

    @Test func aNodeThatHasMovedReplacesItsSessionOnlyAfterHello() {
        var rounds = Rounds(following)
        let old = rounds.accept(Node(1)).connection
        rounds.now = rounds.now + .seconds(6)
        // Anybody can replay a key exchange.
        let new = rounds.nextConnection()
        #expect(
            rounds.book.admitInbound(new, from: Node(1, ip: "35.0.0.1").contact.tcpEndpoint, now: rounds.now) == nil)
        #expect(rounds.book.identified(new, as: Node(1).key.publicKey, now: rounds.now) == nil)
        rounds.collect()
        #expect(rounds.disconnects.isEmpty)
        #expect(rounds.book.greeted(new, now: rounds.now) ?? rounds.book.connected(new, now: rounds.now) == nil)
        rounds.collect()
        #expect(rounds.disconnects.map(\.0) == [old] && rounds.book.peerCount == 1)
    }

    @Test(arguments: [(false, 16), (true, 38)]) func anUnreachableNodeDialsMore(isUnreachable: Bool, count: Int) {
        var rounds = Rounds()
        rounds.book.isUnreachable = isUnreachable
        for number in UInt64(1)...60 { rounds.book.addCandidate(Node(number).contact, now: rounds.now) }
        while rounds.book.lacksDialedPeers, let target = rounds.dials().first {
            _ = rounds.complete(target)
            for other in 1...rounds.lastConnection where other > target.connection.rawValue {
                rounds.book.dialPostponed(ConnectionID(rawValue: other), now: rounds.now)
            }
            rounds.now = rounds.now + .seconds(10)
        }
        #expect(rounds.book.dialedCount == count)
    }

    /// The introducer may have reported any address.
    @Test(arguments: [false, true]) func aFailedHolePunchDoesNotPenalizeTheAddress(isPunched: Bool) {
        var rounds = Rounds()
        let (victim, connection) = (Node(1), rounds.nextConnection())
        _ = rounds.book.admitInbound(
            connection, from: victim.contact.tcpEndpoint, isPunched: isPunched, now: rounds.now)
        rounds.book.disconnected(connection, .protocolError(.handshake(.undecryptableHandshake)), now: rounds.now)
        #expect((rounds.book.subnetScore(of: victim.contact.ip, now: rounds.now) == 0) == isPunched)
        #expect((rounds.accept(victim).refusal == nil) == isPunched)
    }

    /// The relay can delay or close the connection.
    @Test func aRelayedPeerIsPenalizedOnlyForWhatItSent() {
        var rounds = Rounds()
        let connections = (1...3).map { rounds.accept(Node($0, ip: "0.0.0.0")) }
        #expect(connections.allSatisfy { $0.refusal == nil && $0.reason == nil })
        _ = rounds.book.report(.requestTimeout, by: connections[0].connection, now: rounds.now)
        rounds.book.disconnected(connections[1].connection, .timeout(.idle), now: rounds.now)
        _ = rounds.book.report(.malformedMessage, by: connections[2].connection, now: rounds.now)
        #expect((1...3).map { rounds.book.score(of: Node($0).id, now: rounds.now) > 0 } == [false, false, true])
    }
}
