import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Rules that apply only to static and trusted peers.
@Suite("Static and trusted peers")
struct OperatorTests {
    @Test func selfAndANodeWithoutAPortAreRefused() {
        var rounds = Rounds(local: Node(0))
        #expect(rounds.book.addStatic(Node(0).contact, now: rounds.now) == .isSelf)
        #expect(rounds.book.addStatic(Node(1, port: 0).contact, now: rounds.now) == .notDialable)
        #expect(rounds.dials().isEmpty)
    }

    @Test func aStaticPeerThatDialsTakesAnySlot() {
        var rounds = Rounds(PeerLimits(maxPeers: 6))
        _ = rounds.fill(4)
        #expect(rounds.accept(Node(1)).reason == .tooManyPeers, "the others are for dialed peers")
        rounds.book.addStatic(Node(2).contact, now: rounds.now)
        #expect(rounds.accept(Node(2)).reason == nil)
    }

    @Test func withoutASlotOnlyATrustedPeerIsDialed() {
        var rounds = Rounds(PeerLimits(maxPeers: 1))
        rounds.book.addCandidate(Node(1).contact, now: rounds.now)
        #expect(rounds.complete(rounds.dials()[0]) == nil)
        rounds.book.addStatic(Node(2).contact, now: rounds.now)
        #expect(rounds.book.checkDial(Node(2).id, now: rounds.now) == .noSlot)
        rounds.book.addTrusted(Node(2).id, now: rounds.now)
        #expect(rounds.dials().map(\.id) == [Node(2).id])
    }

    @Test func aStaticPeersOffencesDoNotPenalizeItsSubnet() {
        for isStatic in [false, true] {
            var rounds = Rounds()
            if isStatic { rounds.book.addStatic(Node(1).contact, now: rounds.now) }
            let peer = rounds.accept(Node(1)).connection
            _ = rounds.book.report(.unsolicitedResponse, by: peer, now: rounds.now)
            #expect((rounds.book.subnetScore(of: Node(1).contact.ip, now: rounds.now) == 0) == isStatic)
        }
    }

    @Test func staticPeersDoNotFillTheirNetworkGroup() {
        for isStatic in [false, true] {
            // Twelve dialed slots, of which a network group gets three until it delivers blocks.
            var rounds = Rounds(PeerLimits(maxPeers: 36))
            for number in 1...3 as ClosedRange<UInt64> {
                let contact = Node(number, ip: "34.5.\(number).1").contact
                if isStatic {
                    rounds.book.addStatic(contact, now: rounds.now)
                } else {
                    rounds.book.addCandidate(contact, now: rounds.now)
                }
            }
            #expect(rounds.dials().count == 3)
            rounds.book.addCandidate(Node(9, ip: "34.5.9.1").contact, now: rounds.now)
            #expect(rounds.book.checkDial(Node(9).id, now: rounds.now) == (isStatic ? nil : .networkGroupFull))
        }
    }
}
