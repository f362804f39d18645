import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Why a candidate isn't dialed, in order")
struct DialCheckTests {
    private static let candidate = Node(1, ip: "34.5.6.1")

    /// All reasons, in the order in which they are checked.
    private static let reasons: [DialRefusal] = [
        .noSlot, .alreadyConnected, .notCandidate(.wrongFork), .excluded, .subnetFull, .dialedSubnetFull,
        .networkGroupFull,
    ]

    private struct Refusing: CandidateFilter {
        func refusal(of record: NodeRecord?) -> CandidateRefusal? { .wrongFork }
    }

    /// A book with twelve dialed slots in which these reasons apply to the candidate.
    private static func rounds(_ reasons: [DialRefusal], isStatic: Bool = false) -> Rounds {
        var rounds = Rounds(PeerLimits(maxPeers: 36))
        func dial(_ numbers: ClosedRange<UInt64>, _ ip: (UInt64) -> String?) {
            for number in numbers { rounds.book.addCandidate(Node(number, ip: ip(number)).contact, now: rounds.now) }
            _ = rounds.dials()
        }
        if reasons.contains(.alreadyConnected) { #expect(rounds.accept(candidate).reason == nil) }
        if reasons.contains(.excluded) {
            _ = rounds.fill(1)
            _ = rounds.book.report(.malformedMessage, by: rounds.accept(candidate).connection, now: rounds.now)
        }
        if reasons.contains(.dialedSubnetFull) { dial(2...3) { "34.5.6.\($0)" } }
        if reasons.contains(.networkGroupFull) { dial(7...9) { "34.5.\($0).1" } }
        if reasons.contains(.subnetFull) {
            for number in UInt64(10)...20 { _ = rounds.accept(Node(number, ip: "34.5.6.\(number)")) }
        }
        if reasons.contains(.noSlot) { dial(100...130) { _ in nil } }
        if isStatic {
            rounds.book.addStatic(candidate.contact, now: rounds.now)
        } else {
            rounds.book.addCandidate(candidate.contact, now: rounds.now)
        }
        // Only now, since it would keep the node from being a candidate at all.
        if reasons.contains(.notCandidate(.wrongFork)) { rounds.book.candidateFilter = Refusing() }
        return rounds
    }

    private static func refusal(_ reasons: [DialRefusal], isStatic: Bool = false) -> DialRefusal? {
        let rounds = rounds(reasons, isStatic: isStatic)
        return rounds.book.checkDial(candidate.id, now: rounds.now)
    }

    @Test func eachReasonRefuses() {
        #expect(Self.refusal([]) == nil)
        for reason in Self.reasons { #expect(Self.refusal([reason]) == reason) }
    }

    @Test func theEarlierOfTwoReasonsIsReturned() {
        for (index, first) in Self.reasons.enumerated() {
            for second in Self.reasons.dropFirst(index + 1) {
                // An excluded node is never connected.
                if first == .alreadyConnected, second == .excluded { continue }
                #expect(Self.refusal([first, second]) == first, "\(first) and \(second)")
            }
        }
    }

    @Test func aStaticNodeIsDialedUnlessConnected() {
        for reason in Self.reasons where reason != .alreadyConnected {
            #expect(Self.refusal([reason], isStatic: true) == nil, "\(reason)")
        }
        #expect(Self.refusal([.alreadyConnected], isStatic: true) == .alreadyConnected)
    }

    @Test func onlyACandidateThatNoLongerQualifiesIsDropped() {
        for reason in Self.reasons where reason != .noSlot && reason != .alreadyConnected {
            var rounds = Self.rounds([reason])
            let count = rounds.book.candidateCount
            #expect(!rounds.dials().contains { $0.id == Self.candidate.id })
            #expect(rounds.book.candidateCount == (reason == .notCandidate(.wrongFork) ? count - 1 : count))
        }
    }
}
