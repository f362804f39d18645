/// A set of piece indices as a bitmap. A payload has at most 64 pieces.
package struct PieceSet: OptionSet, Hashable, Sendable {
    package static let capacity: Int = 64

    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// Creates the set of one index, which must be below `capacity`.
    package init(index: Int) { rawValue = 1 << UInt64(index) }

    /// Creates the set of all indices below `count`.
    package init(first count: Int) { rawValue = count >= Self.capacity ? .max : 1 << UInt64(count) - 1 }

    package var count: Int { rawValue.nonzeroBitCount }

    /// The indices in ascending order, beginning at `start` and wrapping around.
    package func indices(from start: Int = 0) -> Indices {
        Indices(bits: rawValue >> UInt64(start) | rawValue << UInt64(Self.capacity - start), start: start)
    }

    package struct Indices: Sequence, IteratorProtocol {
        fileprivate var bits: UInt64
        fileprivate let start: Int

        package mutating func next() -> Int? {
            guard bits != 0 else { return nil }
            defer { bits &= bits - 1 }
            return (bits.trailingZeroBitCount + start) % PieceSet.capacity
        }
    }
}
