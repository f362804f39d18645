/// A finite field: a prime field, or one of the extension fields that pairings use.
///
/// Operations aren't constant-time, because no operand is secret.
package protocol Field: Equatable, Sendable {
    static var zero: Self { get }
    static var one: Self { get }
    static func + (a: Self, b: Self) -> Self
    static func - (a: Self, b: Self) -> Self
    static func * (a: Self, b: Self) -> Self
    var squared: Self { get }
    /// The inverse; zero for zero.
    var inverse: Self { get }
}

extension Field {
    package var isZero: Bool { self == .zero }
    package var doubled: Self { self + self }
    package static prefix func - (a: Self) -> Self { .zero - a }
    package static func += (a: inout Self, b: Self) { a = a + b }
    package static func *= (a: inout Self, b: Self) { a = a * b }

    /// Exponentiation with 4-bit windows. The exponent's limbs are least significant first.
    @inline(never)
    package func power(_ exponent: [UInt64]) -> Self {
        var powers = [Self.one, self]
        for i in 2..<16 { powers.append(i % 2 == 0 ? powers[i / 2].squared : powers[i - 1] * self) }
        var result = Self.one
        for limb in exponent.reversed() {
            for shift in stride(from: 60, through: 0, by: -4) {
                if result != .one { result = result.squared.squared.squared.squared }
                let digit = Int(truncatingIfNeeded: limb >> UInt64(shift) & 15)
                if digit > 0 { result *= powers[digit] }
            }
        }
        return result
    }

    /// Batch inversion by Montgomery's trick: one inversion in total, and three multiplications per element. Zero maps
    /// to zero.
    package static func inverses(_ elements: [Self]) -> [Self] {
        var product = Self.one
        var inverses = elements.map { element in
            defer { if !element.isZero { product *= element } }
            return product
        }
        var rest = product.inverse
        for i in elements.indices.reversed() {
            if elements[i].isZero {
                inverses[i] = .zero
            } else {
                inverses[i] *= rest
                rest *= elements[i]
            }
        }
        return inverses
    }
}
