package import StarlingPrimitives

/// An inclusive range of account hashes or slot hashes.
package struct HashRange: Hashable, Sendable {
    /// The lowest hash.
    package var first: Hash32
    /// The highest hash.
    package var last: Hash32

    /// Nil if `last` is below `first`.
    package init?(_ first: Hash32, _ last: Hash32) {
        guard first <= last else { return nil }
        (self.first, self.last) = (first, last)
    }

    /// All hashes.
    package static let all = HashRange(unchecked: .zero, UInt256.max.bigEndian)

    private init(unchecked first: Hash32, _ last: Hash32) { (self.first, self.last) = (first, last) }

    /// Whether a hash lies in the range.
    package func contains(_ hash: Hash32) -> Bool { first <= hash && hash <= last }

    /// The part after a hash; nil if there is none.
    package func after(_ hash: Hash32) -> HashRange? {
        guard let next = UInt256(bigEndian: hash).adding(.one)?.bigEndian else { return nil }
        return HashRange(max(first, next), last)
    }

    /// Splits the range into at most `count` consecutive parts of about equal size.
    package func split(into count: Int) -> [HashRange] {
        let (low, high) = (UInt256(bigEndian: first), UInt256(bigEndian: last))
        guard count > 1, let size = (high &- low).dividedBy(UInt256(UInt64(count)))?.quotient, !size.isZero else {
            return [self]
        }
        var (parts, start) = ([HashRange](), low)
        for _ in 1..<count {
            let end = start &+ size
            parts.append(HashRange(unchecked: start.bigEndian, end.bigEndian))
            start = end &+ .one
            guard start <= high else { return parts }
        }
        return parts + [HashRange(unchecked: start.bigEndian, last)]
    }

    /// The fraction of the hash space that the range covers, from 0 to 1.
    package var share: Double { Double(last.prefix64 - first.prefix64) / Double(UInt64.max) }
}
