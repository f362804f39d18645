import DequeModule
import StarlingBlocks
import StarlingEthNode
import StarlingPrimitives

/// A block of the simulated beacon chain, identified by its execution block.
struct BeaconBlock<Body: Sendable>: Sendable {
    let id: BlockID
    let timestamp: UInt64
    var checkpoints: Checkpoints
    /// Nil for an anchor: a head that a node already had when the beacon chain started.
    var payload: (parent: Hash32, body: Body, bytes: Int)?
    /// A substitute for attestation weight: the number of validators that the proposer could reach, summed over this
    /// block and its ancestors.
    var weight: Int = 0

    var forkchoice: ForkchoiceState {
        ForkchoiceState(head: id.hash, safe: checkpoints.safe.hash, finalized: checkpoints.finalized.hash)
    }

    /// The fork choice rule. All safe blocks lie on one chain, so a node never reorganizes below its safe block.
    func isBetter(than other: BeaconBlock?) -> Bool {
        guard let other else { return true }
        return (checkpoints.safe.number, weight, id.number, id.hash)
            > (other.checkpoints.safe.number, other.weight, other.id.number, other.id.hash)
    }
}

/// The latest blocks of all branches. A node that needs older ones downloads them from its peers.
struct BeaconTree<Body: Sendable>: Sendable {
    typealias Block = BeaconBlock<Body>

    static var maxCount: Int { 1_024 }
    private static var maxBytes: Int { 128 << 20 }

    private var blocks: [Hash32: Block] = [:]
    private var order: Deque<Hash32> = []
    private var bytes: Int = 0

    subscript(hash: Hash32) -> Block? { blocks[hash] }

    mutating func add(_ block: Block) {
        guard blocks.updateValue(block, forKey: block.id.hash) == nil else { return }
        order.append(block.id.hash)
        bytes += block.payload?.bytes ?? 0
        while order.count > Self.maxCount || bytes > Self.maxBytes {
            bytes -= blocks.removeValue(forKey: order.removeFirst())?.payload?.bytes ?? 0
        }
    }

    /// A block and its retained ancestors, the newest first.
    func chain(of block: Block) -> some Sequence<Block> { sequence(first: block, next: parent) }

    func isAncestor(_ id: BlockID, of block: Block) -> Bool {
        chain(of: block).first { $0.id.number <= id.number }?.id == id
    }

    /// Returns the blocks after the common ancestor up to `head`, the newest first; nil if that ancestor isn't retained.
    func path(from start: Block, to head: Block) -> [Block]? {
        var path: [Block] = []
        var other: Block? = start
        for block in chain(of: head) {
            while let higher = other, higher.id.number > block.id.number { other = parent(of: higher) }
            if other?.id == block.id { return path }
            path.append(block)
        }
        return nil
    }

    private func parent(of block: Block) -> Block? { block.payload.flatMap { blocks[$0.parent] } }
}
