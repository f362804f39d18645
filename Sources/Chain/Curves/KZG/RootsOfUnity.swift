/// The numbers w^i at which a blob has its values, with w^4096 = 1, and the fast Fourier transform between values and coefficients.
///
/// Values are in bit-reversed order, as in blobs: so both directions work in place, and the first half of an extended blob is the blob.
enum RootsOfUnity {
    typealias Scalar = BLS12381.Scalar

    private static let exponent = 12
    /// All of them, in the order of the powers.
    private static let all = powers(of: .rootOfUnity(exponent: exponent), count: 1 << exponent)

    /// 1, x, x^2, …
    static func powers(of x: Scalar, count: Int) -> [Scalar] {
        var power = Scalar.one
        return (0..<count).map { _ in
            defer { power = power * x }
            return power
        }
    }

    /// The number with the lowest `count` bits of `index` in the reverse order.
    static func reversed(_ index: Int, bits count: Int) -> Int {
        Int(truncatingIfNeeded: UInt64(truncatingIfNeeded: index).bitReversed >> UInt64(64 - count))
    }

    /// Replaces 4,096 coefficients by values (Gentleman and Sande).
    static func evaluate(_ numbers: inout [Scalar]) {
        var half = numbers.count / 2
        while half > 0 {
            forEachPair(numbers.count, half) { low, high, root in
                let (a, b) = (numbers[low], numbers[high])
                numbers[low] = a + b
                numbers[high] = (a - b) * all[root]
            }
            half /= 2
        }
    }

    /// Replaces 4,096 values by coefficients: the steps of `evaluate` undone, each up to a factor of two (Cooley and Tukey).
    static func interpolate(_ numbers: inout [Scalar]) {
        var half = 1
        while half < numbers.count {
            forEachPair(numbers.count, half) { low, high, root in
                let (a, b) = (numbers[low], numbers[high] * all[(all.count - root) % all.count])
                numbers[low] = a + b
                numbers[high] = a - b
            }
            half *= 2
        }
        let factor = Scalar(UInt64(numbers.count)).inverse
        for index in numbers.indices { numbers[index] = numbers[index] * factor }
    }

    /// The pairs of a step, `half` apart in blocks of twice that, each with the index of its root.
    @inline(__always)
    private static func forEachPair(_ count: Int, _ half: Int, _ body: (Int, Int, Int) -> Void) {
        for block in stride(from: 0, to: count, by: 2 * half) {
            for offset in 0..<half {
                body(block + offset, block + offset + half, offset * (all.count / (2 * half)))
            }
        }
    }
}

extension UInt64 {
    /// The bits in the reverse order.
    fileprivate var bitReversed: UInt64 {
        (0..<64).reduce(0) { $0 | (self >> UInt64($1) & 1) << UInt64(63 - $1) }
    }
}
