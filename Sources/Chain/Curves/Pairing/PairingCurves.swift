/// Two groups of the same order with a pairing into `Fp12`.
protocol PairingCurves {
    associatedtype Base: TowerBase
    associatedtype G1Curve: Curve where G1Curve.Coordinate == Base
    associatedtype G2Curve: Twist where G2Curve.Base == Base
    /// The number that Miller's loop multiplies with, without its sign: digits 1, 0 and -1, the lowest first.
    static var loopDigits: [Int8] { get }
    /// What is added to a point of the second group after the loop.
    static func lastPoints(_ point: AffinePoint<G2Curve>) -> [AffinePoint<G2Curve>]
    /// Where the loop and these additions lead a point of the second group, and no other point of the curve.
    static func end(of point: AffinePoint<G2Curve>) -> AffinePoint<G2Curve>
    /// The power with the exponent (p⁴ - p² + 1) / order, or with a multiple of it by a number without common factors with
    /// the order, of an element of the cyclotomic subgroup.
    static func lastPower(_ f: Fp12<Base>) -> Fp12<Base>
}

/// A curve over Fp2 that is isomorphic in Fp12 to the curve of the first group.
package protocol Twist: Curve where Coordinate == Fp2<Base> {
    associatedtype Base: TowerBase
    /// Whether b is multiplied with ξ, for (x / w², y / w³) to be on the curve of the first group. Else b is divided by it,
    /// and that point is (xw², yw³).
    static var isMultiplied: Bool { get }
    static func timesB(_ a: Coordinate) -> Coordinate
    /// What the endomorphism ψ multiplies the coordinates with, after their conjugation.
    static var psi: (x: Fp2<Base>, y: Fp2<Base>) { get }
}

extension Twist {
    package static func timesB(_ a: Coordinate) -> Coordinate { a * b }

    static func psiFactors() -> (x: Fp2<Base>, y: Fp2<Base>) {
        let x = Base.frobenius[2], y = Base.frobenius[3]
        return isMultiplied ? (x.inverse, y.inverse) : (x, y)
    }
}

extension AffinePoint where C: Twist {
    /// The endomorphism ψ: to the curve of the first group, the power with p there, and back. It multiplies the points of
    /// the group with p.
    var psi: Self { Self(x: x.conjugate * C.psi.x, y: y.conjugate * C.psi.y) }
}

extension Point where C: Twist {
    var psi: Self { Self(x: x.conjugate * C.psi.x, y: y.conjugate * C.psi.y, z: z.conjugate) }
}
