import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Node IDs are free and IP addresses aren't, so offences from a subnet reduce the slots for its new nodes.
@Suite("Subnet scores")
struct SubnetScoreTests {
    private func offend(_ rounds: inout Rounds, _ times: Int, from subnet: String, number: UInt64 = 100) {
        for index in 0..<times {
            let node = Node(number + UInt64(index), ip: "\(subnet).\(index + 1)")
            let peer = rounds.accept(node)
            _ = rounds.book.report(.malformedMessage, by: peer.connection, now: rounds.now)
        }
    }

    /// Each row: the number of nodes in a subnet that commit a 100-point offence, the subnet's score, and how many of
    /// eleven new nodes from it are admitted. The subnet is already closed for the seventh offender.
    @Test(arguments: [(0, 0, 10), (2, 100, 10), (3, 150, 7), (4, 200, 5), (5, 250, 2), (6, 300, 0), (20, 300, 0)])
    func fewerSlots(offences: Int, score: Int, admitted: Int) {
        var rounds = Rounds(PeerLimits(maxPeers: 90))
        offend(&rounds, offences, from: "34.50.0")
        #expect(rounds.book.subnetScore(of: Node(1, ip: "34.50.0.9").contact.ip, now: rounds.now) == score)
        let results = (1...11).map { rounds.accept(Node($0, ip: "34.50.0.\(100 + $0)")) }
        #expect(results.count { $0.refusal == nil && $0.reason == nil } == admitted)
        #expect(rounds.accept(Node(30, ip: "34.50.1.9")).reason == nil, "another subnet isn't affected")
    }

    @Test("a closed subnet reopens only well below the score that closed it")
    func hysteresis() {
        var rounds = Rounds(PeerLimits(maxPeers: 90))
        offend(&rounds, 6, from: "34.50.0")
        rounds.collect()
        let ip = Node(1, ip: "34.50.0.9").contact.ip
        let isReported = rounds.events.contains(.subnetClosed(Subnet(ip), score: 300))
        #expect(isReported)
        // 300 -> 201 takes 594 s.
        for seconds in [60, 300, 234] {
            rounds.now = rounds.now + .seconds(seconds)
            #expect(rounds.accept(Node(1, ip: "34.50.0.9")).reason == .tooManyPeers)
        }
        rounds.now = rounds.now + .seconds(31)
        #expect(rounds.accept(Node(1, ip: "34.50.0.9")).reason == nil)
    }

    @Test("the score is capped, so any number of offences decays within an hour")
    func bounded() {
        var rounds = Rounds(PeerLimits(maxPeers: 90))
        let peers = (1...10 as ClosedRange<UInt64>).map { rounds.accept(Node($0, ip: "34.50.0.\($0)")).connection }
        for peer in peers { _ = rounds.book.report(.invalidBlock, by: peer, now: rounds.now) }
        #expect(rounds.book.subnetScore(of: Node(1, ip: "34.50.0.1").contact.ip, now: rounds.now) == 600)
        let later = rounds.now + .seconds(3600)
        #expect(rounds.book.subnetScore(of: Node(1, ip: "34.50.0.1").contact.ip, now: later) == 0)
    }

    @Test("connected peers and proven contacts are exempt from their subnet's score")
    func neighbours() {
        var rounds = Rounds(PeerLimits(maxPeers: 90))
        rounds.book.isSyncing = true
        let good = Node(1, ip: "34.50.0.9")
        let stays = rounds.accept(Node(2, ip: "34.50.0.10"))
        rounds.book.addCandidate(good.contact, now: rounds.now)
        let target = rounds.dials()[0]
        #expect(rounds.complete(target) == nil)
        rounds.now = rounds.now + .seconds(700)
        rounds.book.disconnected(target.connection, .remote(.quitting), now: rounds.now)
        offend(&rounds, 8, from: "34.50.0")
        rounds.collect()
        #expect(!rounds.disconnects.contains { $0.0 == stays.connection })
        #expect(rounds.accept(Node(3, ip: "34.50.0.11")).reason == .tooManyPeers)
        #expect(rounds.accept(good).reason == nil)
    }

    @Test("a failed handshake penalizes the subnet only if it was inbound")
    func handshakes() {
        var rounds = Rounds()
        let victim = Node(1)
        let connection = rounds.nextConnection()
        let endpoint = Endpoint(ip: victim.contact.ip, port: 9)
        #expect(rounds.book.admitInbound(connection, from: endpoint, now: rounds.now) == nil)
        rounds.book.disconnected(connection, .timeout(.handshake), now: rounds.now)
        #expect(rounds.book.subnetScore(of: victim.contact.ip, now: rounds.now) == 2, "half of five")
        let other = Node(2)
        rounds.book.addCandidate(other.contact, now: rounds.now)
        let target = rounds.dials()[0]
        rounds.book.disconnected(target.connection, .protocolError(.invalidIdentity), now: rounds.now)
        #expect(rounds.book.subnetScore(of: other.contact.ip, now: rounds.now) == 0)
        #expect(rounds.book.score(of: other.id, now: rounds.now) == 0, "the node never authenticated")
    }

    @Test("a pending dial isn't refused when its subnet closes, because this node chose it")
    func dialed() {
        var rounds = Rounds(PeerLimits(maxPeers: 90))
        _ = rounds.fill(3)
        rounds.book.addCandidate(Node(1, ip: "34.50.0.200").contact, now: rounds.now)
        let target = rounds.dials()[0]
        offend(&rounds, 8, from: "34.50.0")
        #expect(rounds.accept(Node(2, ip: "34.50.0.201")).reason == .tooManyPeers)
        #expect(rounds.complete(target) == nil)
    }

    @Test("local networks have no score")
    func local() {
        var rounds = Rounds(PeerLimits(maxPeers: 60))
        offend(&rounds, 10, from: "10.0.0")
        #expect(rounds.accept(Node(1, ip: "10.0.0.200")).reason == nil)
        #expect(rounds.book.subnetScore(of: Node(1, ip: "10.0.0.200").contact.ip, now: rounds.now) == 0)
    }

    @Test("the number of subnets is bounded, and the lowest scores are evicted first")
    func capacity() {
        var limits = PeerLimits(maxPeers: 90)
        limits.maxSubnetScores = 4
        var rounds = Rounds(limits, table: .eightPoints)
        offend(&rounds, 5, from: "34.50.0")
        for number in 1...40 {
            let peer = rounds.accept(Node(UInt64(number)))
            _ = rounds.book.report(.backoffBreach, by: peer.connection, now: rounds.now)
        }
        #expect(rounds.book.subnetScore(of: Node(1, ip: "34.50.0.1").contact.ip, now: rounds.now) == 250)
        #expect(rounds.book.subnetScore(of: Node(40).contact.ip, now: rounds.now) == 4)
        #expect(rounds.book.subnetScore(of: Node(2).contact.ip, now: rounds.now) == 0)
    }
}
