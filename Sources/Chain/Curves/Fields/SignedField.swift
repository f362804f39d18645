/// A field with square roots, and with sign conventions that distinguish an element from its negative.
package protocol SignedField: Field {
    /// The square root; nil if there is none.
    var squareRoot: Self? { get }
    /// The square root if there is one. Otherwise Fp returns the root of the negative, and Fp2 returns zero.
    var squareRootOrOfNegative: Self { get }
    /// The function `sgn0` of RFC 9380, section 4.1.
    var isOdd: Bool { get }
    /// Whether the element is lexicographically larger than its negative: the sign bit of a compressed point.
    var isLarge: Bool { get }
    /// The number of bytes of an element.
    static var byteCount: Int { get }
    /// The big-endian encoding.
    var bytes: [UInt8] { get }
    init?(_ bytes: some Collection<UInt8>)
}

extension BLS12381.Base: SignedField {
    package var isOdd: Bool { number[0] & 1 == 1 }
    package var isLarge: Bool { Limbs.isBelow((-self).number, number) }
}

extension Fp2: SignedField where Base: SignedField {
    package var isOdd: Bool { c0.isOdd || c0.isZero && c1.isOdd }
    package var isLarge: Bool { c1.isZero ? c0.isLarge : c1.isLarge }
    package static var byteCount: Int { 2 * Base.byteCount }
    /// c1 comes first.
    package var bytes: [UInt8] { c1.bytes + c0.bytes }
    package init?(_ bytes: some Collection<UInt8>) {
        guard let c1 = Base(bytes.prefix(Base.byteCount)), let c0 = Base(bytes.dropFirst(Base.byteCount)) else {
            return nil
        }
        self.init(c0, c1)
    }
}
