import Chain
import Consensus
import Primitives

/// The newest blocks that were refused because they break the rules, for the operator (debug_getBadBlocks).
struct BadBlocks: Sendable {
    private static let maxCount = 10
    private static let maxBytes = 8 << 20

    /// The newest is last.
    private(set) var blocks: [Block] = []
    private var bytes = 0
    /// The trusted chains that have turned out to be invalid; the newest is last.
    private(set) var chains: [InvalidChain] = []

    /// Keeps the block that has made some work fail, if it did.
    mutating func note(_ work: ChainQueue.Work, _ result: ChainJobResult) {
        if let chain = result.invalidChain { chains = chains.suffix(Self.maxCount - 1) + [chain] }
        let error = result.outcome.failure?.error ?? result.update.response?.insertion
        guard let error, case .sender = error.cause, let block = work.block(error.hash) ?? result.badBlock,
            !blocks.contains(where: { $0.hash == error.hash })
        else { return }
        blocks.append(block)
        bytes += block.approximateBytes
        while blocks.count > Self.maxCount || bytes > Self.maxBytes { bytes -= blocks.removeFirst().approximateBytes }
    }
}

extension ChainQueue.Work {
    /// The block with a hash among those that a peer or a consensus client has sent.
    fileprivate func block(_ hash: Hash32) -> Block? {
        switch self {
        case .download(_, let blocks): blocks.first { $0.hash == hash }
        case .pushed(let checked): checked.block.hash == hash ? checked.block : nil
        case .request(.insert(let handed), _): handed.block.hash == hash ? handed.block : nil
        case .request, .headers, .trusted, .state, .openState, .change, .closeGap: nil
        }
    }
}

extension ChainResponse {
    /// Why a block that a consensus client has sent isn't in the store.
    fileprivate var insertion: ImportError? { if case .inserted(_, _, let error) = self { error } else { nil } }
}
