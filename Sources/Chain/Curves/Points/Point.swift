/// A point in Jacobian coordinates (x / z², y / z³), so that additions need no inversion. Infinity has z = 0.
///
/// The formulas are those of the Explicit-Formulas Database for a = 0: dbl-2009-l, madd-2007-bl, add-2007-bl.
package struct Point<C: Curve>: Sendable {
    var x, y, z: C.Coordinate

    package static var zero: Self { Self(x: .one, y: .one, z: .zero) }
    package static var generator: Self { Self(C.generator) }

    init(x: C.Coordinate, y: C.Coordinate, z: C.Coordinate) {
        self.x = x
        self.y = y
        self.z = z
    }

    init(_ point: AffinePoint<C>) {
        self = point.isInfinity ? .zero : Self(x: point.x, y: point.y, z: .one)
    }

    package var isZero: Bool { z.isZero }

    var affine: AffinePoint<C> { affine(inverse: z.inverse) }

    func affine(inverse: C.Coordinate) -> AffinePoint<C> {
        let square = inverse.squared
        return AffinePoint(x: x * square, y: y * square * inverse)
    }

    /// Converts all points to affine coordinates, with one inversion.
    @inline(never)
    static func affine(_ points: [Self]) -> [AffinePoint<C>] {
        zip(points, C.Coordinate.inverses(points.map(\.z))).map { $0.affine(inverse: $1) }
    }

    @inline(never)
    package var doubled: Self {
        let a = x.squared, b = y.squared, c = b.squared
        let d = ((x + b).squared - a - c).doubled
        let e = a.doubled + a
        let newX = e.squared - d.doubled
        return Self(x: newX, y: e * (d - newX) - c.doubled.doubled.doubled, z: (y * z).doubled)
    }

    @inline(never)
    package static func + (a: Self, b: Self) -> Self {
        if a.isZero { return b }
        if b.isZero { return a }
        let aa = a.z.squared, bb = b.z.squared
        let u = a.x * bb, s = a.y * b.z * bb
        let h = b.x * aa - u, r = (b.y * a.z * aa - s).doubled
        if h.isZero { return r.isZero ? a.doubled : .zero }
        let i = h.doubled.squared, j = h * i, v = u * i
        let x = r.squared - j - v.doubled
        return Self(x: x, y: r * (v - x) - (s * j).doubled, z: ((a.z + b.z).squared - aa - bb) * h)
    }

    @inline(never)
    static func + (a: Self, b: AffinePoint<C>) -> Self {
        if b.isInfinity { return a }
        if a.isZero { return Self(b) }
        let zz = a.z.squared
        let h = b.x * zz - a.x, r = (b.y * a.z * zz - a.y).doubled
        if h.isZero { return r.isZero ? a.doubled : .zero }
        let hh = h.squared, i = hh.doubled.doubled, j = h * i, v = a.x * i
        let x = r.squared - j - v.doubled
        return Self(x: x, y: r * (v - x) - (a.y * j).doubled, z: (a.z + h).squared - zz - hh)
    }

    package static prefix func - (a: Self) -> Self { Self(x: a.x, y: -a.y, z: a.z) }
    package static func - (a: Self, b: Self) -> Self { a + -b }
    package static func += (a: inout Self, b: Self) { a = a + b }

    /// Multiplies by double-and-add, for 64-bit constants with few set bits.
    @inline(never)
    func times(_ number: UInt64) -> Self {
        var result = Self.zero
        for bit in (0..<(64 - number.leadingZeroBitCount)).reversed() {
            result = result.doubled
            if number >> UInt64(bit) & 1 == 1 { result += self }
        }
        return result
    }
}

extension Point: Equatable {
    package static func == (a: Self, b: Self) -> Bool {
        if a.isZero || b.isZero { return a.isZero == b.isZero }
        let aa = a.z.squared, bb = b.z.squared
        return a.x * bb == b.x * aa && a.y * b.z * bb == b.y * a.z * aa
    }
}
