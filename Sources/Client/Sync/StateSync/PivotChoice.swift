/// Decides when the pivot moves, and where to.
struct PivotChoice: Sendable {
    /// Peers keep the states of 128 blocks. The pivot is replaced before it reaches that age.
    private static let maxAge: UInt64 = 96
    /// The distance of the pivot from the head: blocks above it may still be reorganized, and some peers may not have
    /// them yet.
    static let distance: UInt64 = 8
    /// How long to wait for the blocks between the head and the peers' claimed target.
    private static let targetPatience: Duration = .seconds(30)

    /// Whether the header of a new pivot is being read.
    private var isChoosing: Bool = false
    /// Whether a reorg may have removed the pivot from the canonical chain.
    private var isReorged: Bool = false

    /// Returns the number of the next pivot; nil for no change. Then call `chosen`.
    ///
    /// - Parameters:
    ///   - current: the number of the pivot; nil if there is none.
    ///   - target: the number of the newest block that peers claim; at least `head`.
    ///   - age: how long the head has been unchanged. After `targetPatience`, `target` is ignored.
    mutating func next(after current: UInt64?, head: UInt64, target: UInt64, age: Duration = .zero) -> UInt64? {
        let oldest = current.map { isReorged ? 1 : $0 + Self.maxAge } ?? 1
        // Peers don't have the states of blocks that are far from the newest.
        let isNear = target - head <= Self.distance || age >= Self.targetPatience
        guard !isChoosing, head >= oldest, isNear else { return nil }
        isChoosing = true
        isReorged = false
        return head - min(head - 1, Self.distance)
    }

    /// Records that the header has been read.
    mutating func chosen() { isChoosing = false }

    /// Records a reorg or rewind that has removed all canonical blocks above `number`.
    mutating func chainReturned(to number: UInt64, current: UInt64?) {
        if isChoosing || current ?? 0 > number { isReorged = true }
    }
}
