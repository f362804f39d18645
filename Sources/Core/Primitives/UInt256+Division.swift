extension UInt256 {
    /// Quotient and remainder; nil for a zero divisor.
    public func dividedBy(_ divisor: Self) -> (quotient: Self, remainder: Self)? {
        guard !divisor.isZero else { return nil }
        if self < divisor { return (.zero, self) }
        if let small = divisor.uint64 {
            let (quotient, remainder) = divided(by: small)
            return (quotient, UInt256(remainder))
        }
        var digits = Digits(self, .zero)
        let (quotient, remainder) = digits.divide(by: divisor)
        return (quotient, remainder)
    }

    /// The quotient; 0 for a zero divisor.
    package func quotient(by divisor: Self) -> Self {
        if limbs.1 | limbs.2 | limbs.3 == 0, divisor.limbs.0 != 0 {
            return divisor.limbs.1 | divisor.limbs.2 | divisor.limbs.3 == 0
                ? Self(limbs.0 / divisor.limbs.0) : .zero
        }
        return dividedBy(divisor)?.quotient ?? .zero
    }

    /// The remainder; 0 for a zero divisor.
    package func remainder(by divisor: Self) -> Self { dividedBy(divisor)?.remainder ?? .zero }

    /// The sum modulo `modulus`, without intermediate overflow (ADDMOD); 0 for a zero modulus.
    package func adding(_ other: Self, modulo modulus: Self) -> Self {
        let (sum, overflow) = addingReportingOverflow(other)
        guard overflow else { return sum.remainder(by: modulus) }
        return Self.remainder(.one, sum, by: modulus)
    }

    /// The product modulo `modulus`, without intermediate overflow (MULMOD); 0 for a zero modulus.
    package func multiplied(by other: Self, modulo modulus: Self) -> Self {
        let (high, low) = multipliedFullWidth(by: other)
        return high.isZero ? low.remainder(by: modulus) : Self.remainder(high, low, by: modulus)
    }

    private static func remainder(_ high: Self, _ low: Self, by modulus: Self) -> Self {
        guard !modulus.isZero else { return .zero }
        var digits = Digits(low, high)
        return digits.divide(by: modulus).remainder
    }

    /// Quotient and remainder for a divisor of 64 bits, which isn't 0.
    func divided(by divisor: UInt64) -> (UInt256, UInt64) {
        let shift = UInt64(divisor.leadingZeroBitCount)
        let divisor = Reciprocal(divisor << shift)
        let shifted = self << Int(shift)
        let above = shift == 0 ? 0 : limbs.3 >> (64 - shift)
        let (d, r3) = divisor.divide(above, shifted.limbs.3)
        let (c, r2) = divisor.divide(r3, shifted.limbs.2)
        let (b, r1) = divisor.divide(r2, shifted.limbs.1)
        let (a, r0) = divisor.divide(r1, shifted.limbs.0)
        return (UInt256(limbs: (a, b, c, d)), r0 >> shift)
    }
}

/// Divides by a normalized 64-bit divisor (one whose top bit is set) with two multiplications (Möller and Granlund,
/// "Improved division by invariant integers", 2011).
struct Reciprocal {
    let divisor: UInt64
    /// (2^128 - 1) / divisor - 2^64.
    let inverse: UInt64

    /// Computes the reciprocal with the paper's algorithm 2. Each of `v1` to `v3` doubles the number of correct bits.
    init(_ divisor: UInt64) {
        let odd = divisor & 1
        let upper = divisor >> 24 &+ 1
        let half = divisor >> 1 &+ odd
        let v0 = UInt64(0x7fd00 / UInt32(truncatingIfNeeded: divisor >> 55))
        let v1 = v0 << 11 &- (v0 &* v0 &* upper) >> 40 &- 1
        let v2 = v1 << 13 &+ (v1 &* (1 << 60 &- v1 &* upper)) >> 47
        let error = (v2 >> 1 & (0 &- odd)) &- v2 &* half
        let v3 = v2 << 31 &+ v2.multipliedFullWidth(by: error).high >> 1
        let product = UInt128(v3) &* UInt128(divisor) &+ UInt128(divisor)
        self.divisor = divisor
        inverse = v3 &- UInt64(truncatingIfNeeded: product >> 64) &- divisor
    }

    /// Divides a two-limb number with the paper's algorithm 4. `high` must be less than the divisor.
    @inline(__always)
    func divide(_ high: UInt64, _ low: UInt64) -> (quotient: UInt64, remainder: UInt64) {
        let estimate = UInt128(inverse) &* UInt128(high) &+ (UInt128(high) << 64 | UInt128(low))
        var quotient = UInt64(truncatingIfNeeded: estimate >> 64) &+ 1
        var remainder = low &- quotient &* divisor
        if remainder > UInt64(truncatingIfNeeded: estimate) {
            quotient &-= 1
            remainder &+= divisor
        }
        if remainder >= divisor {
            quotient &+= 1
            remainder &-= divisor
        }
        return (quotient, remainder)
    }
}

