package import StarlingBlockImport
package import StarlingDevP2P
package import StarlingSansIO
package import StarlingStorage

// The node's inputs to `BlockDownloader`, which has their documentation.
extension Downloads {
    package mutating func headChanged(
        of peer: Peer, to head: PeerHead, isWanted: Bool = false, isOnlyHash: Bool = false, now: Instant
    ) {
        blocks.headChanged(of: peer, to: head, isWanted: isWanted, isOnlyHash: isOnlyHash, now: now, &scheduler)
    }

    package mutating func localHeadChanged(_ head: ChainHead, now: Instant) {
        blocks.localHeadChanged(head, now: now, &scheduler)
    }

    package mutating func importCompleted(_ id: UInt64, _ outcome: ImportOutcome, now: Instant) {
        blocks.importCompleted(id, outcome, now: now, &scheduler)
    }

    package mutating func setLastBlock(_ number: UInt64, now: Instant) {
        blocks.setLastBlock(number, now: now, &scheduler)
    }

    package mutating func clockSet(_ wall: WallClock, now: Instant) { blocks.clockSet(wall, now: now, &scheduler) }

    package mutating func skipPrunedBodies(now: Instant) -> Bool { blocks.skipPrunedBodies(now: now, &scheduler) }
}
