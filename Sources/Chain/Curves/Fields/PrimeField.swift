/// The integers modulo a prime.
package protocol PrimeField: Field, ExpressibleByIntegerLiteral where IntegerLiteralType == StaticBigInt {
    /// The prime's 64-bit limbs, least significant first.
    static var modulus: [UInt64] { get }
    /// Creates an element from an integer below the modulus, with as many limbs as the modulus.
    init(belowModulus limbs: [UInt64])
    /// Reads `byteCount` big-endian bytes; nil if the integer isn't below the modulus.
    init?(reading bytes: UnsafePointer<UInt8>)
    func write(to bytes: UnsafeMutablePointer<UInt8>)
}

extension PrimeField {
    /// A constant below the modulus.
    @inline(never)
    package init(integerLiteral value: StaticBigInt) {
        self.init(belowModulus: Self.modulus.indices.map { UInt64(value[$0]) })
    }

    package init(_ value: UInt64) {
        self.init(belowModulus: [value] + Array(repeating: 0, count: Self.modulus.count - 1))
    }

    /// The number of bytes of an element.
    package static var byteCount: Int { modulus.count * 8 }

    /// Decodes `byteCount` big-endian bytes; nil if the length is wrong, or the integer isn't below the modulus.
    package init?(_ bytes: some Collection<UInt8>) {
        let element = Array(bytes).withUnsafeBufferPointer { bytes in
            bytes.count == Self.byteCount ? bytes.baseAddress.flatMap(Self.init(reading:)) : nil
        }
        guard let element else { return nil }
        self = element
    }

    /// The big-endian encoding, of `byteCount` bytes.
    package var bytes: [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Self.byteCount)
        bytes.withUnsafeMutableBufferPointer { bytes in
            if let start = bytes.baseAddress { write(to: start) }
        }
        return bytes
    }

    /// Reduces a big-endian integer of any length modulo the prime.
    package init(reducing bytes: some Collection<UInt8>) {
        self = bytes.reduce(.zero) { $0 * Self(256) + Self(UInt64($1)) }
    }

    package func power(_ exponent: UInt64) -> Self { power([exponent]) }
}

/// Arithmetic on unsigned integers stored as 64-bit limbs, least significant first.
enum Limbs {
    /// Converts big-endian bytes, whose count must be a multiple of 8.
    static func read(_ bytes: some Collection<UInt8>) -> [UInt64] {
        var limbs: [UInt64] = []
        var limb: UInt64 = 0
        for (i, byte) in bytes.enumerated() {
            limb = limb << 8 | UInt64(byte)
            if i % 8 == 7 { limbs.append(limb) }
        }
        return limbs.reversed()
    }

    /// Whether `a` is below `b`, which has as many limbs.
    static func isBelow(_ a: [UInt64], _ b: [UInt64]) -> Bool {
        for i in a.indices.reversed() where a[i] != b[i] { return a[i] < b[i] }
        return false
    }

    /// Reduces by repeated subtraction, so the input must be at most a small multiple of the prime.
    static func reduce(_ limbs: [UInt64], modulo prime: [UInt64]) -> [UInt64] {
        var rest = limbs
        while !isBelow(rest, prime) {
            var isBorrowed = false
            for i in rest.indices {
                let (less, first) = rest[i].subtractingReportingOverflow(prime[i])
                let (least, second) = less.subtractingReportingOverflow(isBorrowed ? 1 : 0)
                rest[i] = least
                isBorrowed = first || second
            }
        }
        return rest
    }

    static func shiftRight(_ limbs: [UInt64], by bits: UInt64) -> [UInt64] {
        limbs.indices.map { i in limbs[i] >> bits | (i + 1 < limbs.count ? limbs[i + 1] << (64 - bits) : 0) }
    }

    /// The quotient, rounded down.
    static func divide(_ limbs: [UInt64], by divisor: UInt64) -> [UInt64] {
        var quotient = limbs, rest: UInt64 = 0
        for i in limbs.indices.reversed() {
            (quotient[i], rest) = divisor.dividingFullWidth((rest, limbs[i]))
        }
        return quotient
    }

    /// Returns the remainder and the quotient of a four-limb integer that is below the square of the divisor.
    static func divide(_ limbs: [UInt64], by divisor: UInt128) -> [SignedPart] {
        let low = UInt128(limbs[1]) << 64 | UInt128(limbs[0]), high = UInt128(limbs[3]) << 64 | UInt128(limbs[2])
        let (quotient, rest) = divisor.dividingFullWidth((high, low))
        return [SignedPart(magnitude: rest), SignedPart(magnitude: quotient)]
    }

    /// Returns the windowed non-adjacent form (wNAF), least significant digit first.
    ///
    /// Each nonzero digit is odd, between -2^(width-1) and 2^(width-1), and followed by at least width - 1 zeros. As an
    /// exception, the top digits -1, 0, 1 become 1, 1, which saves a doubling.
    static func signedDigits(_ number: UInt128, width: Int) -> [Int8] {
        let mask = UInt128(1) << width - 1
        var digits: [Int8] = []
        // The remaining value is `rest + carry`, which could overflow `UInt128`.
        var rest = number, carry: UInt128 = 0
        while rest > 0 || carry > 0 {
            var digit = 0
            if rest & 1 != carry {
                digit = Int(rest & mask + carry)
                carry = digit >> (width - 1) == 1 ? 1 : 0
                if carry == 1 { digit -= 1 << width }
                rest = carry == 1 ? rest | mask : rest & ~mask
            }
            digits.append(Int8(digit))
            rest >>= 1
        }
        if digits.suffix(3) == [-1, 0, 1] { digits.replaceSubrange((digits.count - 3)..., with: [1, 1]) }
        return digits
    }
}
