import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

// The path of a pushed block: peer -> intake -> check (a job) -> mesh and chain queue -> import (a job) -> other
// peers.
extension BlockIntake {
    /// Queues a peer's block for its check. A block far from the head only counts as an announcement for the
    /// downloader.
    mutating func received(_ block: PushedBlock, _ chain: ChainQueue, _ node: inout ChainContext) {
        guard Self.isNear(block.header.number, head: node.head.number) else { return block.report(.dropped, &node) }
        guard !isRejected(block.hash) else { return block.report(.invalid(isHeader: false), &node) }
        for dropped in enqueue(block) { dropped.report(.dropped, &node) }
        beginChecks(chain, &node)
    }

    mutating func beginChecks(_ chain: ChainQueue, _ node: inout ChainContext) {
        while let block = begin() {
            let check = BlockCheck(
                importer: node.importer(), head: node.head, block: block,
                isPending: chain.isPending(block.hash), now: node.unixTime)
            node.run("check a block") { .blockCheck(check.run()) }
        }
    }

    /// Checks the headers of a large compact block before its assembly, which is more expensive.
    func checkHeaders(of hash: Hash32, _ node: inout ChainContext) {
        for (header, sender) in node.headersToCheck(of: hash) {
            let check = HeaderCheck(header, hash: hash, head: node.head, importer: node.importer(), now: node.unixTime)
            let source = BlockSource(peer: sender, path: .gossip)
            node.run("check a header") {
                let verdict = Result { () throws(ImportError) in try check.run() }
                return .headerCheck(HeaderCheckResult(header: header, source: source, verdict: verdict))
            }
        }
    }

    /// Handles the header check of a compact block that awaits assembly.
    mutating func headerChecked(
        _ result: HeaderCheckResult, _ downloads: inout Downloads, _ node: inout ChainContext
    ) {
        let (hash, peer) = (result.header.hash, result.source.peer)
        let isRight =
            switch result.verdict {
            case .success(.right), .success(.orphan): true
            case .success(.stored), .success(.stray), .failure: false
            }
        node.withBlocks { $0.headerChecked(hash, from: peer, isRight: isRight, &$1) }
        switch result.verdict {
        case .success(.right), .success(.orphan): break
        case .success(.stored): result.source.report(.ignored, of: hash, &node)
        // The signer is unknown, perhaps because the local chain is behind. Leave the block to the downloader.
        case .success(.stray):
            downloads.headChanged(of: peer, to: PeerHead(hash: hash, number: result.header.number), now: node.now)
        case .failure(let error): reject(result.source, result.header, error, &node)
        }
    }

    /// Handles the result of a `BlockCheck`.
    ///
    /// - Returns: the block if it can be imported now; nil if it is dropped or delayed.
    mutating func checked(
        _ result: BlockCheckResult, _ chain: inout ChainQueue, _ node: inout ChainContext
    ) -> CheckedBlock? {
        let block = result.block
        finish(block.hash)
        switch result.verdict {
        case .valid(let checked) where admits(checked, now: node.now):
            checked.report(checked.block.isSyncable ? .verified(checked) : .dropped, &node)
            return checked
        // The parent may be in the chain queue. Then it is imported first.
        case .orphan(let checked) where admits(checked, now: node.now):
            if !checked.standsForAllCopies { checked.report(.dropped, &node) }
            return checked
        case .early(let checked, let until) where admits(checked, now: node.now):
            delay(checked, until: until, &chain, &node)
        case .known: block.report(.ignored, &node)
        // No penalty: the block may be valid, and only have exceeded a rate limit.
        case .valid, .orphan, .early, .unknownAuthor: block.report(.dropped, &node)
        case .fault(.bodyMismatch): block.report(.bodyMismatch, &node)
        case .fault(.undecodable(let error)):
            node.report(error.offence.detailed("\(error)", in: "NewBlock"), by: block.source.peer)
            block.report(.dropped, &node)
        case .fault(.rejected(let error)): reject(block.source, block.header, error, &node)
        }
        return nil
    }

    private func delay(
        _ checked: CheckedBlock, until moment: Instant, _ chain: inout ChainQueue, _ node: inout ChainContext
    ) {
        guard !chain.delay(checked, until: moment, now: node.unixTime) else { return }
        checked.report(.dropped, &node)
    }

    /// Handles the result of importing a pushed block.
    ///
    /// - Returns: the block with its total difficulty if it is new and can be announced; otherwise nil.
    mutating func imported(
        _ checked: CheckedBlock, _ result: ChainJobResult, _ chain: inout ChainQueue,
        _ downloads: inout Downloads, _ node: inout ChainContext
    ) -> ChainHead? {
        let (block, peer) = (checked.block, checked.source.peer)
        guard let failure = result.outcome.failure else {
            // Another copy was imported in the meantime.
            guard result.outcome.knownCount == 0, let head = result.outcome.imported.last else {
                checked.report(.ignored, &node)
                return nil
            }
            // Only a block that becomes the head earns credit. Side blocks are cheap to produce if a signer's key is
            // public.
            if result.outcome.newHead?.hash == block.hash { node.credit(.firstBlock, to: peer) }
            return head
        }
        switch (failure.error.reason, failure.error.cause) {
        case (.unknownParent, _) where !checked.source.hasBlock: checked.report(.dropped, &node)
        case (.unknownParent, _):
            orphans.insert(checked)
            let head = PeerHead(hash: block.hash, number: block.number)
            downloads.headChanged(of: peer, to: head, isWanted: true, now: node.now)
        case (.tooSlowToImport, _): checked.report(.dropped, &node)
        case (_, .clock(let moment)): delay(checked, until: moment, &chain, &node)
        default:
            reject(checked.source, block.header, failure.error, isHeaderValid: checked.totalDifficulty != nil, &node)
        }
        return nil
    }

    /// Handles a block that is invalid or can't be verified.
    private mutating func reject(
        _ source: BlockSource, _ header: Header, _ error: ImportError, isHeaderValid: Bool = false,
        _ node: inout ChainContext
    ) {
        node.emit(.blockRejected(number: error.number, hash: error.hash, why: error.lastingRefusal ?? "\(error)"))
        guard case .sender = error.cause else { return source.report(.dropped, of: error.hash, &node) }
        // Honest peers forward a block once its header is valid, so later failures are the fault of its proposer only.
        let isHeader = if case .header = error.reason { !isHeaderValid } else { false }
        if header.hashOmitsSeals, isHeader { return source.report(.invalidCopy, of: error.hash, &node) }
        if !header.hashOmitsSeals { recordRejected(error.hash, now: node.now) }
        source.report(.invalid(isHeader: isHeader), of: error.hash, &node)
    }
}
