/// A set of piece indices. A payload has at most 64 pieces.
package typealias PieceSet = BitSet64

/// A set of the integers below 64 in one word. It iterates in ascending order.
package struct BitSet64: Hashable, Sendable, Sequence, ExpressibleByArrayLiteral {
    package static let capacity: Int = 64

    package private(set) var rawValue: UInt64 = 0

    package init(rawValue: UInt64 = 0) { self.rawValue = rawValue }

    /// Creates the set of all integers below `count`.
    package init(first count: Int) { rawValue = count >= Self.capacity ? .max : 1 << UInt64(count) - 1 }

    package init(_ members: some Sequence<Int>) { for member in members { insert(member) } }

    package init(arrayLiteral members: Int...) { self.init(members) }

    package var count: Int { rawValue.nonzeroBitCount }
    package var isEmpty: Bool { rawValue == 0 }

    package func contains(_ member: Int) -> Bool { rawValue >> UInt64(member) & 1 == 1 }
    package func isSubset(of other: Self) -> Bool { subtracting(other).isEmpty }
    package func union(_ other: Self) -> Self { Self(rawValue: rawValue | other.rawValue) }
    package func intersection(_ other: Self) -> Self { Self(rawValue: rawValue & other.rawValue) }
    package func subtracting(_ other: Self) -> Self { Self(rawValue: rawValue & ~other.rawValue) }

    package mutating func insert(_ member: Int) { rawValue |= 1 << UInt64(member) }
    package mutating func remove(_ member: Int) { rawValue &= ~(1 << UInt64(member)) }
    package mutating func formUnion(_ other: Self) { self = union(other) }

    package func makeIterator() -> Members { members(from: 0) }

    /// The members in ascending order, beginning at `start` and wrapping around.
    package func members(from start: Int) -> Members {
        Members(bits: rawValue >> UInt64(start) | rawValue << UInt64(Self.capacity - start), start: start)
    }

    package struct Members: Sequence, IteratorProtocol {
        fileprivate var bits: UInt64
        fileprivate let start: Int

        package mutating func next() -> Int? {
            guard bits != 0 else { return nil }
            defer { bits &= bits - 1 }
            return (bits.trailingZeroBitCount + start) % BitSet64.capacity
        }
    }
}
