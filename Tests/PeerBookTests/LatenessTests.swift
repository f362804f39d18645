import DevP2P
import PeerBook
import Primitives
import SansIO
import Testing

@Suite("Late answers of peers with a limit")
struct LatenessTests {
    private static let late: [Offence] = [.uselessResponse, .requestTimeout, .brokenPromise]

    @Test("what a peer has sent explains for a while why it owes the rest", arguments: late)
    func isExplained(offence: Offence) {
        var rounds = Rounds()
        let peer = rounds.accept(Node(1)).connection
        rounds.book.credit(.usefulResponse, to: peer, bytes: 100 << 10, latency: .seconds(1), now: rounds.now)
        for _ in 0..<5 {
            rounds.now = rounds.now + .seconds(5)
            #expect(rounds.book.report(offence, by: peer, now: rounds.now) == .excused)
        }
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 0)
        // 100 seconds for 100 KiB: 25 have passed, and five answers have used up 40.
        rounds.now = rounds.now + .seconds(36)
        _ = rounds.book.report(offence, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) > 0)
    }

    @Test("a few bytes, or other offences, aren't explained by it")
    func isNotExplained() {
        var rounds = Rounds()
        let peer = rounds.accept(Node(1)).connection
        rounds.book.credit(.usefulResponse, to: peer, bytes: 500, now: rounds.now)
        rounds.now = rounds.now + .seconds(1)
        _ = rounds.book.report(.uselessResponse, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 5)
        rounds.book.credit(.usefulResponse, to: peer, bytes: 100 << 20, now: rounds.now)
        _ = rounds.book.report(.unsolicitedResponse, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 30)
        // However much it was.
        rounds.now = rounds.now + .seconds(301)
        _ = rounds.book.report(.requestTimeout, by: peer, now: rounds.now)
        #expect(rounds.book.score(of: Node(1).id, now: rounds.now) == 8)
    }
}
