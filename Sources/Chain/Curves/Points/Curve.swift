/// A prime-order subgroup of the curve y² = x³ + b, with the endomorphisms that speed up scalar multiplication (GLV).
package protocol Curve: Sendable {
    associatedtype Coordinate: Field
    static var b: Coordinate { get }
    static var generator: AffinePoint<Self> { get }
    /// The group order as four limbs, least significant first.
    static var order: [UInt64] { get }
    /// Returns the point and its images under the endomorphisms, one for each part that `split` returns.
    static func images(of point: AffinePoint<Self>) -> [AffinePoint<Self>]
    /// Decomposes a scalar below the order into short parts, such that the sum of part i times image i is `number`
    /// times the point.
    static func split(_ number: [UInt64]) -> [SignedPart]
    /// The subgroup check, for a point that is on the curve.
    static func contains(_ point: AffinePoint<Self>) -> Bool
}

/// One part of a decomposed scalar, between -2^128 and 2^128.
package struct SignedPart {
    var magnitude: UInt128
    var isNegative = false
}

/// A point in affine coordinates. Infinity is (0, 0), which isn't on the curve because b is nonzero.
package struct AffinePoint<C: Curve>: Equatable, Sendable {
    var x, y: C.Coordinate

    static var infinity: Self { Self(x: .zero, y: .zero) }
    var isInfinity: Bool { x.isZero && y.isZero }
    var isOnCurve: Bool { isInfinity || y.squared == x.squared * x + C.b }
    static prefix func - (a: Self) -> Self { Self(x: a.x, y: -a.y) }

    /// Adds with the affine formulas, because an affine result needs one inversion anyway.
    static func + (a: Self, b: Self) -> Self {
        if a.isInfinity { return b }
        if b.isInfinity { return a }
        let slope: C.Coordinate
        if a.x != b.x {
            slope = (b.y - a.y) * (b.x - a.x).inverse
        } else if a.y == b.y && !a.y.isZero {
            let square = a.x.squared
            slope = (square.doubled + square) * a.y.doubled.inverse
        } else {
            return .infinity
        }
        let x = slope.squared - a.x - b.x
        return Self(x: x, y: slope * (a.x - x) - a.y)
    }
}
