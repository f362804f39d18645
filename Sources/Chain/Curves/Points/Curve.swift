/// A group of points of y² = x³ + b, with what makes it fast: endomorphisms, which multiply points with constants.
package protocol Curve: Sendable {
    associatedtype Coordinate: Field
    static var b: Coordinate { get }
    static var generator: AffinePoint<Self> { get }
    /// The order of the group: four limbs, the lowest first.
    static var order: [UInt64] { get }
    /// The images of a point whose multiples `split` counts.
    static func images(of point: AffinePoint<Self>) -> [AffinePoint<Self>]
    /// Numbers whose products with the images of a point add up to the point's product with `number`, which is below the
    /// order.
    static func split(_ number: [UInt64]) -> [SignedPart]
    /// Whether a point of the curve is in the group.
    static func contains(_ point: AffinePoint<Self>) -> Bool
}

/// A number between -2^128 and 2^128.
package struct SignedPart {
    var magnitude: UInt128
    var isNegative = false
}

/// A point by its coordinates, or infinity as (0, 0), which is on no curve with another b than zero.
package struct AffinePoint<C: Curve>: Equatable, Sendable {
    var x, y: C.Coordinate

    static var infinity: Self { Self(x: .zero, y: .zero) }
    var isInfinity: Bool { x.isZero && y.isZero }
    var isOnCurve: Bool { isInfinity || y.squared == x.squared * x + C.b }
    static prefix func - (a: Self) -> Self { Self(x: a.x, y: -a.y) }

    /// By the formulas of textbooks: one inversion is needed anyway if coordinates are asked for.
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
