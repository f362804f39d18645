import StarlingBlocks
import StarlingPrimitives

/// The blocks that a consensus plugin can refer to by hash, even if they aren't stored.
///
/// Each validator has a quota, so a faulty one evicts only its own blocks.
struct ProgramBlocks: Sendable {
    /// The maximum number of blocks per validator, and the depth below the head to which they are kept.
    static let share = 8
    private static let shareBytes: Int = 24 << 20

    /// The blocks of the plugin's `ProgramRecord`.
    var saved: [Block] = []
    /// The blocks by the validator that sent them. The key nil has those that this node built or read from its store.
    private var shares: [Address?: [Block]] = [:]

    /// All copies have the same header and body, so the order of the search has no effect.
    subscript(hash: Hash32) -> Block? {
        saved.first { $0.hash == hash } ?? shares.values.lazy.joined().first { $0.hash == hash }
    }

    /// Keeps a block from a validator. Eviction is by oldest timestamp, because anybody can replay old messages.
    mutating func keep(_ block: Block, from sender: Address) {
        keep(block, in: sender) { blocks in
            blocks.indices.min { blocks[$0].header.timestamp < blocks[$1].header.timestamp }
        }
    }

    /// Keeps a block that the plugin has requested. Eviction is first in, first out.
    mutating func keepOwn(_ block: Block) { keep(block, in: nil) { $0.indices.first } }

    private mutating func keep(_ block: Block, in owner: Address?, dropping choice: ([Block]) -> Int?) {
        var blocks = shares[owner, default: []].filter { $0.hash != block.hash }
        var bytes: Int { (blocks + [block]).lazy.flatMap(\.transactions).reduce(0) { $0 + $1.size } }
        while blocks.count == Self.share || bytes > Self.shareBytes, let index = choice(blocks) {
            blocks.remove(at: index)
        }
        shares[owner] = blocks + [block]
    }

    /// Forgets the validators' blocks that are far below the head.
    mutating func headMoved(to number: UInt64) {
        let lowest = number - min(number, UInt64(Self.share))
        for (owner, blocks) in shares where owner != nil && blocks.contains(where: { $0.number < lowest }) {
            shares[owner] = blocks.filter { $0.number >= lowest }
        }
    }
}
