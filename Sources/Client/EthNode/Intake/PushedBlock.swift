import StarlingBlocks
import StarlingEngines
import StarlingEthWire
import StarlingPrimitives

/// An unchecked block that a peer has pushed.
struct PushedBlock: Sendable {
    enum Content: Sendable {
        case encoded(EncodedBlock)
        /// Assembled from a compact block.
        case block(Block)
    }

    let content: Content
    let source: BlockSource

    var header: Header {
        switch content {
        case .encoded(let block): block.header
        case .block(let block): block.header
        }
    }

    var hash: Hash32 {
        switch content {
        case .encoded(let block): block.hash
        case .block(let block): block.hash
        }
    }

    func report(_ outcome: BlockSource.Outcome, _ node: inout ChainContext) { source.report(outcome, of: hash, &node) }

    var byteCount: Int {
        switch content {
        case .encoded(let block): block.byteCount
        case .block(let block): block.heldBytes
        }
    }
}

/// A block whose body belongs to its header. The header was verified as far as possible.
struct CheckedBlock: Sendable {
    let block: Block
    /// The validator that produced the block.
    let author: Address
    /// The result of verifying the header; nil if the parent was unknown, or the timestamp was in the future.
    let verified: VerifiedHeader?
    /// Whether the block would become the head, in which case the rate limit for side blocks doesn't apply.
    let isBetter: Bool
    /// Nil if the parent was unknown.
    var totalDifficulty: UInt256?
    let source: BlockSource

    /// Whether other copies of this block can be ignored. False for an orphan whose hash doesn't cover its seals: they
    /// can't be verified yet, so another copy may have better ones.
    var standsForAllCopies: Bool { totalDifficulty != nil || !block.header.hashOmitsSeals }

    func report(_ outcome: BlockSource.Outcome, _ node: inout ChainContext) {
        source.report(outcome, of: block.hash, &node)
    }
}

extension Block {
    /// The approximate size in memory, in bytes.
    var heldBytes: Int {
        transactions.reduce(([header] + body.ommers).reduce(0) { $0 + 1024 + $1.extraData.count }) {
            $0 + 200 + $1.size
        }
    }
}
