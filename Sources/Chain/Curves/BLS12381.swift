/// The BLS12-381 operations of EIP-2537. Inputs and outputs use the EIP's encoding, and nil means invalid input.
package enum BLS12381 {
    package static func addG1(_ input: UnsafeRawBufferPointer) -> [UInt8]? { add(input, G1Curve.self) }
    package static func addG2(_ input: UnsafeRawBufferPointer) -> [UInt8]? { add(input, G2Curve.self) }

    /// Multi-scalar multiplication (MSM) in G1. Polls `isCancelled` after every 128 points, and returns nil once that is true.
    package static func multiplyG1(_ input: UnsafeRawBufferPointer, until isCancelled: (() -> Bool)?) -> [UInt8]? {
        multiply(input, G1Curve.self, until: isCancelled)
    }

    /// As `multiplyG1`, in G2.
    package static func multiplyG2(_ input: UnsafeRawBufferPointer, until isCancelled: (() -> Bool)?) -> [UInt8]? {
        multiply(input, G2Curve.self, until: isCancelled)
    }

    /// Whether the product of the pairings is one. Polls `isCancelled` every few pairs, and returns nil once that is true.
    package static func pairingCheck(_ input: UnsafeRawBufferPointer, until isCancelled: (() -> Bool)?) -> Bool? {
        input.isEmpty ? nil : pairingIsOne(encoded: input, until: isCancelled)
    }

    /// Maps an element of Fp to G1.
    package static func mapToG1(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        guard let element = Base(encoded: input) else { return nil }
        let point = isogenousToG1.map(element)
        return (point.times(x) + point).affine.encoded
    }

    /// Maps an element of Fp2 to G2.
    package static func mapToG2(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        guard let element = Fp2<Base>(encoded: input) else { return nil }
        // Clear the cofactor: (x² - x - 1) P + (x - 1) ψ(P) + ψ²(2P) (RFC 9380, appendix G.3).
        let point = isogenousToG2.map(element), psi = point.psi
        let timesX = -point.times(x)
        let rest = -(timesX + psi).times(x) - timesX - psi - point
        return (rest + point.doubled.psi.psi).affine.encoded
    }

    private static func add<C: Curve>(_ input: UnsafeRawBufferPointer, _: C.Type) -> [UInt8]?
    where C.Coordinate: EncodedField {
        guard input.count == 2 * AffinePoint<C>.encodedCount, let a = AffinePoint<C>(encoded: input.half(0)),
            let b = AffinePoint<C>(encoded: input.half(1))
        else { return nil }
        return (a + b).encoded
    }

    private static func multiply<C: Curve>(
        _ input: UnsafeRawBufferPointer, _: C.Type, until isCancelled: (() -> Bool)?
    ) -> [UInt8]?
    where C.Coordinate: EncodedField {
        let size = AffinePoint<C>.encodedCount, step = size + 32
        guard !input.isEmpty, input.count % step == 0 else { return nil }
        var points: [AffinePoint<C>] = []
        var numbers: [[UInt64]] = []
        var earlier: Point<C> = .zero
        for start in stride(from: 0, to: input.count, by: step) {
            if let isCancelled, points.count == 128 {
                guard !isCancelled() else { return nil }
                earlier += Point.sum(of: points, times: numbers)
                (points, numbers) = ([], [])
            }
            guard let point = AffinePoint<C>(encodedMember: input.part(start, size)) else { return nil }
            points.append(point)
            numbers.append(Limbs.reduce(Limbs.read(input.part(start + size, 32)), modulo: C.order))
        }
        return (earlier + Point.sum(of: points, times: numbers)).affine.encoded
    }
}
