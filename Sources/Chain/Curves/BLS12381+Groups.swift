extension BLS12381 {
    /// The absolute value of the curve parameter x, which is negative. The group order is x⁴ - x² + 1.
    static let x: UInt64 = 0xd201_0000_0001_0000
    private static let xSquared = UInt128(x) * UInt128(x)

    /// G1 or G2: a group of order `Scalar.modulus`, whose points can be compressed.
    package protocol Group: Curve where Coordinate: SignedField {}

    package enum G1Curve: Group {
        package static let b: Base = 4
        package static let generator = AffinePoint<G1Curve>(
            x: 0x17f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb,
            y: 0x08b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1)
        package static var order: [UInt64] { Scalar.modulus }

        /// The cube root of unity β. On G1, the endomorphism (βx, -y) is multiplication by the square of the curve
        /// parameter.
        private static let beta: Base =
            0x5f19672fdf76ce51ba69c6076a0f77eaddb3a93be6f89688de17d813620a00022e01fffffffefffe

        private static func timesXSquared(_ point: AffinePoint<G1Curve>) -> AffinePoint<G1Curve> {
            AffinePoint(x: point.x * beta, y: -point.y)
        }

        /// The subgroup check: the endomorphism equals multiplication by x² only on G1 (Scott, "A note on group
        /// membership tests", 2021).
        package static func contains(_ point: AffinePoint<G1Curve>) -> Bool {
            Point(point).times(x).times(x) == Point(timesXSquared(point))
        }

        package static func images(of point: AffinePoint<G1Curve>) -> [AffinePoint<G1Curve>] {
            [point, timesXSquared(point)]
        }

        package static func split(_ number: [UInt64]) -> [SignedPart] { Limbs.divide(number, by: xSquared) }
    }

    package enum G2Curve: Twist, Group {
        package typealias Base = BLS12381.Base
        package static let b = Fp2<Base>(4, 4)
        package static let generator = AffinePoint<G2Curve>(
            x: Fp2(
                0x024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8,
                0x13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e),
            y: Fp2(
                0x0ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801,
                0x0606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be))
        package static var order: [UInt64] { Scalar.modulus }
        package static var isMultiplied: Bool { true }
        /// b is 4ξ.
        package static func timesB(_ a: Fp2<Base>) -> Fp2<Base> { a.timesXi.doubled.doubled }
        package static let psi = psiFactors()

        /// The subgroup check: ψ equals multiplication by x only on G2 (Scott, 2021).
        package static func contains(_ point: AffinePoint<G2Curve>) -> Bool {
            Point(point).times(x) == Point(-point.psi)
        }

        /// The point multiplied by 1, |x|, |x|² and |x|³.
        package static func images(of point: AffinePoint<G2Curve>) -> [AffinePoint<G2Curve>] {
            let psi = point.psi, psi2 = psi.psi
            return [point, -psi, psi2, -psi2.psi]
        }

        package static func split(_ number: [UInt64]) -> [SignedPart] {
            Limbs.divide(number, by: xSquared).flatMap { part in
                let (quotient, rest) = part.magnitude.quotientAndRemainder(dividingBy: UInt128(x))
                return [SignedPart(magnitude: rest), SignedPart(magnitude: quotient)]
            }
        }
    }
}

extension BLS12381: PairingCurves {
    package typealias G1 = Point<G1Curve>
    package typealias G2 = Point<G2Curve>

    static let loopDigits = Limbs.signedDigits(UInt128(x), width: 2)

    /// Whether the product of the pairings is one.
    package static func pairingIsOne(_ pairs: [(G1, G2)]) -> Bool {
        let firsts = G1.affine(pairs.map(\.0)), seconds = G2.affine(pairs.map(\.1))
        return pairingIsOne(Array(zip(firsts, seconds)))
    }
}

extension Point where C: BLS12381.Group {
    /// Decodes a compressed point of 48 (G1) or 96 (G2) bytes; nil if it is malformed or outside the subgroup.
    package init?(compressed bytes: some Collection<UInt8>) {
        guard let point = AffinePoint<C>(compressed: bytes), C.contains(point) else { return nil }
        self.init(point)
    }

    package var compressed: [UInt8] { affine.compressed }

    package static func * (point: Self, number: BLS12381.Scalar) -> Self {
        sum(of: [point.affine], times: [number.number])
    }

    /// Multi-scalar multiplication. There must be as many scalars as points.
    package static func sum(of points: [Self], times numbers: [BLS12381.Scalar]) -> Self {
        sum(of: affine(points), times: numbers.map(\.number))
    }
}
