import StarlingBlocks
import StarlingEngines
import StarlingPrimitives

/// The most recent invalid blocks, for `debug_getBadBlocks`.
struct BadBlocks: Sendable {
    private static let maxCount = 10
    private static let maxBytes = 8 << 20

    /// The invalid blocks, the newest last.
    private(set) var blocks: [Block] = []
    private var bytes = 0
    /// The trusted chains that have turned out to be invalid; the newest is last.
    private(set) var chains: [InvalidChain] = []

    /// Records the invalid block that caused a job to fail, if any.
    mutating func record(_ work: ChainQueue.Work, _ result: ChainJobResult) {
        if let chain = result.invalidChain { chains = chains.suffix(Self.maxCount - 1) + [chain] }
        let error = result.outcome.failure?.error ?? result.update.response?.insertionError
        guard let error, case .sender = error.cause, let block = work.block(error.hash) ?? result.badBlock,
            !blocks.contains(where: { $0.hash == error.hash })
        else { return }
        blocks.append(block)
        bytes += block.approximateBytes
        while blocks.count > Self.maxCount || bytes > Self.maxBytes { bytes -= blocks.removeFirst().approximateBytes }
    }
}

extension ChainQueue.Work {
    /// Returns the block with this hash, if the work carries it from a peer or a consensus client.
    fileprivate func block(_ hash: Hash32) -> Block? {
        switch self {
        case .download(_, let blocks): blocks.first { $0.hash == hash }
        case .pushed(let checked): checked.block.hash == hash ? checked.block : nil
        case .request(.insert(let handed), _): handed.block.hash == hash ? handed.block : nil
        case .request, .headers, .trusted, .state, .openState, .resetState, .change, .closeGap, .signingWrite: nil
        }
    }
}

extension ChainResponse {
    /// The reason why a consensus client's block wasn't inserted.
    fileprivate var insertionError: ImportError? { if case .inserted(_, _, let error) = self { error } else { nil } }
}
