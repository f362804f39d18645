import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("An application's own dial when its slots are full")
struct OwnDialTests {
    @Test(arguments: [false, true]) func theNewestInboundPeerYieldsIfItMayHaveComeFromDiscovery(isDiscoverable: Bool) {
        var limits = PeerLimits()
        limits.maxPeers = 3
        limits.rotatesPeers = false
        limits.reservesDialedSlots = false
        limits.isDiscoverable = isDiscoverable
        var rounds = Rounds(limits)
        let inbound = rounds.fill(3)
        rounds.book.addTrusted(Node(202).contact.id, now: rounds.now)
        #expect(rounds.accept(Node(2)).reason == .tooManyPeers)
        rounds.book.addStatic(Node(1).contact, now: rounds.now)
        for target in rounds.dials() { #expect(rounds.complete(target) == nil) }
        #expect(rounds.disconnects.map(\.0) == (isDiscoverable ? [inbound[1]] : []))
        #expect(rounds.book.isConnected(Node(1).contact.id) == isDiscoverable && rounds.book.peerCount == 3)
    }
}
