/// A blob as a polynomial, whose values at the 4,096th roots of unity it lists.
package struct BlobPolynomial: Sendable {
    package typealias Scalar = BLS12381.Scalar

    /// From the lowest power on.
    let coefficients: [Scalar]

    package func value(at x: Scalar) -> Scalar { coefficients.reversed().reduce(.zero) { $0 * x + $1 } }

    /// - Complexity: a sum of 4,096 products. The first call reads as many points of the setup.
    package var commitment: BLS12381.G1 { .sum(of: TrustedSetup.allPowers, times: coefficients) }

    /// The blob's erasure code (EIP-7594): its values at those 8,192nd roots of unity that aren't 4,096th ones, as long as the blob.
    package var erasureCode: [UInt8] {
        let shifts = RootsOfUnity.powers(of: .rootOfUnity(exponent: 13), count: coefficients.count)
        var values = zip(coefficients, shifts).map { $0 * $1 }
        RootsOfUnity.evaluate(&values)
        return values.flatMap(\.bytes)
    }
}

extension BlobPolynomial {
    /// - Parameter blob: 4,096 numbers of 32 bytes; nil if one isn't below the order of the groups, or for another length.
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
