// Addition and multiplication. They work on 128-bit halves, so that the compiler can use the processor's carry
// instructions.
extension UInt256 {
    @inlinable @inline(__always) package var low: UInt128 { UInt128(limbs.1) << 64 | UInt128(limbs.0) }
    @inlinable @inline(__always) package var high: UInt128 { UInt128(limbs.3) << 64 | UInt128(limbs.2) }

    @inlinable @inline(__always)
    package init(high: UInt128, low: UInt128) {
        limbs = (
            UInt64(truncatingIfNeeded: low), UInt64(truncatingIfNeeded: low >> 64), UInt64(truncatingIfNeeded: high),
            UInt64(truncatingIfNeeded: high >> 64)
        )
    }

    /// The sum modulo 2^256, and whether it is 2^256 or more.
    @inlinable
    public func addingReportingOverflow(_ other: Self) -> (partialValue: Self, overflow: Bool) {
        let (low, carry) = low.addingReportingOverflow(other.low)
        let (sum, overflowed) = high.addingReportingOverflow(other.high)
        let (high, again) = sum.addingReportingOverflow(carry ? 1 : 0)
        return (Self(high: high, low: low), overflowed || again)
    }

    /// The difference modulo 2^256, and whether it is negative.
    @inlinable
    public func subtractingReportingOverflow(_ other: Self) -> (partialValue: Self, overflow: Bool) {
        let (low, borrow) = low.subtractingReportingOverflow(other.low)
        let (difference, overflowed) = high.subtractingReportingOverflow(other.high)
        let (high, again) = difference.subtractingReportingOverflow(borrow ? 1 : 0)
        return (Self(high: high, low: low), overflowed || again)
    }

    /// The product modulo 2^256, and whether it is 2^256 or more.
    public func multipliedReportingOverflow(by other: Self) -> (partialValue: Self, overflow: Bool) {
        let (high, low) = multipliedFullWidth(by: other)
        return (low, !high.isZero)
    }

    /// All 512 bits of the product.
    package func multipliedFullWidth(by other: Self) -> (high: Self, low: Self) {
        let (a, b) = (limbs, other.limbs)
        var row = Row()
        let (p0, r0) = row.first(a.0, b)
        let (p1, r1) = row.next(a.1, b, r0)
        let (p2, r2) = row.next(a.2, b, r1)
        let (p3, r3) = row.next(a.3, b, r2)
        return (Self(limbs: r3), Self(limbs: (p0, p1, p2, p3)))
    }

    /// One row of schoolbook multiplication.
    private struct Row {
        private var carry: UInt64 = 0

        /// `a * b + c + carry`, which always fits in 128 bits.
        @inline(__always)
        private mutating func step(_ a: UInt64, _ b: UInt64, _ c: UInt64) -> UInt64 {
            let sum = UInt128(a) &* UInt128(b) &+ UInt128(c) &+ UInt128(carry)
            carry = UInt64(truncatingIfNeeded: sum >> 64)
            return UInt64(truncatingIfNeeded: sum)
        }

        @inline(__always)
        mutating func first(
            _ a: UInt64, _ b: (UInt64, UInt64, UInt64, UInt64)
        ) -> (UInt64, (UInt64, UInt64, UInt64, UInt64)) { next(a, b, (0, 0, 0, 0)) }

        /// `a * b + sum`: the lowest limb, and the four above it.
        @inline(__always)
        mutating func next(
            _ a: UInt64, _ b: (UInt64, UInt64, UInt64, UInt64), _ sum: (UInt64, UInt64, UInt64, UInt64)
        ) -> (UInt64, (UInt64, UInt64, UInt64, UInt64)) {
            carry = 0
            let lowest = step(a, b.0, sum.0)
            let x = step(a, b.1, sum.1)
            let y = step(a, b.2, sum.2)
            let z = step(a, b.3, sum.3)
            return (lowest, (x, y, z, carry))
        }
    }

    /// The sum; nil if it needs more than 256 bits.
    @inlinable
    public func adding(_ other: Self) -> Self? {
        let (value, overflow) = addingReportingOverflow(other)
        return overflow ? nil : value
    }

    /// The difference; nil if it is negative.
    @inlinable
    public func subtracting(_ other: Self) -> Self? {
        let (value, overflow) = subtractingReportingOverflow(other)
        return overflow ? nil : value
    }

    /// The product; nil if it needs more than 256 bits.
    public func multiplied(by other: Self) -> Self? {
        let (value, overflow) = multipliedReportingOverflow(by: other)
        return overflow ? nil : value
    }

    /// The sum modulo 2^256.
    @inlinable @inline(__always)
    public static func &+ (left: Self, right: Self) -> Self {
        let (low, carry) = left.low.addingReportingOverflow(right.low)
        return Self(high: left.high &+ right.high &+ (carry ? 1 : 0), low: low)
    }

    /// The difference modulo 2^256.
    @inlinable
    @inline(__always)
    public static func &- (left: Self, right: Self) -> Self {
        let (low, borrow) = left.low.subtractingReportingOverflow(right.low)
        return Self(high: left.high &- right.high &- (borrow ? 1 : 0), low: low)
    }

    /// The product modulo 2^256.
    @inlinable
    public static func &* (left: Self, right: Self) -> Self {
        let (a, b) = (left.limbs, right.limbs)
        let lowest = UInt128(a.0) &* UInt128(b.0)
        if a.1 | a.2 | a.3 | b.1 | b.2 | b.3 == 0 { return Self(high: 0, low: lowest) }
        // The cross products of the halves, without the bits beyond 256.
        let cross = left.low &* right.high &+ left.high &* right.low
        let first = UInt128(a.0) &* UInt128(b.1)
        let second = UInt128(a.1) &* UInt128(b.0)
        let middle = first >> 64 &+ second >> 64 &+ UInt128(a.1) &* UInt128(b.1)
        let inner =
            lowest >> 64 &+ UInt128(UInt64(truncatingIfNeeded: first)) &+ UInt128(UInt64(truncatingIfNeeded: second))
        return Self(
            high: cross &+ middle &+ inner >> 64, low: inner << 64 | UInt128(UInt64(truncatingIfNeeded: lowest)))
    }

    /// `self` to the power of `exponent`, modulo 2^256.
    package func raised(to exponent: Self) -> Self {
        if limbs == (2, 0, 0, 0) { return exponent.uint64.map { .one << Int(Swift.min($0, 256)) } ?? .zero }
        var result = Self.one
        for bit in (0..<exponent.bitWidth).reversed() {
            result = result &* result
            if exponent.hasBit(bit) { result = result &* self }
        }
        return result
    }

    /// Whether the bit at index `place` (0 ... 255) is set. Bit 0 is the least significant.
    @inlinable
    package func hasBit(_ place: Int) -> Bool {
        let half = place & 128 == 0 ? low : high
        return half &>> UInt128(truncatingIfNeeded: place & 127) & 1 != 0
    }
}
