/// The coefficients of a line function through points of the twist. At a G1 point (x, y), its value is the sparse Fp12
/// element with the terms `y`·y, `x`·x and `constant`. Factors in a subfield don't matter, because the final
/// exponentiation maps them to one.
struct Line<Base: TowerBase> {
    var y, x, constant: Fp2<Base>
}

/// The running point of the Miller loop, in homogeneous projective coordinates (x / z, y / z). Each step returns a line
/// function.
///
/// The formulas are those of Costello, Lange and Naehrig, "Faster Pairing Computations on Curves with High-Degree
/// Twists" (2010), scaled to avoid divisions by two.
struct LoopPoint<C: Twist> {
    typealias Coordinate = Fp2<C.Base>
    private var x, y, z: Coordinate

    init(_ point: AffinePoint<C>) { (x, y, z) = (point.x, point.y, .one) }

    /// False after any exceptional case of the formulas (a sum with infinity, or adding a point to itself), because z
    /// then stays zero.
    static func == (a: Self, b: AffinePoint<C>) -> Bool { !a.z.isZero && a.x == b.x * a.z && a.y == b.y * a.z }

    /// Doubles the point, and returns its tangent line.
    @inline(never)
    mutating func double() -> Line<C.Base> {
        let xx = x.squared, yy = y.squared, zz = z.squared
        let e = C.timesB(zz.doubled + zz), f = e.doubled + e
        let yz = (y + z).squared - yy - zz
        let line = Line(y: yz, x: -(xx.doubled + xx), constant: yy - e)
        let ee = e.squared.doubled.doubled
        x = (x * y).doubled * (yy - f)
        y = (yy + f).squared - ee.doubled - ee
        z = (yy * yz).doubled.doubled
        return line
    }

    /// Adds another point, and returns the line through both.
    @inline(never)
    mutating func add(_ other: AffinePoint<C>) -> Line<C.Base> {
        let theta = y - other.y * z, lambda = x - other.x * z
        let line = Line(y: lambda, x: -theta, constant: theta * other.x - lambda * other.y)
        let square = lambda.squared, cube = square * lambda, g = x * square
        let h = cube + z * theta.squared - g.doubled
        x = lambda * h
        y = theta * (g - h) - cube * y
        z *= cube
        return line
    }
}

extension Fp12 {
    /// Multiplies by a line function evaluated at a G1 point. `isMultiplied` is the twist's type
    /// (`Twist.isMultiplied`).
    @inline(never)
    func times<C: Curve>(_ line: Line<Base>, at point: AffinePoint<C>, isMultiplied: Bool) -> Self
    where C.Coordinate == Base {
        let x = line.x * point.x, y = line.y * point.y, constant = line.constant
        let xiX = x.timesXi
        if isMultiplied {
            // constant + x w² + y w³.
            let xiY = y.timesXi
            return Self(
                Fp6(
                    .sum((c0.c0, constant), (c0.c2, xiX), (c1.c1, xiY)),
                    .sum((c0.c1, constant), (c0.c0, x), (c1.c2, xiY)),
                    .sum((c0.c2, constant), (c0.c1, x), (c1.c0, y))),
                Fp6(
                    .sum((c1.c0, constant), (c1.c2, xiX), (c0.c2, xiY)),
                    .sum((c1.c1, constant), (c1.c0, x), (c0.c0, y)),
                    .sum((c1.c2, constant), (c1.c1, x), (c0.c1, y))))
        }
        // y + x w + constant w³.
        let xiConstant = constant.timesXi
        return Self(
            Fp6(
                .sum((c0.c0, y), (c1.c2, xiX), (c1.c1, xiConstant)),
                .sum((c0.c1, y), (c1.c0, x), (c1.c2, xiConstant)),
                .sum((c0.c2, y), (c1.c1, x), (c1.c0, constant))),
            Fp6(
                .sum((c1.c0, y), (c0.c0, x), (c0.c2, xiConstant)),
                .sum((c1.c1, y), (c0.c1, x), (c0.c0, constant)),
                .sum((c1.c2, y), (c0.c2, x), (c0.c1, constant))))
    }
}
