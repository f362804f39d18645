import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

/// A subjective rule misfires if this node's clock, chain or link is wrong, so it must not empty the peer set.
@Suite("No subjective rule removes all peers")
struct RemovalQuotaTests {
    /// If 40 peers all keep breaking a rule, a quarter of the remaining ones is removed in each ten-minute window.
    @Test(
        arguments: [
            .invalidBlock, .invalidHeader, .wrongFork, .spam, .requestTimeout, .uselessResponse, .invalidTransaction,
            .connectionTimeout, .slowReader,
        ] as [Offence])
    func aQuarterIsRemovedPerWindow(offence: Offence) {
        var rounds = Rounds(PeerLimits(maxPeers: 60))
        let peers = rounds.fill(40)
        #expect(ReputationTable.standard[offence].isSubjective)
        let times = 110 / ReputationTable.standard[offence].points + 1
        for minute in 0...40 {
            for peer in peers {
                for _ in 0..<times { _ = rounds.book.report(offence, by: peer, now: rounds.now) }
            }
            if minute < 10 { #expect(rounds.book.peerCount == 30, "a quarter of forty in the first window") }
            rounds.now = rounds.now + .seconds(60)
            rounds.book.deadlineReached(now: rounds.now)
        }
        #expect(rounds.book.peerCount == 11, "40, 30, 23, 18, 14, 11")
    }

    @Test("the last peer is kept until another one connects")
    func lastPeer() {
        var rounds = Rounds()
        let peer = rounds.accept(Node(1))
        #expect(rounds.book.report(.invalidBlock, by: peer.connection, now: rounds.now) == .keep)
        #expect(rounds.book.isIgnored(Node(1).id, now: rounds.now))
        #expect(rounds.book.ban(of: Node(1).id, now: rounds.now) == nil)
        for _ in 0..<2 {
            rounds.now = rounds.now + .seconds(30)
            #expect(rounds.book.deadline == rounds.now)
            rounds.book.deadlineReached(now: rounds.now)
        }
        rounds.collect()
        #expect(rounds.events.filter { $0.kind == .spared } == [.spared(Node(1).id, .invalidBlock, score: 195)])
        _ = rounds.accept(Node(2))
        rounds.now = rounds.now + .seconds(30)
        rounds.book.deadlineReached(now: rounds.now)
        rounds.collect()
        #expect(rounds.disconnects.map(\.0) == [peer.connection])
        #expect(rounds.book.peerCount == 1)
    }

    @Test("a spared peer whose score has decayed is kept")
    func decays() throws {
        var rounds = Rounds(table: .eightPoints)
        let peer = rounds.accept(Node(1))
        for _ in 0..<13 { _ = rounds.book.report(.backoffBreach, by: peer.connection, now: rounds.now) }
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 104)
        rounds.now = rounds.now + .seconds(29)
        _ = rounds.accept(Node(2))
        rounds.now = rounds.now + .seconds(1)
        rounds.book.deadlineReached(now: rounds.now)
        rounds.collect()
        #expect(rounds.book.peerCount == 2 && rounds.disconnects.isEmpty)
    }

    @Test("provable violations aren't subject to the quota")
    func facts() {
        for offence in Offence.allCases where !ReputationTable.standard[offence].isSubjective {
            var rounds = Rounds(PeerLimits(maxPeers: 60))
            for peer in rounds.fill(40) {
                for _ in 0..<20 { _ = rounds.book.report(offence, by: peer, now: rounds.now) }
            }
            #expect(rounds.book.peerCount == 0, "\(offence)")
        }
    }

    @Test("a provable violation that tips a mostly subjective score over the threshold doesn't bypass the quota")
    func tipping() {
        var rounds = Rounds(PeerLimits(maxPeers: 60), table: .eightPoints)
        for peer in rounds.fill(40) {
            for _ in 0..<11 { _ = rounds.book.report(.backoffBreach, by: peer, now: rounds.now) }
            _ = rounds.book.report(.unsolicitedResponse, by: peer, now: rounds.now)
        }
        #expect(rounds.book.peerCount == 30)
    }

    @Test("an attacker's identities in one subnet use up one removal")
    func identities() {
        var rounds = Rounds(PeerLimits(maxPeers: 60))
        _ = rounds.fill(4)
        let attackers = (1...9).map { rounds.accept(Node($0, ip: "34.99.99.\($0)")).connection }
        for attacker in attackers {
            let verdict = rounds.book.report(.spam, by: attacker, now: rounds.now)
            #expect(verdict == .disconnect(.subprotocolError))
        }
        #expect(rounds.book.peerCount == 4)
    }

    @Test("if all peers break a subjective rule, only half of them are ignored")
    func ignoring() {
        var rounds = Rounds(PeerLimits(maxPeers: 60), table: .eightPoints)
        let peers = rounds.fill(40)
        for _ in 0..<10 {
            for peer in peers { _ = rounds.book.report(.backoffBreach, by: peer, now: rounds.now) }
        }
        let ignored = (0..<40).count { rounds.book.isIgnored(Node(200 + $0).id, now: rounds.now) }
        #expect(ignored == 20)
    }
}