/// A 512-bit dividend, with an extra limb for normalization.
private struct Digits {
    private var limbs: (UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64)

    init(_ low: UInt256, _ high: UInt256) {
        let (a, b) = (low.limbs, high.limbs)
        limbs = (a.0, a.1, a.2, a.3, b.0, b.1, b.2, b.3, 0)
    }

    /// Divides by a nonzero number (Knuth, "The Art of Computer Programming", volume 2, 4.3.1, algorithm D). The
    /// quotient is truncated to 256 bits.
    mutating func divide(by divisor: UInt256) -> (quotient: UInt256, remainder: UInt256) {
        let count = (divisor.bitWidth + 63) / 64
        let shift = (64 - divisor.bitWidth % 64) % 64
        var normal = (divisor << shift).limbs
        var quotient = (UInt64(0), UInt64(0), UInt64(0), UInt64(0), UInt64(0), UInt64(0), UInt64(0), UInt64(0))
        let rest = withUnsafeMutableBytes(of: &limbs) { digits in
            withUnsafeBytes(of: &normal) { divisor in
                withUnsafeMutableBytes(of: &quotient) { quotient in
                    Digits.divide(
                        digits.assumingMemoryBound(to: UInt64.self).baseAddress.unsafelyUnwrapped, shift,
                        by: divisor.assumingMemoryBound(to: UInt64.self).baseAddress.unsafelyUnwrapped, count,
                        into: quotient.assumingMemoryBound(to: UInt64.self).baseAddress.unsafelyUnwrapped)
                }
            }
        }
        return (UInt256(limbs: (quotient.0, quotient.1, quotient.2, quotient.3)), rest)
    }

    /// - Parameter divisor: `count` limbs, shifted left by `shift` so that the highest bit is set.
    private static func divide(
        _ digits: UnsafeMutablePointer<UInt64>, _ shift: Int, by divisor: UnsafePointer<UInt64>, _ count: Int,
        into quotient: UnsafeMutablePointer<UInt64>
    ) -> UInt256 {
        if shift > 0 {
            for index in (1...8).reversed() {
                digits[index] = digits[index] << UInt64(shift) | digits[index - 1] >> UInt64(64 - shift)
            }
            digits[0] <<= UInt64(shift)
        }
        var length = 9
        while length > count, digits[length - 1] == 0 { length -= 1 }
        let top = Reciprocal(divisor[count - 1])
        for place in (0...Swift.min(length - count, 8 - count)).reversed() {
            quotient[place] = digit(digits + place, by: divisor, count, top)
        }
        var rest = (UInt64(0), UInt64(0), UInt64(0), UInt64(0))
        withUnsafeMutableBytes(of: &rest) { rest in
            for index in 0..<count {
                let value = digits[index] >> UInt64(shift) | (shift > 0 ? digits[index + 1] << UInt64(64 - shift) : 0)
                rest.storeBytes(of: value, toByteOffset: 8 * index, as: UInt64.self)
            }
        }
        return UInt256(limbs: rest)
    }

    /// Returns one digit of the quotient, and subtracts its product with the divisor from the `count + 1` digits.
    private static func digit(
        _ digits: UnsafeMutablePointer<UInt64>, by divisor: UnsafePointer<UInt64>, _ count: Int, _ top: Reciprocal
    ) -> UInt64 {
        let highest = digits[count]
        var estimate = UInt64.max
        if highest < top.divisor {
            let (quotient, remainder) = top.divide(highest, digits[count - 1])
            estimate = quotient
            if count > 1 {
                let product = UInt128(quotient) &* UInt128(divisor[count - 2])
                if product > UInt128(remainder) << 64 | UInt128(digits[count - 2]) { estimate &-= 1 }
            }
        }
        var borrow: UInt64 = 0
        for index in 0..<count {
            let product = UInt128(estimate) &* UInt128(divisor[index]) &+ UInt128(borrow)
            let (difference, isNegative) = digits[index].subtractingReportingOverflow(
                UInt64(truncatingIfNeeded: product))
            digits[index] = difference
            borrow = UInt64(truncatingIfNeeded: product >> 64) &+ (isNegative ? 1 : 0)
        }
        digits[count] = highest &- borrow
        guard highest < borrow else { return estimate }
        // The estimate was one too high, so add the divisor back.
        var carry: UInt64 = 0
        for index in 0..<count {
            let sum = UInt128(digits[index]) &+ UInt128(divisor[index]) &+ UInt128(carry)
            digits[index] = UInt64(truncatingIfNeeded: sum)
            carry = UInt64(truncatingIfNeeded: sum >> 64)
        }
        digits[count] &+= carry
        return estimate &- 1
    }
}
