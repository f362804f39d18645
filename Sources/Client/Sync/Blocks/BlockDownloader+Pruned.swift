import StarlingBlocks
import StarlingDevP2P
package import StarlingSansIO

/// The handling of pruned bodies since the last complete download.
struct BodyPruning: Sendable {
    /// The block at which a session ended because no peer offered its body.
    var block: UInt64?
    var isSkipping: Bool = false

    func block(among peers: some Collection<PeerClaim>) -> UInt64? {
        block.flatMap { $0 < peers.oldestOffered(for: $0) && peers.contains { !$0.isHeadKnown } ? $0 : nil }
    }
}

// Blocks whose bodies all peers have pruned. If the planner allows it, they join the chain as verified headers.
extension BlockDownloader {
    /// The next block of a better chain, if all peers have pruned its body.
    package var prunedBlock: UInt64? { pruning.block(among: peers.values) }

    /// Imports only the headers of pruned blocks, until the download is complete. Returns false if it does so already.
    package mutating func skipPrunedBodies(now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        guard !pruning.isSkipping else { return false }
        pruning.isSkipping = true
        // The peers were backed off for bodies that they never offered.
        for id in order { peers[id]?.notBefore = now }
        proceed(now, &scheduler)
        return true
    }

    /// Begins to import the pruned blocks at the front of a session's queue, and returns whether there are any.
    mutating func importPruned(of source: ConnectionID, _ now: Instant) -> Bool {
        guard pruning.isSkipping, let session = sessions[source]?.id, let first = queues[source]?.firstNumber,
            let headers = queues[source]?.takeHeaders(
                below: peers.values.oldestOffered(for: first), maxCount: limits.maxImportBlocks),
            !headers.isEmpty
        else { return false }
        let id: UInt64 = nextID()
        let blocks = headers.map { BlockID(number: $0.number, hash: $0.hash) }
        importing = RunningImport(id: id, source: source, session: session, blocks: blocks, bytes: 0, startedAt: now)
        pruning.block = nil
        outbox.append(.importHeaders(headers, id: id))
        return true
    }
}

extension Collection<PeerClaim> {
    /// Returns the oldest body offered by a peer whose chain reaches `block`. Ignores other peers, such as new nodes,
    /// and peers that claim to have an old body but keep failing to deliver their chain.
    fileprivate func oldestOffered(for block: UInt64) -> UInt64 {
        lazy.filter { peer in peer.head.number.map { $0 >= block } ?? !peer.isHeadKnown }
            .filter { $0.failures < 3 || $0.earliest > block }.map(\.earliest).min() ?? 0
    }
}
