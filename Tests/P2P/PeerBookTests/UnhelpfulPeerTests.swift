import StarlingDevP2P
import StarlingPeerBook
import StarlingSansIO
import Testing

@Suite("Peers that can't serve the current sync stage") struct UnhelpfulPeerTests {
    private func report(_ unhelpful: some Sequence<ConnectionID>, to rounds: inout Rounds) {
        var progress = HostProgress(isSyncing: true, isHeldUp: false)
        progress.unhelpfulPeers = Set(unhelpful)
        rounds.book.setProgress(progress, now: rounds.now)
        rounds.now = rounds.now + .seconds(5)
        rounds.book.deadlineReached(now: rounds.now)
        rounds.collect()
    }

    @Test(arguments: [(16, 0, 0), (16, 1, 1), (16, 9, 4), (10, 9, 2), (8, 9, 0)])
    func dialedOnesAreEvictedForCandidates(unhelpful: Int, candidates: Int, replaced: Int) {
        var rounds = Rounds()
        for number: UInt64 in 1...16 { rounds.book.addCandidate(Node(number).contact, now: rounds.now) }
        let targets = rounds.dials()
        for target in targets { _ = rounds.complete(target) }
        for number in 0..<UInt64(candidates) { rounds.book.addCandidate(Node(20 + number).contact, now: rounds.now) }
        let connections = targets.suffix(unhelpful).map(\.connection)
        report(connections, to: &rounds)
        #expect(rounds.disconnects.map(\.0) == Array(connections.prefix(replaced)))
    }

    @Test func anInboundOneIsEvictedForANewcomer() {
        var rounds = Rounds()
        let peers = rounds.fill(34)
        report([peers[7]], to: &rounds)
        let reasons = [rounds.accept(Node(1)).reason, rounds.accept(Node(2)).reason]
        #expect(reasons == [nil, .tooManyPeers] && rounds.disconnects.map(\.0) == [peers[7]])
    }
}
