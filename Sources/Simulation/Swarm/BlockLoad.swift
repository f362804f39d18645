import Links

/// The sizes of a workload's blocks, and the transactions of each that a node already has in its pool.
struct BlockLoad: Sendable {
    /// The size of a block on the wire: the header and all transactions.
    let blockBytes: Int
    let transactionBytes: Int
    /// The share of a block's transactions that a node's pool has.
    let poolShare: Double
    /// The share of the others that only the publisher has, which it therefore prefills.
    let freshShare: Double
    let seed: UInt64

    /// The size of a header since Prague: 21 fields, of which the bloom filter takes 259 bytes and nine hashes 297.
    static let headerBytes = 640

    var transactionCount: Int { max(1, (blockBytes - Self.headerBytes) / max(1, transactionBytes)) }

    /// The bytes that every copy of a block has: all of a whole one, header and short ids of a compact one.
    func leastBytes(_ form: BlockForm) -> Int {
        form == .whole ? blockBytes : Self.headerBytes + WireSizes.shortID * transactionCount
    }

    /// The number of parts of 64 bytes of a transaction in a `BlockRepair`.
    var partsPerTransaction: Int { (transactionBytes + 63) / 64 }

    /// The number of transactions at the start of each block that only the publisher has.
    var freshCount: Int {
        Int((Double(transactionCount) * (1 - poolShare) * freshShare).rounded())
    }

    /// The indices of a block's transactions that a node's pool lacks, ascending: the publisher's own, and each other
    /// one with equal probability. They are the same for every policy.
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
