package import StarlingBlocks
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

// Which headers, bodies, receipts and access lists are wanted, and how far their downloads are.
extension Downloads {
    /// The progress of each kind of data; nil for one that is complete or not wanted.
    package var progress: [(SyncPhase.Kind, (done: UInt64, total: UInt64)?)] {
        let phases = state.phases
        return [
            (.headers, headers.progress), (.bodies, records[.bodies].progress),
            (.receipts, records[.receipts].progress),
            (.accessLists, records[.accessLists].progress), (.blocks, blocks.progress.map { ($0.current, $0.target) }),
        ] + StateDownloader.kinds.map { ($0, phases[$0]) }
    }

    /// The last block of the chain that is being downloaded, as announced by peers or trusted; nil if none is.
    package func target(above head: UInt64) -> UInt64? { blocks.progress?.target ?? trustedTarget(above: head) }

    /// The oldest block whose body is offered by the peers whose chains reach `block`; nil without peers.
    package func oldestOffered(reaching block: UInt64) -> UInt64? { scheduler.oldestOffered(reaching: block) }

    /// Adds what the downloaders know to the planner's facts.
    package func describe(in facts: inout SyncFacts) {
        facts.isDownloadingBlocks = blocks.progress != nil
        facts.target = target(above: facts.head)
        facts.prunedBlock = blocks.prunedBlock
        if headers.isActive { facts.unlinked = headers.chain.segments.last { !$0.isJoined }?.low }
        facts.state = state.planned ?? facts.state
        facts.pivot = state.pivot?.block.number
        facts.downloadedEntries = state.progress.map { $0.accounts + $0.slots } ?? 0
        facts.timeoutScale = timeoutScale
        facts.hasStatePeers = scheduler.hasStatePeers
        facts.isStateOffered = inquiry.isOffered
    }

    // MARK: The trusted chain

    /// The stored headers that lead to trusted blocks.
    package var trustedChain: TrustedChain { headers.chain }

    /// The number of the newest trusted block whose header is stored, if it is more than 8 above `head`; else nil.
    package func trustedTarget(above head: UInt64) -> UInt64? {
        guard headers.isActive, let top = headers.chain.segments.first?.top.number, top > head + 8 else { return nil }
        return top
    }

    /// The hash of a wanted header that apparently no peer has.
    package func unknownBlock(now: Instant) -> Hash32? { headers.unknownBlock(now: now) }

    /// As `TrustedHeaders.trust`.
    package mutating func trust(_ hash: Hash32, headers given: [Header] = [], now: Instant) {
        headers.trust(hash, headers: given, now: now, &scheduler)
    }

    /// As `TrustedHeaders.stop`.
    package mutating func stopTrusting() { headers.stop() }

    /// Records the number of the local head.
    package mutating func localHeadChanged(to number: UInt64) { headers.localHeadChanged(to: number) }

    // MARK: Records

    /// All wanted blocks below this one have their bodies; nil before the first look-up.
    package var firstMissingBody: UInt64? { records[.bodies].firstMissing }

    /// As `RecordDownloader.wantedChanged`.
    package mutating func want(_ records: RecordKind, of wanted: WantedBlocks, changed: UInt64?, now: Instant) {
        self.records[DownloadKind(records, order: .oldestFirst)].wantedChanged(
            to: wanted, changed: changed, now: now, &scheduler)
    }

    /// Requests the bodies of these blocks before all others, once.
    package mutating func fetchBodies(of blocks: [BlockID], now: Instant) {
        records[.bodies].fetch(blocks, now: now, &scheduler)
    }
}
