import StarlingBlocks
import StarlingEngines
import StarlingPrimitives

/// The payloads that the Engine API keeps between calls.
package struct PayloadMemory: Sendable {
    var waiting: WaitingPayloads = .init()
    var invalid: InvalidPayloads = .init()

    package init() {}
}

/// The most recent payloads that can't be stored yet, because their parents are unknown or the disk has failed.
struct WaitingPayloads: Sendable {
    /// The maximum that `NodeService.follow` accepts in one call.
    static let maxCount = 32
    private static let maxBytes = 64 << 20

    private var blocks: [HandedBlock] = []

    mutating func add(_ block: HandedBlock) {
        blocks.removeAll { $0.block.hash == block.block.hash }
        blocks.append(block)
        var bytes = blocks.reduce(0) { $0 + $1.heldBytes }
        while blocks.count > Self.maxCount || bytes > Self.maxBytes { bytes -= blocks.removeFirst().heldBytes }
    }

    /// Returns a payload and its waiting ancestors in ascending order; empty if that payload isn't waiting.
    func path(to hash: Hash32) -> [HandedBlock] {
        var path: [HandedBlock] = []
        var next = hash
        while let block = blocks.first(where: { $0.block.hash == next }) {
            path.append(block)
            next = block.block.header.parentHash
        }
        return path.reversed()
    }
}

extension HandedBlock {
    fileprivate var heldBytes: Int { block.approximateBytes + (accessList?.count ?? 0) }
}

/// The most recent invalid payloads and their descendants, remembered so that they aren't executed again.
struct InvalidPayloads: Sendable {
    private struct Entry {
        let status: PayloadStatus
        var hits = 0
    }

    /// As in go-ethereum (`invalidTipsetsCap`).
    private static let maxCount = 512
    /// After this many lookups a payload is retried, in case a local fault caused its rejection (go-ethereum's
    /// `invalidBlockHitEviction`).
    private static let maxHits = 128

    private var entries: [Hash32: Entry] = [:]
    private var order: [Hash32] = []

    mutating func add(_ hash: Hash32, _ status: PayloadStatus) {
        if entries.updateValue(Entry(status: status), forKey: hash) == nil { order.append(hash) }
        if order.count > Self.maxCount { entries[order.removeFirst()] = nil }
    }

    /// The status of a payload if it, or its parent, is known to be invalid.
    mutating func status(of hash: Hash32, parent: Hash32? = nil) -> PayloadStatus? {
        if let status = count(hash) { return status }
        guard let parent, let status = count(parent) else { return nil }
        let inherited = PayloadStatus.invalid("links to previously rejected block", latestValid: status.latestValid)
        add(hash, inherited)
        return inherited
    }

    private mutating func count(_ hash: Hash32) -> PayloadStatus? {
        guard var entry = entries[hash] else { return nil }
        entry.hits += 1
        guard entry.hits < Self.maxHits else {
            entries[hash] = nil
            order.removeAll { $0 == hash }
            return nil
        }
        entries[hash] = entry
        return entry.status
    }
}
