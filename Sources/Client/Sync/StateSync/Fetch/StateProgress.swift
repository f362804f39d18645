package import StarlingBlocks
import StarlingPrimitives
import StarlingRLP

/// The progress of a state download, which is stored with the missing parts.
package struct StateProgress: Hashable, Sendable {
    private static let version: UInt64 = 3

    /// The block from which healing starts: anything that has changed after it may be missing or stale.
    ///
    /// It begins as the pivot of the first response (nil until then), or as the block of the local state if that state
    /// is healed in place. It advances as access lists are applied, and moves back to the common ancestor after a
    /// reorg. Later pivots are stored among the missing parts (`MissingPart.changes`).
    package var since: BlockID?
    /// The number of downloaded accounts.
    package var accounts: UInt64 = 0
    /// The number of downloaded storage slots.
    package var slots: UInt64 = 0
    /// The number of downloaded bytecodes.
    package var codes: UInt64 = 0
    /// The number of trie nodes downloaded for healing.
    package var nodes: UInt64 = 0

    init(since: BlockID? = nil) { self.since = since }

    static func + (left: StateProgress, right: StateProgress) -> StateProgress {
        var sum = left
        sum.since = left.since ?? right.since
        sum.accounts += right.accounts
        sum.slots += right.slots
        sum.codes += right.codes
        sum.nodes += right.nodes
        return sum
    }

    var rlp: [UInt8] {
        var writer = RLPWriter()
        writer.list { list in
            list.write(Self.version)
            list.write(since?.number ?? 0)
            list.write(since?.hash ?? .zero)
            for count in [accounts, slots, codes, nodes] { list.write(count) }
        }
        return writer.bytes
    }

    /// Returns nil for an encoding of another format version.
    init?(rlp: [UInt8]) {
        var reader = RLPReader(rlp)
        guard var list = try? reader.readList(), (try? list.read(UInt64.self)) == Self.version,
            let number = try? list.read(UInt64.self), let hash = try? list.read(Hash32.self)
        else { return nil }
        since = hash.isZero ? nil : BlockID(number: number, hash: hash)
        func next() -> UInt64 { (try? list.read(UInt64.self)) ?? 0 }
        (accounts, slots) = (next(), next())
        (codes, nodes) = (next(), next())
    }
}
