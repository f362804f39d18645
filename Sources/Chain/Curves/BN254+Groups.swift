extension BN254 {
    /// The curve parameter x. The group order is 36x⁴ + 36x³ + 18x² + 6x + 1.
    static let x: UInt64 = 0x44e9_92b4_4a69_09f1

    static let order: [UInt64] = [
        0x43e1_f593_f000_0001, 0x2833_e848_79b9_7091, 0xb850_45b6_8181_585d, 0x3064_4e72_e131_a029,
    ]

    package enum G1Curve: Curve {
        package static let b: Base = 3
        package static let generator = AffinePoint<G1Curve>(x: 1, y: 2)
        package static var order: [UInt64] { BN254.order }
        /// The cofactor is 1, so every point of the curve is in G1.
        package static func contains(_ point: AffinePoint<G1Curve>) -> Bool { true }

        /// The cube root of unity β. The endomorphism (βx, y) is multiplication by λ, a cube root of unity modulo the
        /// order.
        private static let beta: Base = 0x59e26bcea0d48bacd4f263f1acdb5c4f5763473177fffffe

        package static func images(of point: AffinePoint<G1Curve>) -> [AffinePoint<G1Curve>] {
            [point, AffinePoint(x: point.x * beta, y: point.y)]
        }

        /// The GLV decomposition: returns short (a, b) with a + bλ = number (Gallant, Lambert and Vanstone, 2001).
        ///
        /// It subtracts from (number, 0) the nearest point of the lattice a + bλ = 0, whose short basis is
        /// (6x²+4x+1, 2x+1) and (2x+1, -6x²-2x).
        package static func split(_ number: [UInt64]) -> [SignedPart] {
            let x = UInt128(BN254.x), short = 2 * x + 1, long = 6 * x * x + 2 * x
            let low = UInt128(number[1]) << 64 | UInt128(number[0]),
                high = UInt128(number[3]) << 64 | UInt128(number[2])
            // The constants are 2^256 · long / order and 2^256 · short / order.
            let first = productAbove256(low, high, 0x4ccef014a773d2cf7a7bd9d4391eb18d, 2)
            let second = productAbove256(low, high, 0x2d91d232ec7e0b3d7, 0)
            let a = low &- first &* (long + short) &- second &* short
            let b = second &* long &- first &* short
            return [a, b].map { part in
                let isNegative = part >> 127 == 1
                return SignedPart(magnitude: isNegative ? 0 &- part : part, isNegative: isNegative)
            }
        }

        /// The product of two 256-bit integers, given as 128-bit halves, divided by 2^256 and rounded.
        private static func productAbove256(
            _ aLow: UInt128, _ aHigh: UInt128, _ bLow: UInt128, _ bHigh: UInt128
        ) -> UInt128 {
            let low = aLow.multipliedFullWidth(by: bLow), middle = aHigh.multipliedFullWidth(by: bLow)
            let other = aLow.multipliedFullWidth(by: bHigh)
            var sum = middle.high &+ other.high &+ aHigh &* bHigh
            var rest = low.high
            for part in [middle.low, other.low, 1 << 127] {
                let (next, isOver) = rest.addingReportingOverflow(part)
                rest = next
                if isOver { sum &+= 1 }
            }
            return sum
        }
    }

    package enum G2Curve: Twist {
        package typealias Base = BN254.Base
        package static let b = Fp2<Base>(3, 0) * Fp2<Base>(9, 1).inverse
        package static let generator = AffinePoint<G2Curve>(
            x: Fp2(
                0x1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed,
                0x198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2),
            y: Fp2(
                0x12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa,
                0x090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b))
        package static var order: [UInt64] { BN254.order }
        package static var isMultiplied: Bool { false }
        package static let psi = psiFactors()

        /// The subgroup check: [x+1]P + ψ([x]P) + ψ²([x]P) = ψ³([2x]P) (El Housni, Guillevic and Piellard, 2022).
        package static func contains(_ point: AffinePoint<G2Curve>) -> Bool {
            let multiple = Point(point).times(BN254.x)
            let psi = multiple.psi, psi2 = psi.psi
            return multiple + point + psi + psi2 == psi2.psi.doubled
        }

        /// On G2, ψ is multiplication by p, which is 6x² modulo the order.
        package static func images(of point: AffinePoint<G2Curve>) -> [AffinePoint<G2Curve>] { [point, point.psi] }

        package static func split(_ number: [UInt64]) -> [SignedPart] {
            let x = UInt128(BN254.x)
            return Limbs.divide(number, by: 6 * x * x)
        }
    }
}

extension BN254: PairingCurves {
    /// 6x + 2.
    static let loopDigits = Limbs.signedDigits(6 * UInt128(x) + 2, width: 2)
}
