/// A curve y² = x³ + ax + b with an isogeny to one that has a = 0: where the simplified map of Shallue, van de Woestijne and
/// Ulas leads (RFC 9380, section 6.6.2), which needs a and b.
struct IsogenousCurve<C: Curve> where C.Coordinate: SignedField {
    typealias Element = C.Coordinate
    var a, b, z: Element
    /// The square root of -z, if -1 is no square.
    var rootOfMinusZ: Element?
    /// The isogeny: x is xNumerator(x) / xDenominator(x) and y is y yNumerator(x) / yDenominator(x). The coefficients of the
    /// polynomials start with the lowest.
    var xNumerator, xDenominator, yNumerator, yDenominator: [Element]

    /// The point that an element of the field is mapped to, before it is multiplied into the group.
    func map(_ element: Element) -> Point<C> {
        let zuu = z * element.squared
        let divisor = zuu.squared + zuu
        let x = divisor.isZero ? (z * a).inverse * b : (divisor + .one) * (divisor * -a).inverse * b
        // Either x or zuu x is on the curve: the right sides differ by the factor zuu³.
        let (root, isSquare) = root(right(x))
        return isSquare ? isogeny(x, root, like: element) : isogeny(zuu * x, zuu * element * root, like: element)
    }

    /// The square root or, if there is none, that of the product with z.
    private func root(_ side: Element) -> (root: Element, isSquare: Bool) {
        let root = side.squareRootOrOfNegative
        if root.squared == side { return (root, true) }
        // The product is that of the negatives too, of which the roots are known where -1 is no square.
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
