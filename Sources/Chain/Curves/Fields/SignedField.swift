/// A field in which an element and its negative are told apart, and roots are taken.
package protocol SignedField: Field {
    /// The square root; nil if there is none.
    var squareRoot: Self? { get }
    /// The square root or, if there is none, that of the negative, if there is one.
    var squareRootOrOfNegative: Self { get }
    /// The sign of RFC 9380, section 4.1.
    var isOdd: Bool { get }
    /// Whether the element comes after its negative in the order of `bytes`.
    var isLarge: Bool { get }
    /// The number of bytes of an element.
    static var byteCount: Int { get }
    /// The element's numbers, the highest byte first.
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
