import StarlingDevP2P
import StarlingGossip
import StarlingPrimitives

/// The peer and protocol that delivered a block. It accompanies the block through import, so that credits and offences
/// go to the right peer.
struct BlockSource: Sendable {
    enum Path: Sendable {
        /// A NewBlock message: one peer has sent the header and the body.
        case eth
        /// A block of `blocks/1`: `BlockGossip` knows which peer sent which part.
        case gossip
        /// A block reconstructed from `st.piece/1` pieces. `lack` is the size of its transactions that the pool lacked.
        /// The peer forwarded the last piece without seeing the block, so it is never at fault, and may not have the
        /// block.
        case pieces(lack: RepairSize?)
    }

    /// The intake's decision about one copy of a block.
    enum Outcome {
        /// The header and body are valid, so the block may be forwarded before it is executed.
        case verified(CheckedBlock)
        /// This copy is discarded without a verdict. Another may be accepted.
        case dropped
        /// The block is already known, so no further copy is needed.
        case ignored
        /// The body doesn't belong to the header.
        case bodyMismatch
        /// This copy is invalid. The hash doesn't cover the seals, so other copies may be valid.
        case invalidCopy
        /// Every copy is invalid.
        case invalid(isHeader: Bool)
    }

    let peer: Peer
    let path: Path

    /// Whether the peer has seen the whole block.
    var hasBlock: Bool { if case .pieces = path { false } else { true } }

    /// Reports an outcome to the protocol that delivered the block, and penalizes the peer if that protocol makes it responsible.
    func report(_ outcome: Outcome, of hash: Hash32, _ node: inout ChainContext) {
        switch (path, outcome) {
        case (.eth, .verified), (.eth, .dropped), (.eth, .ignored): break
        case (.eth, .bodyMismatch):
            node.report(.protocolBreach.detailed("the body doesn't match the header", in: "NewBlock"), by: peer)
        // go-ethereum pushed blocks after checking only the header, so this is no provable violation.
        case (.eth, .invalidCopy), (.eth, .invalid):
            node.report(.invalidBlock.detailed("block \(hash) is invalid", in: "NewBlock"), by: peer)

        case (.gossip, .verified(let checked)):
            guard let total = checked.totalDifficulty else { return }
            node.withBlocks { $0.relay(checked.block, totalDifficulty: total, lack: nil, &$1) }
        case (.gossip, .dropped): node.withBlocks { $0.forget(hash, isForGood: false, &$1) }
        case (.gossip, .ignored): node.withBlocks { $0.forget(hash, isForGood: true, &$1) }
        // The compact block may have been assembled wrongly.
        case (.gossip, .bodyMismatch): node.withBlocks { $0.bodyMismatched(hash, &$1) }
        case (.gossip, .invalidCopy):
            node.report(
                .invalidBlock.detailed("block \(hash) has invalid seals", in: "CompactBlock", of: "blocks"), by: peer)
            // The other peers' copies are assembled next.
            report(.bodyMismatch, of: hash, &node)
        // Honest peers forward blocks before executing them, so only an invalid header is an offence.
        case (.gossip, .invalid(let isHeader)):
            node.withBlocks { $0.blockRejected(hash, offence: isHeader ? .invalidHeader : nil, from: peer, &$1) }

        case (.pieces(let lack), .verified(let checked)):
            guard let total = checked.totalDifficulty else { return }
            node.withBlocks { $0.relay(checked.block, totalDifficulty: total, lack: lack, &$1) }
        case (.pieces, .dropped), (.pieces, .ignored), (.pieces, .bodyMismatch), (.pieces, .invalidCopy):
            PieceRelay.stopExpecting(TopicMessageID(prefixOf: hash), &node)
        case (.pieces, .invalid): node.withBlocks { $0.blockRejected(hash, offence: nil, from: peer, &$1) }
        }
    }
}
