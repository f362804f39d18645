import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Late and empty responses")
struct LatenessTests {
    private static let late: [Offence] = [.uselessResponse, .requestTimeout, .brokenPromise]

    /// A node with other peers, and the connection of the late one.
    private func rounds(_ table: ReputationTable = .standard) -> (Rounds, ConnectionID) {
        var rounds = Rounds(table: table)
        _ = rounds.fill(3)
        let peer = rounds.accept(Node(1)).connection
        return (rounds, peer)
    }

    @Test("lapses aren't offences, and many of them only close the connection", arguments: late)
    func lapsesAreNotOffences(lapse: Offence) {
        var (rounds, peer) = rounds()
        for _ in 0..<20 { #expect(rounds.book.report(lapse, by: peer, now: rounds.now) == .excused) }
        rounds.collect()
        #expect(rounds.disconnects.map(\.1) == [.timeout] && !rounds.events.contains { $0.kind == .offence })
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 0)
        #expect(rounds.book.subnetScore(of: Node(1).contact.ip, now: rounds.now) == 0)
    }

    @Test("a connection that goes silent isn't an offence", arguments: [CloseCause.timeout(.idle), .outputOverflow])
    func silence(cause: CloseCause) {
        var (rounds, peer) = rounds()
        rounds.book.disconnected(peer, cause, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 0)
    }

    @Test("lapses decay, so a peer with one timeout a minute stays connected")
    func decay() {
        var (rounds, peer) = rounds()
        for _ in 0..<100 {
            rounds.now = rounds.now + .seconds(60)
            _ = rounds.book.report(.requestTimeout, by: peer, now: rounds.now)
        }
        #expect(rounds.book.peerCount == 4)
    }

    @Test("the bytes that a peer has sent earn a grace period for late responses", arguments: late)
    func isExplained(offence: Offence) {
        // As provable violations they add to the score, which shows whether they count.
        var table = ReputationTable.standard
        table[offence].isSubjective = false
        var (rounds, peer) = rounds(table)
        rounds.book.credit(.usefulResponse, to: peer, bytes: 100 << 10, latency: .seconds(1), now: rounds.now)
        for _ in 0..<5 {
            rounds.now = rounds.now + .seconds(5)
            #expect(rounds.book.report(offence, by: peer, now: rounds.now) == .excused)
        }
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 0)
        // 100 KiB earn 100 seconds: 25 have passed, and five late responses have used up 40.
        rounds.now = rounds.now + .seconds(36)
        _ = rounds.book.report(offence, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) > 0)
    }

    @Test("a few bytes earn little grace, and grace doesn't cover other offences")
    func isNotExplained() {
        var table = ReputationTable.standard
        for offence in Self.late { table[offence].isSubjective = false }
        var (rounds, peer) = rounds(table)
        rounds.book.credit(.usefulResponse, to: peer, bytes: 500, now: rounds.now)
        rounds.now = rounds.now + .seconds(1)
        _ = rounds.book.report(.uselessResponse, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 5)
        rounds.book.credit(.usefulResponse, to: peer, bytes: 100 << 20, now: rounds.now)
        _ = rounds.book.report(.unsolicitedResponse, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 30)
        // The grace period is capped, however much was sent.
        rounds.now = rounds.now + .seconds(301)
        _ = rounds.book.report(.requestTimeout, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 8)
    }
}
