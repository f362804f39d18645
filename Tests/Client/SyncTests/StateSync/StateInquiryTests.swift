import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("The check that a peer serves a state")
struct StateInquiryTests {
    @Test("after a read error of its own, the node blames no peer, and asks again")
    func readError() throws {
        let now = Instant(unixSeconds: 1_000)
        let peer = Peer.numbered(1)
        let pivot = StatePivot(block: BlockID(number: 9, hash: .emptyTrieRoot), root: .emptyTrieRoot)
        var inquiry = StateInquiry()
        var scheduler = DownloadScheduler()
        scheduler.add(snap: peer)
        inquiry.ask(for: pivot, now: now, &scheduler)
        #expect(inquiry.takeActions().count == 1)
        let response = scheduler.receive(1, from: peer, bytes: 100, now: now)
        let request = try #require(response)
        inquiry.checked(.init(verdict: .failure(.notKept(.zero)), pivot: pivot, request: request), now: now, &scheduler)
        #expect(inquiry.takeActions().map { if case .failed = $0 { true } else { false } } == [true])
        #expect(scheduler.peers[peer.connection]?[.stateProof].failures == 0)
        let later = try #require(inquiry.resumesAt)
        inquiry.proceed(later, &scheduler)
        #expect(inquiry.takeActions().map { if case .send = $0 { true } else { false } } == [true])
    }
}
