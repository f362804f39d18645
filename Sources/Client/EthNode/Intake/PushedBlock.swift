import Chain
import Consensus
import DevP2P
import EthWire
import Gossip
import Primitives

/// The peer that sent a block, and the protocol. It stays with the block until the block is judged, so that credits
/// and offences go to the right peer.
struct BlockSource: Sendable {
    enum Path: Sendable {
        /// A NewBlock message: one peer has sent the header and the body.
        case eth
        /// A block of `blocks/1`: `BlockGossip` knows which peer sent which part.
        case gossip
        /// A payload of `st.piece/1`, with the transactions that the pool lacked. The peer forwarded the last piece
        /// without seeing the block, so it is never at fault, and may not have the block.
        case pieces(lack: RepairSize?)
    }

    let peer: Peer
    let path: Path

    var isPieces: Bool { if case .pieces = path { true } else { false } }
}

/// A block as a peer has pushed it. Nothing has been checked.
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
    /// The signer or validator that made the block.
    let author: Address
    /// The result of verifying the header; nil if the parent was unknown, or the timestamp was in the future.
    let verified: VerifiedHeader?
    /// Whether the block would become the head. Then the limit for other blocks doesn't apply.
    let isBetter: Bool
    /// Nil if the parent was unknown.
    var totalDifficulty: UInt256?
    let source: BlockSource
}

extension Block {
    /// The approximate size in memory, in bytes.
    var heldBytes: Int { transactions.reduce(1024) { $0 + 200 + $1.size } }
}
