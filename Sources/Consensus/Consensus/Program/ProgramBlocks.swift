import Chain
import Primitives

/// The blocks that a consensus program can name by their hashes although they aren't stored.
///
/// Each validator has a share, so a faulty one displaces only what it has sent itself.
struct ProgramBlocks: Sendable {
    static let share = 8
    private static let shareBytes: Int = 24 << 20

    /// Those of the program's record.
    var saved: [Block] = []
    /// By the validator that has sent them; without one, those that this node has built or read from its store.
    private var shares: [Address?: [Block]] = [:]

    /// All copies have the same header and body, so the order of the search has no effect.
    subscript(hash: Hash32) -> Block? {
        saved.first { $0.hash == hash } ?? shares.values.lazy.joined().first { $0.hash == hash }
    }

    /// Keeps a block of a validator. The one with the oldest timestamp goes: anybody can repeat old messages.
    mutating func keep(_ block: Block, from sender: Address) {
        keep(block, in: sender) { blocks in
            blocks.indices.min { blocks[$0].header.timestamp < blocks[$1].header.timestamp }
        }
    }

    /// Keeps a block that the program has asked for. The one that it has asked for first goes.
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
