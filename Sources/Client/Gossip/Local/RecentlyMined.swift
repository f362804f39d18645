import DequeModule
import StarlingBlocks
import StarlingPrimitives

/// The data of mined transactions that the node keeps until their blocks are final, so that a reorganization loses nothing:
/// which of them are local, and the blob sidecars, which blocks don't contain.
package struct RecentlyMined: Sendable {
    /// On a chain without finality, a block counts as final at this depth.
    package static let depth: UInt64 = 128
    /// The limits for local transactions, which stay in the journal meanwhile.
    private static let maxLocals: (count: Int, bytes: Int) = (65_536, 64 << 20)
    package static let maxBlobBytes: Int = 128 << 20
    private static let maxReplacedBytes: Int = 4 << 20

    private var locals: Set<Hash32> = []
    /// Oldest first.
    private var localOrder: Deque<(hash: Hash32, block: UInt64, bytes: Int)> = []
    private var localBytes: Int = 0
    /// Oldest first.
    private var blobs: [(transaction: PooledTransaction, block: UInt64)] = []

    /// Local transactions that were replaced by a mined one with the same nonce (the `rival`), oldest first.
    private var replaced: Deque<(transaction: PooledTransaction, rival: Hash32)> = []
    private var replacedBytes: Int = 0

    mutating func addReplaced(_ transaction: PooledTransaction, by rival: Hash32) {
        replaced.append((transaction, rival))
        replacedBytes += transaction.size
        while replacedBytes > Self.maxReplacedBytes { replacedBytes -= replaced.removeFirst().transaction.size }
    }

    /// Removes and returns the transactions whose rivals have left the chain.
    mutating func takeReplaced(by abandoned: [Transaction]) -> [PooledTransaction] {
        guard !replaced.isEmpty, !abandoned.isEmpty else { return [] }
        let rivals = Set(abandoned.map(\.hash))
        let taken = replaced.filter { rivals.contains($0.rival) }.map(\.transaction)
        replaced.removeAll { rivals.contains($0.rival) }
        replacedBytes -= taken.reduce(0) { $0 + $1.size }
        return taken
    }

    /// The mined blob transactions that have their sidecars, oldest first.
    var withSidecars: [PooledTransaction] { blobs.map(\.transaction) }

    /// Forgets everything but the sidecars.
    mutating func clearLocals() {
        let kept = blobs
        self = RecentlyMined()
        blobs = kept
    }

    func isLocal(_ hash: Hash32) -> Bool { locals.contains(hash) }

    mutating func addLocal(_ hash: Hash32, block: UInt64, bytes: Int) {
        guard locals.insert(hash).inserted else { return }
        localOrder.append((hash, block, bytes))
        localBytes += bytes
        while localOrder.count > Self.maxLocals.count || localBytes > Self.maxLocals.bytes { removeOldestLocal() }
    }

    /// Keeps the sidecar of a mined transaction. Above `maxBlobBytes`, the oldest is evicted that doesn't belong to an
    /// unfinalized local transaction, or else the oldest of all.
    mutating func addSidecar(of transaction: PooledTransaction, block: UInt64) {
        guard transaction.sidecar != nil else { return }
        blobs.removeAll { $0.transaction.hash == transaction.hash }
        blobs.append((transaction, block))
        while blobs.reduce(0, { $0 + $1.transaction.size }) > Self.maxBlobBytes {
            blobs.remove(at: blobs.firstIndex { !isLocal($0.transaction.hash) } ?? 0)
        }
    }

    /// Removes transactions whose blocks have left the chain.
    ///
    /// - Returns: each with its sidecar if that was kept, and whether it is local.
    mutating func remove(_ abandoned: [Transaction]) -> [(transaction: PooledTransaction, isLocal: Bool)] {
        guard !abandoned.isEmpty else { return [] }
        defer {
            localOrder.removeAll { !locals.contains($0.hash) }
            localBytes = localOrder.reduce(0) { $0 + $1.bytes }
        }
        return abandoned.map { transaction in
            let index: Int? =
                transaction.type == .blob ? blobs.firstIndex { $0.transaction.hash == transaction.hash } : nil
            let pooled: PooledTransaction =
                index.map { blobs.remove(at: $0).transaction } ?? PooledTransaction(transaction)
            return (pooled, locals.remove(transaction.hash) != nil)
        }
    }

    /// Forgets the transactions of the blocks up to a number.
    mutating func finalize(upTo number: UInt64, retainsBlobs: Bool) {
        while let first = localOrder.first, first.block <= number { removeOldestLocal() }
        if !retainsBlobs { blobs.removeAll { $0.block <= number } }
    }

    private mutating func removeOldestLocal() {
        let (hash, _, bytes) = localOrder.removeFirst()
        locals.remove(hash)
        localBytes -= bytes
    }
}
