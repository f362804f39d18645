import StarlingPeerBook
import StarlingSansIO
import Testing

@Suite struct DialRampTests {
    @Test func dialsBeyondTheInitialOnesFollowOncePerSecond() {
        var limits = PeerLimits(maxPeers: 36)
        limits.initialDialed = 8
        var rounds = Rounds(limits)
        #expect(rounds.book.candidateDemand == 8 + limits.maxTrials + 2)
        for number in 1...40 { rounds.book.addCandidate(Node(UInt64(number)).contact, now: rounds.now) }
        #expect(rounds.book.candidateDemand == 0)
        var counts: [Int] = []
        for second in 0..<5 {
            if second > 0 {
                #expect(rounds.book.deadline == rounds.now + .seconds(1))
                rounds.now = rounds.now + .seconds(1)
                rounds.book.deadlineReached(now: rounds.now)
            }
            let targets = rounds.dials()
            for target in targets { _ = rounds.complete(target) }
            counts.append(targets.count)
        }
        // After the ramp, twice as many dials as free slots run at a time.
        #expect(counts == [8, 1, 1, 1, 2])
    }
}
