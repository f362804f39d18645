/// Two groups of the same order with a pairing into `Fp12`.
protocol PairingCurves {
    associatedtype Base: TowerBase
    associatedtype G1Curve: Curve where G1Curve.Coordinate == Base
    associatedtype G2Curve: Twist where G2Curve.Base == Base
    /// The absolute value of the Miller loop's scalar, as signed digits (1, 0, -1), least significant first.
    static var loopDigits: [Int8] { get }
    /// The points to add to the running point after the loop, for a G2 input.
    static func lastPoints(_ point: AffinePoint<G2Curve>) -> [AffinePoint<G2Curve>]
    /// The running point expected after the loop and `lastPoints`. Only inputs in G2 reach it, so it serves as the
    /// subgroup check.
    static func end(of point: AffinePoint<G2Curve>) -> AffinePoint<G2Curve>
    /// The hard part of the final exponentiation, for an element of the cyclotomic subgroup. The exponent is
    /// (p⁴ - p² + 1) / order, times a factor coprime to the order.
    static func lastPower(_ f: Fp12<Base>) -> Fp12<Base>
}

/// A sextic twist: a curve over Fp2 that is isomorphic over Fp12 to the curve of G1.
package protocol Twist: Curve where Coordinate == Fp2<Base> {
    associatedtype Base: TowerBase
    /// Whether this is an M-type twist: b is multiplied by ξ, and (x / w², y / w³) is on the curve of G1. In a D-type
    /// twist, b is divided by ξ, and that point is (xw², yw³).
    static var isMultiplied: Bool { get }
    static func timesB(_ a: Coordinate) -> Coordinate
    /// The factors by which the endomorphism ψ multiplies the conjugated coordinates.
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
    /// The untwist-Frobenius-twist endomorphism ψ. On G2, it is multiplication by p.
    var psi: Self { Self(x: x.conjugate * C.psi.x, y: y.conjugate * C.psi.y) }
}

extension Point where C: Twist {
    var psi: Self { Self(x: x.conjugate * C.psi.x, y: y.conjugate * C.psi.y, z: z.conjugate) }
}
