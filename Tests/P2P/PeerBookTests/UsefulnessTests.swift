import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Slot protection")
struct UsefulnessTests {
    private func protected(_ rounds: Rounds, _ peers: [ConnectionID]) -> [Int] {
        let reputations = rounds.book.reputations(now: rounds.now)
        return peers.indices.filter { reputations[peers[$0]]?.isProtected == true }
    }

    /// Credits some of ten peers step by step, and checks which are protected.
    @Test func theBestByEachCriterion() {
        var rounds = Rounds()
        let peers = rounds.fill(10)
        #expect(protected(rounds, peers).isEmpty, "nobody has done anything")
        rounds.book.credit(.firstBlock, to: peers[3], now: rounds.now)
        #expect(protected(rounds, peers) == [3])
        for _ in 0..<15 { rounds.book.credit(.includedTransaction, to: peers[4], now: rounds.now) }
        rounds.book.credit(.includedTransaction, to: peers[5], now: rounds.now)
        #expect(protected(rounds, peers) == [3, 4], "one in ten by each criterion")
        for (index, milliseconds) in [(6, 80), (7, 20), (8, 90)] {
            for _ in 0..<4 {
                rounds.book.credit(
                    .usefulResponse, to: peers[index], bytes: index * 1000, latency: .milliseconds(milliseconds),
                    now: rounds.now)
            }
        }
        #expect(protected(rounds, peers) == [3, 4, 7], "the fastest, not the one that sent the most")
        rounds.book.addTrusted(Node(209).id, now: rounds.now)
        #expect(protected(rounds, peers) == [3, 4, 7, 9])
    }

    @Test("two responses are too few to rank by latency")
    func fewAnswers() {
        var rounds = Rounds()
        let peers = rounds.fill(10)
        for _ in 0..<2 { rounds.book.credit(.usefulResponse, to: peers[0], latency: .milliseconds(1), now: rounds.now) }
        #expect(protected(rounds, peers).isEmpty)
    }

    @Test("merits decay, even if the peer keeps earning a few")
    func fades() throws {
        var rounds = Rounds()
        let peers = rounds.fill(10)
        for _ in 0..<50 { rounds.book.credit(.firstBlock, to: peers[0], now: rounds.now) }
        var seen: [Int] = []
        for _ in 0..<3 {
            seen.append(try #require(rounds.book.reputations(now: rounds.now)[peers[0]]).usefulness.blocks)
            rounds.now = rounds.now + .seconds(300)
        }
        #expect(seen == [800, 400, 200])
        for _ in 0..<60 {
            rounds.now = rounds.now + .seconds(60)
            rounds.book.credit(.includedTransaction, to: peers[0], now: rounds.now)
        }
        let after = try #require(rounds.book.reputations(now: rounds.now)[peers[0]]).usefulness
        #expect(after.blocks == 0)
        #expect((6...10).contains(after.transactions), "not the sixty that were ever credited: \(after.transactions)")
    }

    @Test("merits are capped, and don't offset offences")
    func meritsDoNotOffsetOffences() throws {
        var rounds = Rounds()
        let peers = rounds.fill(10)
        for _ in 0..<100_000 { rounds.book.credit(.firstBlock, to: peers[0], now: rounds.now) }
        #expect(rounds.book.reputations(now: rounds.now)[peers[0]]?.usefulness.blocks == 1000)
        _ = rounds.book.report(.unsolicitedResponse, by: peers[0], now: rounds.now)
        #expect(protected(rounds, peers) == [0])
        _ = rounds.book.report(.unsolicitedResponse, by: peers[0], now: rounds.now)
        #expect(protected(rounds, peers).isEmpty, "ignored")
        let verdict = rounds.book.report(.malformedMessage, by: peers[0], now: rounds.now)
        #expect(verdict == .disconnect(.protocolBreach))
    }

    @Test("even with few peers, some remain unprotected")
    func smallPool() {
        var rounds = Rounds()
        let peers = rounds.fill(4)
        rounds.book.credit(.firstBlock, to: peers[0], now: rounds.now)
        rounds.book.credit(.includedTransaction, to: peers[1], now: rounds.now)
        for _ in 0..<3 {
            rounds.book.credit(.usefulResponse, to: peers[2], bytes: 9, latency: .milliseconds(9), now: rounds.now)
            rounds.book.credit(.usefulResponse, to: peers[3], bytes: 8, latency: .milliseconds(8), now: rounds.now)
        }
        #expect(protected(rounds, peers) == [0, 1])
    }
}
