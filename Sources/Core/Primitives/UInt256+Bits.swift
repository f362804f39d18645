extension UInt256 {
    /// Shifts towards the most significant bit; bits beyond 256 are lost. Traps on a negative `shift`.
    @inlinable
    public static func << (value: Self, shift: Int) -> Self {
        precondition(shift >= 0)
        guard shift < 256 else { return .zero }
        let bits = UInt128(truncatingIfNeeded: shift & 127)
        let low = value.low &<< bits
        if shift & 128 != 0 { return Self(high: low, low: 0) }
        // The carry is shifted in two steps, because a masking shift by 128 would shift by 0.
        return Self(high: value.high &<< bits | (value.low >> 1) &>> (127 - bits), low: low)
    }

    /// Shifts right, filling with zeros. Traps on a negative `shift`.
    @inlinable
    package static func >> (value: Self, shift: Int) -> Self {
        precondition(shift >= 0)
        guard shift < 256 else { return .zero }
        let bits = UInt128(truncatingIfNeeded: shift & 127)
        let high = value.high &>> bits
        if shift & 128 != 0 { return Self(high: 0, low: high) }
        return Self(high: high, low: value.low &>> bits | (value.high << 1) &<< (127 - bits))
    }

    @inlinable package static func & (a: Self, b: Self) -> Self { Self(high: a.high & b.high, low: a.low & b.low) }
    @inlinable package static func | (a: Self, b: Self) -> Self { Self(high: a.high | b.high, low: a.low | b.low) }
    @inlinable package static func ^ (a: Self, b: Self) -> Self { Self(high: a.high ^ b.high, low: a.low ^ b.low) }
    @inlinable package static prefix func ~ (a: Self) -> Self { Self(high: ~a.high, low: ~a.low) }
}

// Two's complement operations, for the EVM's signed instructions.
extension UInt256 {
    @inlinable package var isNegative: Bool { limbs.3 >> 63 != 0 }
    @inlinable package var negated: Self { .zero &- self }
    @inlinable package var magnitude: Self { isNegative ? negated : self }

    @inlinable
    package func isLessSigned(than other: Self) -> Bool {
        isNegative == other.isNegative ? self < other : isNegative
    }

    /// Arithmetic right shift: fills with the sign bit.
    @inlinable
    package func shiftedRightSigned(by shift: Int) -> Self { isNegative ? ~(~self >> shift) : self >> shift }

    /// The quotient, rounded towards zero; 0 for a zero divisor.
    package func quotientSigned(by divisor: Self) -> Self {
        let quotient = magnitude.quotient(by: divisor.magnitude)
        return isNegative == divisor.isNegative ? quotient : quotient.negated
    }

    /// The remainder, which has the sign of `self`; 0 for a zero divisor.
    package func remainderSigned(by divisor: Self) -> Self {
        let remainder = magnitude.remainder(by: divisor.magnitude)
        return isNegative ? remainder.negated : remainder
    }

    /// Sign-extends the lowest `bytes` bytes (1 ... 32) to 256 bits.
    package func extendingSign(fromBytes bytes: Int) -> Self {
        let unused = 256 - 8 * bytes
        return (self << unused).shiftedRightSigned(by: unused)
    }
}

extension UInt256 {
    /// The number whose lowest 20 bytes are an address.
    @inlinable
    package init(_ address: Address) {
        let (a, b, c) = (address.a.bigEndian, address.b.bigEndian, UInt64(address.c.bigEndian))
        limbs = (b << 32 | c, a << 32 | b >> 32, a >> 32, 0)
    }
}

extension Address {
    /// The lowest 20 bytes of a number.
    @inlinable
    package init(_ number: UInt256) {
        let limbs = number.limbs
        self.init()
        a = (limbs.2 << 32 | limbs.1 >> 32).bigEndian
        b = (limbs.1 << 32 | limbs.0 >> 32).bigEndian
        c = UInt32(truncatingIfNeeded: limbs.0).bigEndian
    }
}
