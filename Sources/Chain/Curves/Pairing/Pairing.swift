extension PairingCurves {
    typealias Pair = (AffinePoint<G1Curve>, AffinePoint<G2Curve>)

    /// Whether the product of the optimal ate pairings is one.
    static func pairingIsOne(_ pairs: [Pair]) -> Bool {
        finalPower(millerLoop(pairs.filter { !$0.0.isInfinity && !$0.1.isInfinity }).product) == .one
    }

    /// Like `pairingIsOne(_:)`, for concatenated encoded pairs; nil if the input is malformed, or a point is outside
    /// its subgroup.
    ///
    /// - Parameter isCancelled: polled after every 32 pairs. The result is nil once it returns true.
    static func pairingIsOne(encoded input: UnsafeRawBufferPointer, until isCancelled: (() -> Bool)?) -> Bool?
    where G1Curve.Coordinate: EncodedField, G2Curve.Coordinate: EncodedField {
        let first = AffinePoint<G1Curve>.encodedCount, second = AffinePoint<G2Curve>.encodedCount
        guard input.count % (first + second) == 0 else { return nil }
        var pairs: [Pair] = []
        var earlier: Fp12<Base>?
        for start in stride(from: 0, to: input.count, by: first + second) {
            if let isCancelled, start > 0, start.isMultiple(of: 32 * (first + second)) {
                let (product, areInGroup) = millerLoop(pairs)
                guard areInGroup, !isCancelled() else { return nil }
                (earlier, pairs) = (product * (earlier ?? .one), [])
            }
            guard let a = AffinePoint<G1Curve>(encodedMember: input.part(start, first)),
                let b = AffinePoint<G2Curve>(encoded: input.part(start + first, second))
            else { return nil }
            // The Miller loop does the G2 subgroup check, but pairs with infinity skip that loop.
            if a.isInfinity {
                guard G2Curve.contains(b) else { return nil }
            } else if !b.isInfinity {
                pairs.append((a, b))
            }
        }
        let (product, areInGroup) = millerLoop(pairs)
        return areInGroup ? finalPower(earlier.map { $0 * product } ?? product) == .one : nil
    }

    /// Runs the Miller loop for all pairs at once, so that they share the squarings. `areInGroup` is whether all second
    /// points are in G2, which the final running points show (`end(of:)`).
    private static func millerLoop(_ pairs: [Pair]) -> (product: Fp12<Base>, areInGroup: Bool) {
        var points = pairs.map { LoopPoint($0.1) }
        var result = Fp12<Base>.one
        func multiply(_ line: Line<Base>, _ i: Int) {
            result = result.times(line, at: pairs[i].0, isMultiplied: G2Curve.isMultiplied)
        }
        for digit in loopDigits.dropLast().reversed() {
            result = result.squared
            for i in pairs.indices {
                multiply(points[i].double(), i)
                if digit != 0 { multiply(points[i].add(digit > 0 ? pairs[i].1 : -pairs[i].1), i) }
            }
        }
        for i in pairs.indices {
            for point in lastPoints(pairs[i].1) { multiply(points[i].add(point), i) }
        }
        return (result, zip(points, pairs).allSatisfy { $0 == end(of: $1.1) })
    }

    /// The final exponentiation, by (p¹² - 1) / order times a factor coprime to the order.
    private static func finalPower(_ f: Fp12<Base>) -> Fp12<Base> {
        let power = f.conjugate * f.inverse
        return lastPower(power.frobenius.frobenius * power)
    }
}

extension BN254 {
    /// The loop ends with lines through ψ(Q) and -ψ²(Q).
    static func lastPoints(_ point: AffinePoint<G2Curve>) -> [AffinePoint<G2Curve>] {
        let psi = point.psi
        return [psi, -psi.psi]
    }

    /// 6x + 2 + p - p² + p³ is a multiple of the order. The endomorphism 6x + 2 + ψ - ψ² + ψ³ maps a point of the twist
    /// to zero only if it is in G2, because its norm and the number of points have no other common factor (El Housni,
    /// Guillevic and Piellard, 2022).
    static func end(of point: AffinePoint<G2Curve>) -> AffinePoint<G2Curve> { -point.psi.psi.psi }

    /// Raises to the power 2x(6x² + 3x + 1)(p⁴ - p² + 1) / order (Fuentes-Castañeda, Knapp and Rodríguez-Henríquez,
    /// 2011).
    static func lastPower(_ f: Fp12<Base>) -> Fp12<Base> {
        let digits = Limbs.signedDigits(UInt128(x), width: 4)
        let f2x = f.cyclotomicPower(digits).cyclotomicSquare
        let f6x = f2x.cyclotomicSquare * f2x
        let f6xx = f6x.cyclotomicPower(digits)
        let f12xxx = f6xx.cyclotomicSquare.cyclotomicPower(digits)
        let a = f12xxx * f6xx * f6x, b = a * f2x.conjugate
        let powerOfP = b.frobenius, powerOfP2 = a.frobenius.frobenius
        return a * f6xx * f * powerOfP * powerOfP2 * (b * f.conjugate).frobenius.frobenius.frobenius
    }
}

extension BLS12381 {
    static func lastPoints(_ point: AffinePoint<G2Curve>) -> [AffinePoint<G2Curve>] { [] }

    /// The same condition as in `G2Curve.contains`.
    static func end(of point: AffinePoint<G2Curve>) -> AffinePoint<G2Curve> { -point.psi }

    /// Raises to the power 3(p⁴ - p² + 1) / order = (x - 1)²(x + p)(x² + p² - 1) + 3 (Hayashida, Hayasaka and Teruya,
    /// 2020).
    static func lastPower(_ f: Fp12<Base>) -> Fp12<Base> {
        // x is negative, and conjugates are inverses.
        func powerOfX(_ f: Fp12<Base>) -> Fp12<Base> { f.cyclotomicPower(sparse: x).conjugate }
        var power = powerOfX(f) * f.conjugate
        power = powerOfX(power) * power.conjugate
        power = powerOfX(power) * power.frobenius
        power = powerOfX(powerOfX(power)) * power.frobenius.frobenius * power.conjugate
        return power * f.cyclotomicSquare * f
    }
}
