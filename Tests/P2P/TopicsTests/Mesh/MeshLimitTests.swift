import StarlingDevP2P
import StarlingSansIO
import Testing

@testable import StarlingTopics

@Suite("A topic's mesh: what bounds it, and who is listened to")
struct MeshLimitTests {
    private func rounds(peers: Int = 12, _ change: (inout TopicLimits) -> Void = { _ in }) -> MeshRounds {
        TopicMessageTests().rounds(peers: peers, change)
    }

    @Test func nobodyGetsAMessageBeforeItIsAccepted() {
        var rounds = rounds()
        _ = rounds.mesh.received(MeshRounds.id(1), bytes: 9, topic: 0, from: MeshRounds.peer(3), now: rounds.now)
        rounds.mesh.receivedWant([MeshRounds.id(1)], from: MeshRounds.peer(9))
        #expect(rounds.words().isEmpty)
    }

    @Test("a peer with a low score gets nothing, isn't asked, and enters no mesh")
    func lowScores() {
        var rounds = rounds()
        rounds.join(13, isOutbound: true)
        for id in 1...2 { rounds.message(id, from: 9, .reject) }
        rounds.message(3, from: 1)
        _ = rounds.words()
        rounds.mesh.receivedWant([MeshRounds.id(3)], from: MeshRounds.peer(9))
        rounds.have([4], from: 9)
        rounds.wait(.milliseconds(200))
        #expect(rounds.words().isEmpty)
        rounds.graft(from: 9)
        #expect(rounds.words() == ["prune 9 for 60"], "without others to try")
        rounds.mesh.publish(MeshRounds.id(5), bytes: 9, topic: 0, now: rounds.now)
        #expect(rounds.words() == ["send \(Array(1...8) + Array(10...13))"])
        rounds.wait(.seconds(1))
        #expect(Set(rounds.words()) == Set((10...13).map { "have 1 \($0)" }))
    }

    @Test func refusalsOfMessagesThatMayNeverComeAreBounded() {
        var rounds = rounds { $0.maxRefusals = 2 }
        rounds.mesh.receivedDontWant((1...3).map(MeshRounds.id), from: MeshRounds.peer(2))
        for id in 1...3 { rounds.message(id, from: 1) }
        #expect(rounds.words() == ["send \(Array(3...8))", "send \(Array(3...8))", "send \(Array(2...8))"])
    }

    @Test func announcedMessagesThatAreAskedForAreBounded() {
        var rounds = rounds { $0.maxWanted = 5 }
        rounds.have(Array(1...20), from: 9)
        rounds.wait(.milliseconds(150))
        #expect(rounds.words() == ["want 5 9"])
    }

    @Test func atMost32AnnouncersAreAskedAtATime() {
        var rounds = rounds(peers: 150)
        for number in 1...150 { rounds.have([1], from: number) }
        var counts: [Int] = []
        for wait in [.milliseconds(150)] + [Duration](repeating: TopicLimits().wantInterval, count: 3) {
            rounds.wait(wait)
            counts.append(rounds.words().count { $0.hasPrefix("want 1 ") })
        }
        #expect(counts == [2, 8, 32, 32])
    }

    @Test("who gets the place of a peer that has left begins anew")
    func slots() {
        var rounds = rounds()
        rounds.message(1, from: 1)
        rounds.mesh.receivedWant([MeshRounds.id(1)], from: MeshRounds.peer(9))
        rounds.leave(9)
        rounds.join(20)
        _ = rounds.words()
        rounds.mesh.receivedWant([MeshRounds.id(1)], from: MeshRounds.peer(20))
        #expect(rounds.words() == ["send [20]"])
    }

    @Test func whatIsRememberedOfPeersThatHaveLeftIsBounded() {
        let (limits, now) = (TopicLimits(), Instant.start)
        var retained = RetainedPeers(capacity: 2)
        retained.insert(RetainedPeers.Past(), for: 1, now: now, limits: limits)
        #expect(retained.count == 0, "nothing to remember")
        for identity in 1...3 as ClosedRange<UInt64> {
            retained.insert(RetainedPeers.Past(penalty: 1), for: identity, now: now, limits: limits)
        }
        #expect(retained.count == 2)
        #expect(retained.take(1, now: now) == nil && retained.take(2, now: now)?.penalty == 1)
        #expect(retained.take(3, now: now + limits.retainedLifetime) == nil)
    }
}
