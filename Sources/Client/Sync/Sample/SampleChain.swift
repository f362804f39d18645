import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The part of a peer's chain that a `PeerSample` has verified. It is kept in memory, and checked by the jobs of a sync.
struct SampleChain: Sendable {
    /// Half the number of states that peers keep, so that the samples of two synced peers overlap.
    static let headerCount: UInt64 = 64
    private static let maxBlocks: Int = 8
    private static let rangeBytes: Int = 32 << 10

    let store: ChainStore = .init(MemoryStore())
    /// The verified headers, from the peer's head downwards.
    private(set) var headers: [Header] = []

    init(genesis: Header) throws(StorageError) {
        var batch = WriteBatch()
        batch.put(header: genesis, hash: genesis.hash, totalDifficulty: genesis.difficulty)
        batch.put(canonical: genesis.hash, number: 0, [])
        try store.store.write(batch, durable: false)
    }

    /// The block whose state a snap sync would download. It commits to everything that is fetched after the headers.
    var pivot: Header? { headers.dropFirst(Int(PivotChoice.distance)).first ?? headers.last }

    /// The newest blocks with transactions, from the pivot downwards.
    var blocks: [BlockID] {
        headers.filter { $0.number <= pivot?.number ?? 0 && $0.transactionsRoot != .emptyTrieRoot }
            .prefix(Self.maxBlocks).map { BlockID(number: $0.number, hash: $0.hash) }
    }

    var stateRequest: StateRequest? {
        pivot.map { header in
            let pivot = StatePivot(block: BlockID(number: header.number, hash: header.hash), root: header.stateRoot)
            return StateRequest(content: .accounts(.all), pivot: pivot, isHealing: false, bytes: Self.rangeBytes)
        }
    }

    /// Checks that the headers lead from `head` downwards, and keeps them.
    mutating func link(
        _ response: EncodedList<Header>, to head: Hash32, from peer: Peer
    ) throws(StorageError) -> SampleFinding {
        let task = TrustedHeadersTask(
            work: .link(response, from: peer, isByHash: true), chain: TrustedChain(), target: head)
        let outcome = task.run(on: store).outcome
        if case .storage(let error) = outcome { throw error }
        guard case .linked(let chain, _, _, let end, _) = outcome else { preconditionFailure("no poll was run") }
        switch end {
        case .invalid: return SampleFinding(.headers, .invalid, "the headers don't lead to the peer's head")
        case .unreachable(let reason): return SampleFinding(.headers, .invalid, reason)
        case .otherBranch: return SampleFinding(.headers, .unanswered, "the peer has switched to another branch")
        case .more, .jumped, .joined: break
        }
        for number in (chain.segments.first?.numbers ?? 0..<0).reversed() {
            guard let hash = try store.trustedHash(number), let header = try store.header(number: number, hash: hash)
            else { break }
            headers.append(header)
        }
        guard let top = headers.first, let low = headers.last else {
            return SampleFinding(.headers, .absent, "the peer doesn't serve the header of its head")
        }
        guard headers.count > PivotChoice.distance || low.number <= 1 else {
            return SampleFinding(.headers, .absent, "the peer serves only the headers from block \(low.number) on")
        }
        return SampleFinding(.headers, .passed, "blocks \(low.number) to \(top.number)")
    }

    /// Checks bodies or receipts against the headers of `blocks`.
    func check(_ records: EncodedRecords, as step: SampleFinding.Step) throws(StorageError) -> SampleFinding {
        let request = RecordDownloader.Request(blocks: blocks)
        let result = try RecordCheck.run(records, request, store)
        guard result.isValid else { return SampleFinding(step, .invalid, "the response matches no requested header") }
        let count = request.blocks.count - result.rest.count
        let detail = "\(count) of \(request.blocks.count) blocks, \(result.byteCount) bytes"
        return SampleFinding(step, count > 0 ? .passed : .absent, detail)
    }

    /// Checks a range of accounts against the state root of the pivot.
    func check(_ id: SnapMessageID, _ items: [UInt8], of request: StateRequest) -> SampleFinding {
        let block = request.pivot.block
        guard request.offence(in: id, bytes: items.count) == nil else {
            return SampleFinding(.snap, .invalid, "the response is too large, or not an account range")
        }
        var check = StateCheck(items, request, since: block, store)
        do throws(StateError) {
            try check.run()
        } catch {
            return SampleFinding(.snap, .unanswered, "\(error)")
        }
        return switch check.verdict {
        case .valid, .short: SampleFinding(.snap, .passed, "\(check.counts.accounts) accounts of block \(block.number)")
        case .absent: SampleFinding(.snap, .absent, "the peer doesn't serve the state of block \(block.number)")
        case .invalid: SampleFinding(.snap, .invalid, "the range contradicts the state root of block \(block.number)")
        }
    }
}
