import StarlingVirtualNetwork

/// The sizes of a workload's blocks, and the transactions of each that a node already has in its pool.
struct BlockLoad: Sendable {
    /// The size of a block on the wire: the header and all transactions.
    let blockBytes: Int
    let transactionBytes: Int
    /// The share of a block's transactions that a node's pool has.
    let poolShare: Double
    /// The share of the remaining transactions that are *fresh*: only the publisher has them, so it prefills them.
    let freshShare: Double
    let seed: UInt64

    /// The size of a header since Prague: 21 fields, of which the bloom filter takes 259 bytes and nine hashes 297.
    static let headerBytes = 640

    var transactionCount: Int { max(1, (blockBytes - Self.headerBytes) / max(1, transactionBytes)) }

    /// The minimum size of a block in a form: the full size if whole, or the header and short IDs if compact.
    func leastBytes(_ form: BlockForm) -> Int {
        form == .whole ? blockBytes : Self.headerBytes + WireSizes.shortID * transactionCount
    }

    /// The number of 64-byte parts per transaction in a `BlockRepair`.
    var partsPerTransaction: Int { (transactionBytes + 63) / 64 }

    /// The number of transactions at the start of each block that only the publisher has.
    var freshCount: Int {
        Int((Double(transactionCount) * (1 - poolShare) * freshShare).rounded())
    }

    /// The indices of a block's transactions that a node's pool lacks, ascending. They include all fresh transactions,
    /// and each other one with equal probability. They are the same for every policy.
    func missing(_ block: Int, at node: Int) -> [UInt16] {
        let fresh = freshCount
        var places = (0..<fresh).map { UInt16(truncatingIfNeeded: $0) }
        let rest = transactionCount - fresh
        let lacking = Double(transactionCount) * (1 - poolShare) - Double(fresh)
        guard rest > 0, lacking > 0 else { return places }
        let chance = UInt64(min(1, lacking / Double(rest)) * 0x1p32)
        var state = mix(seed ^ mix(UInt64(block) << 32 | UInt64(node)))
        for place in fresh..<transactionCount {
            state = mix(state)
            if state >> 32 < chance { places.append(UInt16(truncatingIfNeeded: place)) }
        }
        return places
    }
}
