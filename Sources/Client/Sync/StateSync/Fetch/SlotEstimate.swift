import StarlingPrimitives
import StarlingStorage

/// Estimates how many slots of partly downloaded contracts are still missing.
///
/// Slot hashes are uniformly distributed, so the density of a response extends to the rest of its range.
struct SlotEstimate: Sendable {
    private struct Start: Hashable {
        let account: Hash32
        let slot: Hash32

        init(_ part: MissingSlots) { (account, slot) = (part.account, part.range.first) }
    }

    /// A peer can't forge a density, but a contract can, by choosing slots with adjacent hashes.
    private static let maxSlotsPerPart: Double = 1e9

    /// Zero marks a downloaded part, until `merge` removes it.
    private var slots: [Start: UInt64] = [:]

    var total: UInt64 { slots.values.reduce(0, +) }

    /// - Parameter density: the number of slots in the whole range of hashes.
    mutating func expect(_ part: MissingSlots, density: Double) {
        slots[Start(part)] = UInt64(min(density * part.range.share, Self.maxSlotsPerPart))
    }

    mutating func downloaded(_ part: MissingSlots) { slots[Start(part)] = 0 }

    /// Applies the estimates from a response.
    mutating func merge(_ update: SlotEstimate) {
        for (start, count) in update.slots { slots[start] = count > 0 ? count : nil }
    }
}
