package import Chain
package import Primitives
package import Storage

/// A place in the canonical chain, from which a reader goes on block by block. After a reorganization it first goes back to the
/// common ancestor. So it passes over no block, and meets none twice.
package struct ChainTrail: Hashable, Sendable {
    package enum Step: Sendable {
        /// The block has joined the canonical chain.
        case joined(Header)
        /// The block has left it.
        case left(Header)
    }

    /// A reader that is further behind goes on from here. Otherwise a download of the whole chain would be told block by block.
    private static let maxDistance: UInt64 = 10_000

    /// The last block that the reader knows.
    package private(set) var number: UInt64
    package private(set) var hash: Hash32

    init(_ head: ChainHead) { (number, hash) = (head.number, head.hash) }

    /// Goes to the next block.
    ///
    /// - Returns: nil at the head of the chain.
    package mutating func advance(_ store: ChainStore) throws(StorageError) -> Step? {
        while true {
            guard try store.canonicalHash(number) == hash else {
                if let header = try store.header(hash), number > 0 {
                    (number, hash) = (number - 1, header.parentHash)
                    return .left(header)
                }
                // The store has forgotten the block.
                guard let head = try store.head() else { return nil }
                self = ChainTrail(head)
                continue
            }
            guard let next = try store.canonicalHash(number + 1), let header = try store.header(next) else {
                return nil
            }
            // The chain may have changed between the reads.
            guard header.parentHash == hash else { continue }
            (number, hash) = (header.number, next)
            return .joined(header)
        }
    }

    /// Passes over blocks if there are too many before the head.
    mutating func catchUp(_ store: ChainStore) throws(StorageError) {
        guard let head = try store.head()?.number, head > number, head - number > Self.maxDistance,
            let next = try store.canonicalHash(head - Self.maxDistance)
        else { return }
        (number, hash) = (head - Self.maxDistance, next)
    }
}
