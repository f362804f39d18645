import StarlingDevP2P
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

/// Tests `RemovalQuota` in isolation. `RemovalQuotaTests` covers its use by the book.
@Suite("Removal quota")
struct RemovalQuotaUnitTests {
    private func permits(_ quota: RemovalQuota, _ node: Node, peerCount: Int, at now: Instant = .start) -> Bool {
        quota.permits(.spam, node.id, at: node.contact.ip, peerCount: peerCount, now: now)
    }

    @Test("a quarter of the peers in ten minutes, for each rule")
    func share() {
        var quota = RemovalQuota(.standard)
        for removed in 0..<12 as Range<UInt64> {
            let node = Node(1 + removed)
            #expect(permits(quota, node, peerCount: 40 - Int(removed)) == (removed < 10))
            quota.recordRemoval(by: .spam, of: node.id, at: node.contact.ip, now: .start)
        }
        let node = Node(99)
        #expect(quota.permits(.invalidBlock, node.id, at: node.contact.ip, peerCount: 30, now: .start))
        #expect(!permits(quota, node, peerCount: 30, at: .start + .seconds(599)))
        #expect(permits(quota, node, peerCount: 30, at: .start + .seconds(600)))
    }

    @Test("nodes in one subnet count as one removal, except on a local network")
    func subnets() {
        for (prefix, isPermitted) in [("34.1.1", true), ("10.1.1", false)] {
            var quota = RemovalQuota(.standard)
            let nodes = (1...3 as ClosedRange<UInt64>).map { Node($0, ip: "\(prefix).\($0)") }
            for node in nodes.prefix(2) {
                quota.recordRemoval(by: .spam, of: node.id, at: node.contact.ip, now: .start)
            }
            #expect(permits(quota, nodes[2], peerCount: 4) == isPermitted)
        }
    }

    @Test("a spared node is reviewed every 30 seconds, and reported once, at a review")
    func reviews() {
        var quota = RemovalQuota(.standard)
        let id = Node(1).id
        #expect(quota.nextReview == nil)
        #expect(quota.spare(id, now: .start) == false)
        let due = Instant.start + .seconds(30)
        #expect(quota.nextReview == due && quota.spared == [id])
        #expect(quota.spare(id, now: due + .seconds(-1)) == false)
        #expect(quota.spare(id, now: due) == true)
        #expect(quota.spare(id, now: due) == false)
        quota.scheduleReview(now: due)
        #expect(quota.nextReview == due + .seconds(30))
        quota.forgetSpared(id)
        quota.scheduleReview(now: due)
        #expect(quota.nextReview == nil && quota.spared.isEmpty)
    }
}
