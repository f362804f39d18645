import StarlingEthCrypto
import StarlingPrimitives

/// The modular exponentiation precompile, parameterized by an EIP's pricing and limits.
///
///     length of base | length of exponent | length of modulus | base | exponent | modulus
struct ModExp: Sendable {
    /// The multiplication complexity for the byte length of the longer of base and modulus. The length must fit in 32
    /// bits.
    let complexity: @Sendable (UInt64) -> UInt64
    /// The iterations charged for each exponent byte after the first 32.
    let iterationsPerByte: UInt64
    let divisor: UInt64
    let minimum: UInt64
    /// The maximum length of each number in bytes.
    let maxLength: UInt64

    static let eip198 = Self(
        complexity: { length in
            switch length {
            case ...64: length * length
            case ...1_024: length * length / 4 + 96 * length - 3_072
            default: length * length / 16 + 480 * length - 199_680
            }
        }, iterationsPerByte: 8, divisor: 20, minimum: 0, maxLength: .max)

    static let eip2565 = Self(
        complexity: { length in
            let words = (length + 7) / 8
            return words * words
        }, iterationsPerByte: 8, divisor: 3, minimum: 200, maxLength: .max)

    /// With the limit of EIP-7823.
    static let eip7883 = Self(
        complexity: { length in length <= 32 ? 16 : 2 * eip2565.complexity(length) },
        iterationsPerByte: 16, divisor: 1, minimum: 500, maxLength: 1_024)

    var contract: Precompile { Precompile("MODEXP", gas: gas, run: run, inSteps: runInSteps) }

    /// The gas that one step of `runInSteps` should cost.
    private static let gasPerStep: UInt64 = 1_000_000
    /// The maximum gas of one step. A step takes at least one byte of the exponent, so a long modulus makes it expensive.
    private static let maxGasPerStep: UInt64 = 100_000_000

    @Sendable
    private func gas(_ bytes: UnsafeRawBufferPointer) -> UInt64? {
        let input = PrecompileInput(bytes)
        let lengths = Lengths(input)
        let longest = max(lengths.base, lengths.modulus)
        guard longest <= UInt32.max else { return nil }
        let (cost, isTooHigh) = complexity(longest).multipliedReportingOverflow(by: iterations(input, lengths))
        return isTooHigh ? nil : max(cost / divisor, minimum)
    }

    /// The iteration count for pricing. The base's length must fit in 32 bits.
    private func iterations(_ input: PrecompileInput, _ lengths: Lengths) -> UInt64 {
        let headLength = min(lengths.exponent, 32)
        let head = UInt256(bigEndian: input[word: Lengths.byteCount + Int(lengths.base)])
        // Count only the exponent's bytes: `head` may extend into the modulus.
        let bits = UInt64(max(0, head.bitWidth - 8 * (32 - Int(headLength))))
        let (rest, isTooHigh) = (lengths.exponent - headLength).multipliedReportingOverflow(by: iterationsPerByte)
        let (sum, overflow) = rest.addingReportingOverflow(max(bits, 1) - 1)
        return isTooHigh || overflow ? .max : max(sum, 1)
    }

    @Sendable
    private func run(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? { withOperands(bytes, ModularPower.power) }

    @Sendable
    private func runInSteps(
        _ bytes: UnsafeRawBufferPointer, _ isCancelled: @escaping () -> Bool
    ) throws(Interruption) -> [UInt8]? {
        let cost: UInt64 = gas(bytes) ?? .max
        var isTooExpensive: Bool = false
        let output: [UInt8]? = withOperands(bytes) { base, exponent, modulus in
            let digits: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: exponent.drop { $0 == 0 })
            let steps: UInt64 = max(1, min(UInt64(digits.count), cost / Self.gasPerStep))
            isTooExpensive = cost / steps > Self.maxGasPerStep
            guard !isTooExpensive else { return nil }
            let stepBytes: Int = max(1, digits.count / Int(steps))
            return ModularPower.power(base, digits, modulo: modulus, stepBytes: stepBytes, until: isCancelled)
        }
        guard !isTooExpensive else { throw .uninterruptible }
        return output
    }

    /// Calls `power` with the base, the exponent and the modulus, unless their lengths decide the result.
    private func withOperands(
        _ bytes: UnsafeRawBufferPointer,
        _ power: (UnsafeRawBufferPointer, UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> [UInt8]?
    ) -> [UInt8]? {
        let input = PrecompileInput(bytes)
        let lengths = Lengths(input)
        guard max(lengths.base, lengths.exponent, lengths.modulus) <= maxLength else { return nil }
        // The exponent is free if base and modulus are empty, so it may have any length then.
        guard lengths.modulus > 0 else { return [] }
        guard let base = Self.affordable(lengths.base), let exponent = Self.affordable(lengths.exponent),
            let modulus = Self.affordable(lengths.modulus)
        else { return nil }
        let start = Lengths.byteCount
        return input.withBytes(start, base) { baseBytes in
            input.withBytes(start + base, exponent) { exponentBytes in
                input.withBytes(start + base + exponent, modulus) { modulusBytes in
                    power(baseBytes, exponentBytes, modulusBytes)
                }
            }
        }
    }

    /// Returns nil for a length whose gas is unaffordable.
    private static func affordable(_ length: UInt64) -> Int? { length <= 1 << 26 ? Int(length) : nil }

    /// The operand lengths in bytes, saturated to 64 bits.
    private struct Lengths {
        static let byteCount = 96

        let base: UInt64
        let exponent: UInt64
        let modulus: UInt64

        init(_ input: PrecompileInput) {
            func length(_ offset: Int) -> UInt64 { UInt256(bigEndian: input[word: offset]).uint64 ?? .max }
            (base, exponent, modulus) = (length(0), length(32), length(64))
        }
    }
}
