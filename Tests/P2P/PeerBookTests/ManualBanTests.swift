import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

@Suite struct ManualBanTests {
    @Test(arguments: [Node(1).id.hex, "\(Node(1).contact.enode)", "34.1.0.1", "34.1.2.3/16"])
    func aBanDisconnectsAndSurvivesARestartUntilItIsLifted(text: String) throws {
        let target = try #require(BanTarget(text))
        var first = Rounds()
        _ = first.fill(2, from: 1)
        first.book.apply(.ban(target, nil), now: first.now)
        #expect(!first.book.isConnected(Node(1).id) && first.book.isConnected(Node(2).id))

        var second = Rounds()
        #expect(second.book.restore(first.book.collectRecords(now: first.now), now: second.now).isEmpty)
        _ = second.accept(Node(1))
        #expect(second.book.peerCount == 0)
        #expect(second.book.addCandidate(Node(1).contact, now: second.now) == .banned)
        second.book.apply(.lift(target), now: second.now)
        second.now = second.now + .seconds(90)
        _ = second.accept(Node(1))
        #expect(second.book.peerCount == 1)
    }

    @Test func anAutomaticBanCanBeLifted() {
        var rounds = Rounds()
        _ = rounds.book.report(.invalidResponse, by: rounds.accept(Node(1)).connection, now: rounds.now)
        #expect(rounds.book.bans(now: rounds.now).count == 1)
        rounds.book.apply(.lift(.node(Node(1).id)), now: rounds.now)
        #expect(rounds.book.bans(now: rounds.now).isEmpty)
    }

    @Test func aRangeBanSparesTrustedNodesAndExpires() throws {
        var rounds = Rounds()
        rounds.book.addTrusted(Node(1).id, now: rounds.now)
        rounds.book.apply(.ban(try #require(BanTarget("34.0.0.0/8")), .seconds(60)), now: rounds.now)
        _ = rounds.fill(2, from: 1)
        #expect(rounds.book.isConnected(Node(1).id) && rounds.book.peerCount == 1)
        #expect(rounds.book.obstacle(to: .ban(.node(Node(1).id), nil), now: rounds.now) != nil)
        let part = try #require(BanTarget("34.2.0.1"))
        #expect(rounds.book.obstacle(to: .lift(part), now: rounds.now)?.contains("34.0.0.0/8") == true)
        #expect(rounds.book.addCandidate(Node(2).contact, now: rounds.now + .seconds(60)) == nil)
    }
}

extension PeerBook {
    fileprivate mutating func apply(_ change: BanChange, now: Instant) { change.apply(to: &self, now: now) }

    fileprivate func obstacle(to change: BanChange, now: Instant) -> String? { change.obstacle(in: self, now: now) }
}
