package import StarlingBlocks
package import StarlingPrimitives
package import StarlingStorage
import Synchronization

/// A cache of decoded blocks with their senders and receipts, keyed by block hash. The oldest entry is evicted first.
///
/// A block's hash determines all of an entry, so no entry becomes wrong after a reorganization. It may outlive its block in the
/// database, which the reader must check.
package final class BlockCache: Sendable {
    /// A block. Its senders and receipts are added when they are first requested.
    package struct Entry: Sendable {
        package let block: Block
        package var senders: [Address?]?
        package var receipts: [IndexedReceipt]?
        /// Whether the receipts were too large for the cache. Decoding all of them for one receipt would then be wasted.
        var hasOversizedReceipts: Bool = false

        package init(_ block: Block) { self.block = block }

        /// An upper estimate of the entry's memory, including the overhead of each allocation.
        fileprivate var byteCount: Int {
            var total: Int = 1024 + block.approximateBytes + 256 * block.transactions.count
            for indexed in receipts ?? [] {
                total += 160
                for log in indexed.receipt.logs { total += 192 + Hash32.byteCount * log.topics.count + log.data.count }
            }
            return total
        }
    }

    private struct State {
        var entries: [Hash32: (entry: Entry, bytes: Int)] = [:]
        /// The keys of `entries`, oldest first.
        var order: [Hash32] = []
        var bytes: Int = 0
        var head: (hash: Hash32, header: Header)?
    }

    /// Keeps a chain of small blocks from filling the whole byte limit with blocks that are no longer recent.
    private static let maxCount: Int = 256

    private let maxBytes: Int
    private let state: Mutex<State> = Mutex(State())

    /// - Parameter maxBytes: the limit of all entries together. The default holds about 50 mainnet blocks with their receipts.
    package init(maxBytes: Int = 32 << 20) { self.maxBytes = maxBytes }

    /// By default, this fits any block at `BlockLimits.referenceGasLimit`, and the receipts of one that is full of transfers.
    private var maxEntryBytes: Int { maxBytes / 2 }

    package subscript(hash: Hash32) -> Entry? { state.withLock { $0.entries[hash]?.entry } }

    /// The header that was last requested as `latest`.
    var head: (hash: Hash32, header: Header)? {
        get { state.withLock { $0.head } }
        set { state.withLock { $0.head = newValue } }
    }

    /// Adds an entry, or replaces that of the same block. An entry above `maxEntryBytes` is ignored.
    package func insert(_ entry: Entry) {
        let (hash, bytes): (Hash32, Int) = (entry.block.hash, entry.byteCount)
        guard bytes <= maxEntryBytes else { return }
        // The evicted entries are returned so that they are freed after the lock is released.
        _ = state.withLock { (state) -> [Entry] in
            let replaced: Int? = state.entries.updateValue((entry, bytes), forKey: hash)?.bytes
            if replaced == nil { state.order.append(hash) }
            state.bytes += bytes - (replaced ?? 0)
            var evicted: [Entry] = []
            while state.bytes > maxBytes || state.order.count > Self.maxCount {
                guard let oldest = state.entries.removeValue(forKey: state.order.removeFirst()) else { continue }
                state.bytes -= oldest.bytes
                evicted.append(oldest.entry)
            }
            return evicted
        }
    }

    /// Changes a block's entry, if there is one. Of two concurrent changes one may be lost, which costs another read.
    func update(_ hash: Hash32, _ change: (inout Entry) -> Void) {
        guard var entry: Entry = self[hash] else { return }
        change(&entry)
        if entry.byteCount > maxEntryBytes {
            entry.receipts = nil
            entry.hasOversizedReceipts = true
        }
        insert(entry)
    }
}
