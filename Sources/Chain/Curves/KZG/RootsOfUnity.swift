/// The evaluation domain of a blob, the 4,096th roots of unity, and the FFT between evaluations and coefficients.
///
/// Evaluations are in bit-reversed order, as in blobs. Both directions therefore work in place, and the first half of
/// an extended blob is the blob itself.
enum RootsOfUnity {
    typealias Scalar = BLS12381.Scalar

    private static let exponent = 12
    /// The roots w^0, w^1, …, in natural order.
    private static let all = powers(of: .rootOfUnity(exponent: exponent), count: 1 << exponent)

    /// 1, x, x^2, …
    static func powers(of x: Scalar, count: Int) -> [Scalar] {
        var power = Scalar.one
        return (0..<count).map { _ in
            defer { power = power * x }
            return power
        }
    }

    /// Reverses the lowest `count` bits of `index`.
    static func reversed(_ index: Int, bits count: Int) -> Int {
        Int(truncatingIfNeeded: UInt64(truncatingIfNeeded: index).bitReversed >> UInt64(64 - count))
    }

    /// The forward FFT: replaces 4,096 coefficients with evaluations (Gentleman-Sande butterflies).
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

    /// The inverse FFT: replaces 4,096 evaluations with coefficients (Cooley-Tukey butterflies). Each stage undoes one
    /// of `evaluate` up to a factor of two, which the final scaling removes.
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

    /// Calls `body` for each butterfly of a stage, with its two indices, which are `half` apart, and the index of its
    /// twiddle factor.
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
