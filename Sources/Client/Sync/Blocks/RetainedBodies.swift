import DequeModule
import StarlingBlocks
import StarlingPrimitives

/// Downloaded bodies whose headers aren't queued, so that the next session doesn't repeat a slow transfer.
struct RetainedBodies: Sendable {
    let maxBytes: Int
    private(set) var bytes: Int = 0
    private var entries: [Hash32: (block: Block, bytes: Int)] = [:]

    /// Oldest first. Some may have been removed.
    private var order: Deque<Hash32> = []

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// Evicts the oldest entries if necessary.
    mutating func insert(_ block: Block, bytes size: Int) {
        guard entries[block.hash] == nil else { return }
        entries[block.hash] = (block, size)
        bytes += size + block.header.estimatedSize
        order.append(block.hash)
        while bytes > maxBytes, let oldest = order.popFirst() { remove(oldest) }
        guard order.count > 2 * entries.count else { return }
        var remaining = Set(entries.keys)
        order.removeAll { remaining.remove($0) == nil }
    }

    @discardableResult
    mutating func remove(_ hash: Hash32) -> (body: BlockBody, bytes: Int)? {
        guard let (block, size) = entries.removeValue(forKey: hash) else { return nil }
        bytes -= size + block.header.estimatedSize
        return (block.body, size)
    }

    mutating func removeAll(upTo number: UInt64) {
        for (hash, entry) in entries where entry.block.number <= number { remove(hash) }
    }
}

extension Header {
    /// The approximate size in memory, in bytes.
    var estimatedSize: Int { 600 + extraData.count }
}
