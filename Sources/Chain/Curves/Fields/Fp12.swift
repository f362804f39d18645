/// c0 + c1 v + c2 v² with v³ = ξ.
struct Fp6<Base: TowerBase>: Field {
    var c0, c1, c2: Fp2<Base>

    init(_ c0: Fp2<Base>, _ c1: Fp2<Base>, _ c2: Fp2<Base>) {
        self.c0 = c0
        self.c1 = c1
        self.c2 = c2
    }

    static var zero: Self { Self(.zero, .zero, .zero) }
    static var one: Self { Self(.one, .zero, .zero) }
    static func + (a: Self, b: Self) -> Self { Self(a.c0 + b.c0, a.c1 + b.c1, a.c2 + b.c2) }
    static func - (a: Self, b: Self) -> Self { Self(a.c0 - b.c0, a.c1 - b.c1, a.c2 - b.c2) }

    @inline(never)
    static func * (a: Self, b: Self) -> Self {
        let xiB1 = b.c1.timesXi, xiB2 = b.c2.timesXi
        return Self(
            .sum((a.c0, b.c0), (a.c1, xiB2), (a.c2, xiB1)),
            .sum((a.c0, b.c1), (a.c1, b.c0), (a.c2, xiB2)),
            .sum((a.c0, b.c2), (a.c1, b.c1), (a.c2, b.c0)))
    }

    static func * (a: Self, b: Fp2<Base>) -> Self { Self(a.c0 * b, a.c1 * b, a.c2 * b) }
    var timesV: Self { Self(c2.timesXi, c0, c1) }
    var squared: Self { self * self }

    @inline(never)
    var inverse: Self {
        let t0 = c0.squared - (c1 * c2).timesXi
        let t1 = c2.squared.timesXi - c0 * c1
        let t2 = c1.squared - c0 * c2
        let norm = c0 * t0 + (c2 * t1 + c1 * t2).timesXi
        return Self(t0, t1, t2) * norm.inverse
    }
}

/// c0 + c1 w with w² = v: the field that pairings map to.
struct Fp12<Base: TowerBase>: Field {
    var c0, c1: Fp6<Base>

    init(_ c0: Fp6<Base>, _ c1: Fp6<Base>) {
        self.c0 = c0
        self.c1 = c1
    }

    static var zero: Self { Self(.zero, .zero) }
    static var one: Self { Self(.one, .zero) }
    static func + (a: Self, b: Self) -> Self { Self(a.c0 + b.c0, a.c1 + b.c1) }
    static func - (a: Self, b: Self) -> Self { Self(a.c0 - b.c0, a.c1 - b.c1) }

    @inline(never)
    static func * (a: Self, b: Self) -> Self {
        let p0 = a.c0 * b.c0, p1 = a.c1 * b.c1
        return Self(p0 + p1.timesV, (a.c0 + a.c1) * (b.c0 + b.c1) - p0 - p1)
    }

    @inline(never)
    var squared: Self {
        let product = c0 * c1
        return Self((c0 + c1) * (c0 + c1.timesV) - product - product.timesV, product.doubled)
    }

    var inverse: Self {
        let norm = (c0.squared - c1.squared.timesV).inverse
        return Self(c0 * norm, .zero - c1 * norm)
    }

    /// The element raised to p^6, which is its inverse in the cyclotomic subgroup.
    var conjugate: Self { Self(c0, .zero - c1) }

    /// The Frobenius map: the element raised to p.
    var frobenius: Self {
        let g = Base.frobenius
        return Self(
            Fp6(c0.c0.conjugate, c0.c1.conjugate * g[2], c0.c2.conjugate * g[4]),
            Fp6(c1.c0.conjugate * g[1], c1.c1.conjugate * g[3], c1.c2.conjugate * g[5]))
    }
}
