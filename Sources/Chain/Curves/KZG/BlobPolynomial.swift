/// The polynomial of a blob. The blob lists its evaluations at the 4,096th roots of unity.
package struct BlobPolynomial: Sendable {
    package typealias Scalar = BLS12381.Scalar

    /// The coefficients, lowest degree first.
    let coefficients: [Scalar]

    package func value(at x: Scalar) -> Scalar { coefficients.reversed().reduce(.zero) { $0 * x + $1 } }

    /// - Complexity: a multi-scalar multiplication of 4,096 points. The first call also decompresses them from the
    ///   trusted setup.
    package var commitment: BLS12381.G1 { .sum(of: TrustedSetup.allPowers, times: coefficients) }

    /// The second half of the extended blob (EIP-7594): the evaluations at those 8,192nd roots of unity that aren't
    /// 4,096th roots. It has the size of a blob.
    package var erasureCode: [UInt8] {
        let shifts = RootsOfUnity.powers(of: .rootOfUnity(exponent: 13), count: coefficients.count)
        var values = zip(coefficients, shifts).map { $0 * $1 }
        RootsOfUnity.evaluate(&values)
        return values.flatMap(\.bytes)
    }
}

extension BlobPolynomial {
    /// Interpolates a blob of 4,096 32-byte field elements; nil if its length is wrong, or an element isn't below the
    /// group order.
    package init?(_ blob: some RandomAccessCollection<UInt8>) {
        guard blob.count == 32 * KZG.valuesPerBlob else { return nil }
        var numbers: [Scalar] = []
        numbers.reserveCapacity(KZG.valuesPerBlob)
        var rest = blob[...]
        while !rest.isEmpty {
            guard let number = Scalar(rest.prefix(32)) else { return nil }
            numbers.append(number)
            rest = rest.dropFirst(32)
        }
        RootsOfUnity.interpolate(&numbers)
        coefficients = numbers
    }
}
