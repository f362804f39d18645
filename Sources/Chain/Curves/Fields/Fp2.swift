/// The base field Fp of an extension tower. Its prime is 3 modulo 4, so -1 is not a square.
package protocol TowerBase: PrimeField {
    /// The C representation of an `Fp2` element. The functions below are its arithmetic.
    associatedtype Pair: Sendable
    static func pair(_ c0: Self, _ c1: Self) -> Pair
    static func parts(_ a: Pair) -> (c0: Self, c1: Self)
    static func add(_ a: Pair, _ b: Pair) -> Pair
    static func subtract(_ a: Pair, _ b: Pair) -> Pair
    static func multiply(_ a: Pair, _ b: Pair) -> Pair
    static func square(_ a: Pair) -> Pair
    /// Returns a0·b0 + a1·b1 + a2·b2.
    static func addProducts(_ a0: Pair, _ b0: Pair, _ a1: Pair, _ b1: Pair, _ a2: Pair, _ b2: Pair) -> Pair
    /// Multiplies by ξ, the non-residue that defines the tower: it is neither a square nor a cube in Fp2.
    static func timesXi(_ a: Pair) -> Pair
    /// ξ^(i(p-1)/6) for i from 0 to 5: w^(ip) / w^i.
    static var frobenius: [Fp2<Self>] { get }
}

extension TowerBase {
    package var squareRootOrOfNegative: Self { inverseRootOrOfNegative * self }

    /// The square root; nil if there is none.
    package var squareRoot: Self? {
        let root = squareRootOrOfNegative
        return root.squared == self ? root : nil
    }

    /// a^((p-3)/4): the inverse of a square root of a or, if there is none, of -a.
    var inverseRootOrOfNegative: Self { power(Limbs.shiftRight(Self.modulus, by: 2)) }

    static var frobeniusCoefficients: [Fp2<Self>] {
        let first = Fp2<Self>.one.timesXi.power(Limbs.divide(Self.modulus, by: 6))
        return (1..<6).reduce(into: [.one]) { powers, _ in powers.append(powers[powers.count - 1] * first) }
    }
}

/// c0 + c1 u with u² = -1.
package struct Fp2<Base: TowerBase>: Field {
    private var pair: Base.Pair

    private init(pair: Base.Pair) { self.pair = pair }
    package init(_ c0: Base, _ c1: Base) { pair = Base.pair(c0, c1) }

    package var c0: Base { Base.parts(pair).c0 }
    package var c1: Base { Base.parts(pair).c1 }

    package static var zero: Self { Self(.zero, .zero) }
    package static var one: Self { Self(.one, .zero) }
    package static func == (a: Self, b: Self) -> Bool { a.c0 == b.c0 && a.c1 == b.c1 }
    // Not inlined, because calls to C copy their arguments, and calls within Swift don't.
    @inline(never)
    package static func + (a: Self, b: Self) -> Self { Self(pair: Base.add(a.pair, b.pair)) }
    @inline(never)
    package static func - (a: Self, b: Self) -> Self { Self(pair: Base.subtract(a.pair, b.pair)) }
    package static func * (a: Self, b: Self) -> Self { Self(pair: Base.multiply(a.pair, b.pair)) }
    static func * (a: Self, b: Base) -> Self { Self(a.c0 * b, a.c1 * b) }
    /// The sum of three products, with the modular reductions of only one. In the tower this beats Karatsuba
    /// multiplication, whose extra additions cost more than it saves (Longa, 2022).
    static func sum(_ a: (Self, Self), _ b: (Self, Self), _ c: (Self, Self)) -> Self {
        Self(pair: Base.addProducts(a.0.pair, a.1.pair, b.0.pair, b.1.pair, c.0.pair, c.1.pair))
    }
    package var squared: Self { Self(pair: Base.square(pair)) }
    package var inverse: Self { conjugate * norm.inverse }

    /// The conjugate, which is also the Frobenius map: the element raised to p.
    var conjugate: Self { Self(c0, -c1) }
    /// The product with the conjugate.
    var norm: Base { c0.squared + c1.squared }
    var timesXi: Self { Self(pair: Base.timesXi(pair)) }

    /// The square root; nil if there is none. It takes two exponentiations in the base field, and no inversion.
    @inline(never)
    package var squareRoot: Self? {
        // (x + yu)² = c0 + c1 u, so x² is half of c0 + s or of c0 - s, where s² = c0² + c1², and y = c1 / 2x.
        guard let s = norm.squareRoot else { return nil }
        let xSquared = c1.isZero ? c0 : (c0 + s) * Base.half
        let inverse = xSquared.inverseRootOrOfNegative
        let x = xSquared * inverse, y = c1 * Base.half * inverse
        // The product of both candidates for x² is -(c1 / 2)²: if one isn't a square, the root of the other is y.
        return x.squared == xSquared ? Self(x, y) : Self(y, -x)
    }
}

extension Fp2 {
    package var squareRootOrOfNegative: Self { squareRoot ?? .zero }
}

extension PrimeField {
    static var half: Self {
        var limbs = Limbs.shiftRight(modulus, by: 1)
        limbs[0] += 1
        return Self(belowModulus: limbs)
    }
}
