import StarlingBlocks
package import StarlingEngines
import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

/// A trusted chain with an invalid block that came from a peer. The Engine API reports it to the consensus client.
package struct InvalidChain: Sendable {
    /// The limit on the distance from the invalid block to the tip, because one job walks all headers between them.
    private static let maxLength: UInt64 = 65_536

    /// The newest known descendant of the invalid block.
    package let tip: Hash32
    package let error: ImportError
    /// The Engine API's `latestValidHash`: the invalid block's parent, or zero if that is a proof-of-work block; nil if
    /// the parent wasn't executed.
    package let latestValid: Hash32?

    /// Returns nil unless the error proves a block invalid, and `tip` descends from it.
    init?(_ error: ImportError, tip: BlockID, _ store: ChainStore) throws(StorageError) {
        guard case .sender = error.cause, (error.number..<error.number + Self.maxLength).contains(tip.number) else {
            return nil
        }
        var hash = tip.hash
        for number in (error.number..<tip.number).reversed() {
            guard let child = try store.header(number: number + 1, hash: hash) else { return nil }
            hash = child.parentHash
        }
        guard hash == error.hash, let parent = try store.header(number: error.number, hash: hash)?.parentHash else {
            return nil
        }
        (self.tip, self.error) = (tip.hash, error)
        let isMerged = try store.header(parent)?.difficulty.isZero ?? false
        latestValid = try store.hasReachedState(after: parent) ? isMerged ? parent : .zero : nil
    }
}
