import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import Testing

@Suite("Peer sources")
struct SourceTests {
    @Test func countsByTheFirstSource() {
        var rounds = Rounds()
        rounds.book.addStatic(Node(1).contact, now: rounds.now)
        rounds.book.addCandidate(Node(2).contact, from: .discv4, now: rounds.now)
        rounds.book.addCandidate(Node(3).contact, from: .peerExchange(by: Node(9).id), now: rounds.now)
        rounds.book.addCandidate(Node(4).contact, from: .previousRun, now: rounds.now)
        // A discovery response verifies an address, but doesn't change its source. A node that is made static counts as
        // `operator`.
        rounds.book.addCandidate(Node(3).contact, from: .discv4, now: rounds.now)
        rounds.book.addCandidate(Node(5).contact, from: .discv4, now: rounds.now)
        rounds.book.addStatic(Node(5).contact, now: rounds.now)
        let sources = PeerInspector(rounds.book).sources(of: [Node(2).id, Node(7).id])
        #expect(
            sources == [
                PeerSource(.operator, offered: 1, dialable: 1, onChain: 1, known: 2, connected: 0),
                PeerSource(.memory, offered: 1, dialable: 1, onChain: 1, known: 1, connected: 0),
                PeerSource(.discv4, offered: 2, dialable: 2, onChain: 2, known: 1, connected: 1),
                PeerSource(.discv5, known: 0, connected: 0),
                PeerSource(.dns, known: 0, connected: 0),
                PeerSource(.lan, known: 0, connected: 0),
                PeerSource(.hearsay, offered: 1, dialable: 1, onChain: 1, known: 1, connected: 0),
                PeerSource(.inbound, known: 1, connected: 1),
            ])
    }

    @Test func countsOfferedDialableAndOnChainNodes() throws {
        var rounds = Rounds()
        rounds.book.candidateFilter = NoChain()
        let boot = Node(9).contact
        rounds.book.setUnfiltered([boot.id])
        rounds.book.addCandidate(Node(1).contact, from: .discv5, now: rounds.now)
        rounds.book.addCandidate(Node(2, port: 0).contact, from: .discv5, now: rounds.now)
        #expect(rounds.book.addCandidate(boot, from: .discv5, now: rounds.now) == nil, "the operator has named it")
        let source = try #require(PeerInspector(rounds.book).sources(of: []).first { $0.kind == .discv5 })
        #expect(source == PeerSource(.discv5, offered: 3, dialable: 2, onChain: 1, known: 1, connected: 0))
    }

    private struct NoChain: CandidateFilter {
        func refusal(of record: NodeRecord?) -> CandidateRefusal? { .notEthereum }
    }

    /// After one source has flooded the pool, all nodes from another source are still admitted.
    @Test func noSourceKeepsTheOthersOut() {
        var limits = PeerLimits()
        limits.maxCandidates = 64
        var rounds = Rounds(limits)
        for number in 0..<200 as Range<UInt64> {
            let node = Node(1000 + number, ip: "\(40 + number % 100).\(number).1.1")
            rounds.book.addCandidate(node.contact, from: .discv5, now: rounds.now)
        }
        for number in 1...30 as ClosedRange<UInt64> {
            rounds.book.addCandidate(Node(number).contact, from: .discv4, now: rounds.now)
        }
        let known = Dictionary(
            uniqueKeysWithValues: PeerInspector(rounds.book).sources(of: []).map { ($0.kind, $0.known) })
        #expect(known[.discv4] == 30 && known[.discv5] == 34)
    }
}
