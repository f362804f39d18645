import CLibCrypto

/// Powers of numbers of any length, modulo another one, by libcrypto.
package enum ModularPower {
    /// `base` to the power of `exponent`, modulo `modulus`: big-endian, and as long as the modulus. Modulo zero, it is zero.
    ///
    /// - Returns: nil if a number has more than 2^29 bits or so, which libcrypto refuses.
    package static func power(
        _ base: UnsafeRawBufferPointer, _ exponent: UnsafeRawBufferPointer, modulo modulus: UnsafeRawBufferPointer
    ) -> [UInt8]? {
        let numbers = Numbers()
        guard let base = numbers.read(base), let exponent = numbers.read(exponent), let divisor = numbers.read(modulus),
            let result = numbers.new()
        else { return nil }
        let isDone =
            BN_is_zero(divisor) == 1
            || (BN_is_odd(divisor) == 1
                ? BN_mod_exp(result, base, exponent, divisor, numbers.context) == 1
                : numbers.evenPower(result, base, exponent, divisor))
        return isDone ? bytes(of: result, count: modulus.count) : nil
    }

    /// As `power(_:_:modulo:)`, but takes `stepBytes` of the exponent at a time, which doubles the work.
    ///
    /// - Parameter isCancelled: polled before each step. The result is nil once it returns true.
    package static func power(
        _ base: UnsafeRawBufferPointer, _ exponent: UnsafeRawBufferPointer, modulo modulus: UnsafeRawBufferPointer,
        stepBytes: Int, until isCancelled: () -> Bool
    ) -> [UInt8]? {
        var result: [UInt8]? = power(
            base, UnsafeRawBufferPointer(rebasing: exponent.prefix(stepBytes)), modulo: modulus)
        for start in stride(from: stepBytes, to: exponent.count, by: stepBytes) {
            // b^(e·256^n + d) = (b^e)^(256^n) · b^d
            let digits: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: exponent[start...].prefix(stepBytes))
            let shift: [UInt8] = [1] + [UInt8](repeating: 0, count: digits.count)
            guard let earlier = result, !isCancelled(), let low = power(base, digits, modulo: modulus),
                let high = earlier.withUnsafeBytes({ a in shift.withUnsafeBytes { power(a, $0, modulo: modulus) } })
            else { return nil }
            result = product(high, low, modulo: modulus)
        }
        return result
    }

    private static func product(_ a: [UInt8], _ b: [UInt8], modulo modulus: UnsafeRawBufferPointer) -> [UInt8]? {
        let numbers: Numbers = Numbers()
        guard let a = a.withUnsafeBytes({ numbers.read($0) }), let b = b.withUnsafeBytes({ numbers.read($0) }),
            let divisor = numbers.read(modulus), let result = numbers.new()
        else { return nil }
        let isDone: Bool = BN_is_zero(divisor) == 1 || BN_mod_mul(result, a, b, divisor, numbers.context) == 1
        return isDone ? bytes(of: result, count: modulus.count) : nil
    }

    private static func bytes(of number: OpaquePointer, count: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: count) { bytes, initialized in
            BN_bn2binpad(number, bytes.baseAddress, Int32(count))
            initialized = count
        }
    }
}

/// Numbers of libcrypto, which are freed together.
private struct Numbers: ~Copyable {
    let context: OpaquePointer

    init() {
        guard let context = BN_CTX_new() else { preconditionFailure("out of memory") }
        self.context = context
        BN_CTX_start(context)
    }

    deinit {
        BN_CTX_end(context)
        BN_CTX_free(context)
    }

    /// Zero.
    func new() -> OpaquePointer? { BN_CTX_get(context) }

    /// A big-endian number; nil if it is too long.
    func read(_ bytes: UnsafeRawBufferPointer) -> OpaquePointer? {
        guard let length = Int32(exactly: bytes.count), let number = new() else { return nil }
        return BN_bin2bn(bytes.assumingMemoryBound(to: UInt8.self).baseAddress, length, number)
    }

    /// The power modulo an even number 2^k·q. Modulo q and modulo 2^k it is found several times as fast as by BN_mod_exp, which can't
    /// use Montgomery's method here; both remainders together say what it is (the Chinese remainder theorem).
    func evenPower(
        _ result: OpaquePointer, _ base: OpaquePointer, _ exponent: OpaquePointer, _ modulus: OpaquePointer
    ) -> Bool {
        guard let odd = new(), let low = new(), let inverse = new() else { return false }
        var bits: Int32 = 1
        while BN_is_bit_set(modulus, bits) == 0 { bits += 1 }
        // x = high + q·((low - high)/q mod 2^k), with x = high modulo q and x = low modulo 2^k.
        return BN_rshift(odd, modulus, bits) == 1
            && BN_mod_exp(result, base, exponent, odd, context) == 1
            && power(low, base, exponent, bits: bits)
            && invert(inverse, odd, bits: bits)
            && subtract(low, result, bits: bits)
            && multiply(low, inverse, bits: bits)
            && BN_mul(low, low, odd, context) == 1
            && BN_add(result, result, low) == 1
    }

    // MARK: Modulo 2^bits

    private func cut(_ number: OpaquePointer, bits: Int32) -> Bool {
        BN_num_bits(number) <= bits || BN_mask_bits(number, bits) == 1
    }

    private func multiply(_ number: OpaquePointer, _ other: OpaquePointer, bits: Int32) -> Bool {
        BN_mul(number, number, other, context) == 1 && cut(number, bits: bits)
    }

    /// `number` minus `other`, neither of which is negative.
    private func subtract(_ number: OpaquePointer, _ other: OpaquePointer, bits: Int32) -> Bool {
        guard let rest = new(), BN_copy(rest, other) != nil, cut(rest, bits: bits) else { return false }
        // With 2^bits more it isn't negative.
        return BN_set_bit(number, bits) == 1 && BN_sub(number, number, rest) == 1 && cut(number, bits: bits)
    }

    private func power(
        _ result: OpaquePointer, _ base: OpaquePointer, _ exponent: OpaquePointer, bits: Int32
    ) -> Bool {
        guard let factor = new(), let rest = new(), BN_copy(factor, base) != nil, BN_copy(rest, exponent) != nil,
            cut(factor, bits: bits)
        else { return false }
        if BN_is_odd(base) == 1 {
            // The powers of an odd number repeat after 2^(bits - 2), or earlier.
            guard cut(rest, bits: bits) else { return false }
        } else if BN_num_bits(exponent) > 31 || BN_get_word(exponent) >= UInt(bits) {
            return BN_set_word(result, 0) == 1
        }
        guard BN_set_word(result, 1) == 1 else { return false }
        for bit in (0..<BN_num_bits(rest)).reversed() {
            guard BN_sqr(result, result, context) == 1, cut(result, bits: bits),
                BN_is_bit_set(rest, bit) == 0 || multiply(result, factor, bits: bits)
            else { return false }
        }
        return true
    }

    /// The inverse of an odd number. Each step of Newton's method doubles the number of bits that are right.
    private func invert(_ result: OpaquePointer, _ number: OpaquePointer, bits: Int32) -> Bool {
        guard let error = new(), BN_set_word(result, 1) == 1 else { return false }
        var known: Int32 = 1
        while known < bits {
            known = min(2 * known, bits)
            guard BN_copy(error, number) != nil, cut(error, bits: known), multiply(error, result, bits: known),
                let factor = new(), BN_set_word(factor, 2) == 1, subtract(factor, error, bits: known),
                multiply(result, factor, bits: known)
            else { return false }
        }
        return true
    }
}
