package import StarlingBlockImport
import StarlingBlocks
import StarlingConsensusAPI
import StarlingDevP2P
import StarlingPrimitives
package import StarlingSansIO
import StarlingStorage

// Imports complete blocks. A valid block is the only proof of a session's headers.
extension BlockDownloader {
    /// Imports the complete blocks at the front of the first queue that has some, unless an import is running.
    mutating func importReady(_ now: Instant) {
        for source in ranking where importing == nil && !importPruned(of: source, now) {
            guard let session = sessions[source]?.id,
                let ready = queues[source]?.takeReady(
                    maxCount: limits.maxImportBlocks, maxBytes: limits.maxImportBytes),
                !ready.blocks.isEmpty
            else { continue }
            let id = nextID()
            importing = RunningImport(
                id: id, source: source, session: session, blocks: ready.blocks.map(\.id), bytes: ready.bytes,
                startedAt: now)
            return outbox.append(.importBlocks(ready.blocks, id: id))
        }
    }

    /// Handles the result of an `importBlocks` action.
    package mutating func importCompleted(
        _ id: UInt64, _ outcome: ImportOutcome, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let done = importing, done.id == id else { return }
        importing = nil
        defer { proceed(now, &scheduler) }
        if let head = outcome.newHead { setLocal(head, now) }
        guard sessions[done.source]?.id == done.session else { return }
        if let failure = outcome.failure { return importFailed(failure, of: done.source, now, &scheduler) }
        let count = done.count - outcome.knownCount
        for source in ranking {
            let shared = source == done.source ? done.count : queues[source]?.removeImported(done.blocks) ?? 0
            peers[source]?.recordValidBlocks(min(count, shared))
        }
        guard count > 0 else { return }
        sessions[done.source]?.validBlocks += count
        postponeRivals(after: done, count: count, now, scheduler)
        if let former = lead, former != done.source, outcome.newHead != nil || sessions[former]?.validBlocks == 0 {
            ranking = [done.source] + ranking.filter { $0 != done.source }
            if room(of: former) < 0 { end(former, now, backOff: false, &scheduler) }
        }
        announceProgress(of: done.source)
    }

    /// Reports the progress after an import, unless the download is complete.
    ///
    /// The rest of the chain is only claimed, by headers that anyone can forge. If one or two valid blocks were enough,
    /// a peer could make a signer believe that it is behind; a signer doesn't seal then.
    private mutating func announceProgress(of id: ConnectionID) {
        let isMore = queues[id]?.isEmpty == false || sessions[id]?.isExhausted == false
        if isMore, !isAnnounced, id == lead, let session = sessions[id], !session.isBranch,
            session.validBlocks >= limits.graceGap
        {
            isAnnounced = true
            outbox.append(.started(target: max(session.target, local.number)))
        }
        if let progress { outbox.append(.progress(current: progress.current, target: progress.target)) }
    }

    private mutating func importFailed(
        _ failure: ImportFailure, of id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let session = sessions[id] else { return }
        var backOff = false
        switch failure.error.cause {
        case .sender:
            outbox.append(.report(.invalidBlock.detailed("\(failure.error)", in: "BlockHeaders"), by: session.peer))
            backOff = true
        case .clock(let until):
            peers[id]?.notBefore = wall.moment(of: until)
            peers[id]?.hasFutureBlock = true
        // A full disk or a slow block isn't the peer's fault, so the back-off doesn't grow.
        case .local where failure.error.isTransient: peers[id]?.notBefore = now + limits.backOff
        case .local: backOff = !session.isBranch
        }
        end(id, now, backOff: backOff, &scheduler)
    }
}
