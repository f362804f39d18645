/// KZG polynomial commitments, as Ethereum uses them for blobs (EIP-4844, EIP-7594).
///
/// The trusted setup has the points τ^i·G for a secret τ. The commitment to a polynomial p is C = p(τ)·G. If p(z) = y,
/// then p - y is divisible by X - z, and the proof π is the commitment to the quotient. A pairing check verifies:
///
///     C - y·G = (τ - z)·π
package enum KZG {
    package typealias Scalar = BLS12381.Scalar
    package typealias G1 = BLS12381.G1

    /// `FIELD_ELEMENTS_PER_BLOB`. A blob's polynomial has a degree below this.
    package static let valuesPerBlob = 4_096

    /// `BLS_MODULUS`, the order of the scalar field, as 32 big-endian bytes.
    package static let order: [UInt8] = (-Scalar.one).bytes.dropLast() + [1]

    /// Whether `proof` shows that the committed polynomial evaluates to `y` at `z` (`verify_kzg_proof`).
    package static func verify(_ commitment: G1, isWorth y: Scalar, at z: Scalar, by proof: G1) -> Bool {
        let claim = G1.sum(of: [commitment, .generator, proof], times: [.one, -y, z])
        return isProduct(claim, of: proof, with: TrustedSetup.tau)
    }

    /// Checks e(product, G2) = e(point, power). For `power` = τ^n·G2, that means `product` = τ^n·`point`.
    static func isProduct(_ product: G1, of point: G1, with power: BLS12381.G2) -> Bool {
        BLS12381.pairingIsOne([(product, .generator), (-point, power)])
    }
}
