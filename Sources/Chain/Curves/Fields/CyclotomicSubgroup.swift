/// Elements of the cyclotomic subgroup, where conjugates are inverses and squares are cheap.
extension Fp12 {
    /// The square (Granger and Scott, 2009): three squares in Fp4.
    @inline(never)
    var cyclotomicSquare: Self {
        let (a, b) = Self.square(c0.c0, c1.c1)
        var square = compressedSquare
        square.c0.c0 = Self.triple(a, minusTwice: c0.c0)
        square.c1.c1 = Self.triple(b, plusTwice: c1.c1)
        return square
    }

    /// The square without its coordinates c0.c0 and c1.c1, which the others don't depend on (Karabina, 2013).
    @inline(never)
    private var compressedSquare: Self {
        let (a, b) = Self.square(c1.c0, c0.c2), (d, e) = Self.square(c0.c1, c1.c2)
        return Self(
            Fp6(.zero, Self.triple(a, minusTwice: c0.c1), Self.triple(d, minusTwice: c0.c2)),
            Fp6(Self.triple(e.timesXi, plusTwice: c1.c0), .zero, Self.triple(b, plusTwice: c1.c2)))
    }

    /// The square of a + bs with s² = ξ.
    private static func square(_ a: Fp2<Base>, _ b: Fp2<Base>) -> (Fp2<Base>, Fp2<Base>) {
        let aa = a.squared, bb = b.squared
        return (aa + bb.timesXi, (a + b).squared - aa - bb)
    }

    private static func triple(_ a: Fp2<Base>, minusTwice b: Fp2<Base>) -> Fp2<Base> { (a - b).doubled + a }
    private static func triple(_ a: Fp2<Base>, plusTwice b: Fp2<Base>) -> Fp2<Base> { (a + b).doubled + a }

    /// Exponentiation by an exponent given as signed digits (wNAF), least significant first.
    func cyclotomicPower(_ digits: [Int8]) -> Self {
        guard let last = digits.last, let largest = digits.max() else { return .one }
        // The odd powers: 1, 3, 5 and so on.
        var powers = [self]
        if largest > 1 {
            let square = cyclotomicSquare
            for _ in 0..<largest / 2 { powers.append(powers[powers.count - 1] * square) }
        }
        var result = powers[Int(last) / 2]
        for digit in digits.dropLast().reversed() {
            result = result.cyclotomicSquare
            if digit != 0 {
                let power = powers[Int(digit.magnitude) / 2]
                result *= digit > 0 ? power : power.conjugate
            }
        }
        return result
    }

    /// Exponentiation by an exponent of low Hamming weight. It uses compressed squarings, and decompresses only those
    /// for the set bits.
    func cyclotomicPower(sparse exponent: UInt64) -> Self {
        var square = self, factors: [Self] = []
        for bit in 0..<(64 - exponent.leadingZeroBitCount) {
            if bit > 0 { square = square.compressedSquare }
            if exponent >> UInt64(bit) & 1 == 1 { factors.append(square) }
        }
        factors = Self.expanded(factors)
        return factors.dropFirst().reduce(factors.first ?? .one, *)
    }

    /// Decompresses elements, restoring the coordinates that `compressedSquare` omits (Karabina, 2013, theorem 3.1).
    private static func expanded(_ elements: [Self]) -> [Self] {
        let fractions = elements.map { element in
            let (a, b) = (element.c0, element.c1)
            if b.c0.isZero { return ((a.c1 * b.c2).doubled, a.c2) }
            return (triple(a.c1.squared, minusTwice: a.c2) + b.c2.squared.timesXi, b.c0.doubled.doubled)
        }
        let inverses = Fp2.inverses(fractions.map(\.1))
        return elements.indices.map { i in
            var element = elements[i]
            let (a, b) = (element.c0, element.c1), middle = fractions[i].0 * inverses[i]
            let product = a.c1 * a.c2
            element.c1.c1 = middle
            element.c0.c0 = ((middle.squared - product).doubled - product + b.c0 * b.c2).timesXi + .one
            return element
        }
    }
}
