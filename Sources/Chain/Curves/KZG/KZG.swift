/// Commitments to polynomials by Kate, Zaverucha and Goldberg, as Ethereum uses them for blobs (EIP-4844, EIP-7594).
///
/// The setup has the powers of a secret τ as points. With them anyone can compute p(τ)·G for a polynomial p: its commitment C. That
/// p is y at z means that p - y is divisible by X - z, and the quotient's commitment π proves it, since pairings compare products:
///
///     C - y·G = (τ - z)·π
package enum KZG {
    package typealias Scalar = BLS12381.Scalar
    package typealias G1 = BLS12381.G1

    /// The number of a blob's values: a polynomial of a lower degree goes through them.
    package static let valuesPerBlob = 4_096

    /// The order of the groups, 32 bytes: the prime that numbers are taken modulo.
    package static let order: [UInt8] = (-Scalar.one).bytes.dropLast() + [1]

    /// Whether `proof` shows that the committed polynomial has the value `y` at `z`.
    package static func verify(_ commitment: G1, isWorth y: Scalar, at z: Scalar, by proof: G1) -> Bool {
        let claim = G1.sum(of: [commitment, .generator, proof], times: [.one, -y, z])
        return isProduct(claim, of: proof, with: TrustedSetup.tau)
    }

    /// Whether `product` is `point` times the number that is hidden in a power of τ.
    static func isProduct(_ product: G1, of point: G1, with power: BLS12381.G2) -> Bool {
        BLS12381.pairingIsOne([(product, .generator), (-point, power)])
    }
}
