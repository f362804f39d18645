/// A curve y² = x³ + ax + b that is isogenous to `C`, for the simplified SWU map (RFC 9380, section 6.6.2). That map
/// needs nonzero a and b, but `C` has a = 0.
struct IsogenousCurve<C: Curve> where C.Coordinate: SignedField {
    typealias Element = C.Coordinate
    var a, b, z: Element
    /// The square root of -z, in a field where -1 is not a square; otherwise nil.
    var rootOfMinusZ: Element?
    /// The isogeny's polynomials, lowest degree first. It maps (x, y) to
    /// (xNumerator(x) / xDenominator(x), y · yNumerator(x) / yDenominator(x)).
    var xNumerator, xDenominator, yNumerator, yDenominator: [Element]

    /// Maps a field element to a point of `C`. The caller must clear the cofactor.
    func map(_ element: Element) -> Point<C> {
        let zuu = z * element.squared
        let divisor = zuu.squared + zuu
        let x = divisor.isZero ? (z * a).inverse * b : (divisor + .one) * (divisor * -a).inverse * b
        // Either x or zuu·x is the x-coordinate of a point: the equation's right sides differ by the non-square zuu³.
        let (root, isSquare) = root(right(x))
        return isSquare ? isogeny(x, root, like: element) : isogeny(zuu * x, zuu * element * root, like: element)
    }

    /// Returns the square root of `side` or, if it is not a square, of z · `side`.
    private func root(_ side: Element) -> (root: Element, isSquare: Bool) {
        let root = side.squareRootOrOfNegative
        if root.squared == side { return (root, true) }
        // If -1 is not a square, `root` is √(-side), so √(z·side) = √(-z) · `root`.
        return (rootOfMinusZ.map { $0 * root } ?? (side * z).squareRoot ?? .zero, false)
    }

    private func right(_ x: Element) -> Element { (x.squared + a) * x + b }

    @inline(never)
    private func isogeny(_ x: Element, _ root: Element, like element: Element) -> Point<C> {
        func value(_ polynomial: [Element]) -> Element { polynomial.reversed().reduce(.zero) { $0 * x + $1 } }
        let y = root.isOdd == element.isOdd ? root : -root
        let xDivisor = value(xDenominator), yDivisor = value(yDenominator)
        let z = xDivisor * yDivisor, yy = yDivisor.squared
        return Point(
            x: value(xNumerator) * xDivisor * yy,
            y: y * value(yNumerator) * xDivisor.squared * xDivisor * yy,
            z: z)
    }
}
