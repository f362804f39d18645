import StarlingEthCrypto
import StarlingPrimitives

/// A blob with its claimed KZG commitment.
package struct CommittedBlob: Sendable {
    typealias Scalar = BLS12381.Scalar
    typealias G1 = BLS12381.G1

    private let polynomial: BlobPolynomial
    private let commitment: G1
    /// The Fiat-Shamir challenge for the blob and commitment: `compute_challenge` of the consensus specification.
    private let challenge: Scalar

    /// - Returns: nil if the blob has the wrong length or a non-canonical field element, or if the commitment isn't a
    ///   point of G1.
    package init?(_ blob: ArraySlice<UInt8>, commitment: ArraySlice<UInt8>) {
        guard let polynomial = BlobPolynomial(blob), let point = G1(compressed: commitment) else { return nil }
        (self.polynomial, self.commitment) = (polynomial, point)
        challenge = Self.hash([Self.domain[...], blob, commitment])
    }

    /// `FIAT_SHAMIR_PROTOCOL_DOMAIN`, and the number of values in 16 bytes.
    private static let domain = Array("FSBLOBVERIFY_V1_".utf8) + [UInt8](repeating: 0, count: 14) + [0x10, 0x00]

    private static func hash(_ parts: [ArraySlice<UInt8>]) -> Scalar {
        Scalar(reducing: SHA256.hash(Array(parts.joined())).bytes)
    }

    // MARK: Proofs

    /// The blob's own proof (`compute_blob_kzg_proof`): the commitment to the quotient of its polynomial by X minus the
    /// challenge.
    ///
    /// - Complexity: as `BlobPolynomial.commitment`.
    package var proof: [UInt8] {
        var quotient = [Scalar](repeating: .zero, count: KZG.valuesPerBlob)
        for index in (1..<quotient.count).reversed() {
            quotient[index - 1] = polynomial.coefficients[index] + challenge * quotient[index]
        }
        return BlobPolynomial(coefficients: quotient).commitment.compressed
    }

    // Proofs are verified in a batch, by checking one random linear combination of their equations. A false proof
    // passes with a probability of about 2^-240. The factors are powers of a hash of all inputs, so a prover can't
    // adapt proofs to them.

    /// Verifies the commitments with one proof per blob (EIP-4844). Each proof opens its polynomial at the challenge,
    /// which can't be known before the blob.
    package static func verify(_ blobs: [Self], blobProofs: [ArraySlice<UInt8>]) -> Bool {
        guard let proofs = points(blobProofs), proofs.count == blobs.count else { return false }
        let factors = RootsOfUnity.powers(of: factor(blobs, blobProofs), count: blobs.count)
        var value = Scalar.zero
        var places: [Scalar] = []
        for (factor, blob) in zip(factors, blobs) {
            value = value + factor * blob.polynomial.value(at: blob.challenge)
            places.append(factor * blob.challenge)
        }
        var points: [G1] = blobs.map(\.commitment)
        points += proofs
        points.append(.generator)
        let claim = G1.sum(of: points, times: [factors, places, [-value]].flatMap(\.self))
        return KZG.isProduct(claim, of: .sum(of: proofs, times: factors), with: TrustedSetup.tau)
    }

    /// Verifies the commitments with one proof for each of a blob's 128 cells (EIP-7594).
    ///
    /// A cell holds the evaluations of the polynomial p on a coset: the 64 points x with x^64 = s, for the cell's
    /// constant s. There p equals its remainder modulo X^64 - s, whose coefficient i is the sum over j of p's
    /// coefficient 64j + i times s^j. With that remainder's commitment R, the proof π satisfies:
    ///
    ///     C - R = (τ^64 - s)·π
    package static func verify(_ blobs: [Self], cellProofs: [ArraySlice<UInt8>]) -> Bool {
        guard let proofs = points(cellProofs), proofs.count == blobs.count * cellsPerBlob else { return false }
        let factor = factor(blobs, cellProofs)
        let cellFactors = RootsOfUnity.powers(of: factor, count: cellsPerBlob)
        let blobFactors = RootsOfUnity.powers(of: factor.power(UInt64(cellsPerBlob)), count: blobs.count)
        let factors = blobFactors.flatMap { blob in cellFactors.map { blob * $0 } }

        // The sums of s^j over a blob's cells, each times its factor.
        var weights = [Scalar](repeating: .zero, count: valuesPerCell)
        for (factor, place) in zip(cellFactors, cellPlaces) {
            var term = factor
            for index in weights.indices {
                weights[index] = weights[index] + term
                term = term * place
            }
        }
        var remainder = [Scalar](repeating: .zero, count: valuesPerCell)
        for (blob, factor) in zip(blobs, blobFactors) {
            let weights = weights.map { $0 * factor }
            for (index, coefficient) in blob.polynomial.coefficients.enumerated() {
                let place = index % valuesPerCell
                remainder[place] = remainder[place] + coefficient * weights[index / valuesPerCell]
            }
        }
        let commitments: [G1] = blobs.map(\.commitment)
        let places: [Scalar] = factors.enumerated().map { index, factor in factor * cellPlaces[index % cellsPerBlob] }
        let claim = G1.sum(
            of: [commitments, TrustedSetup.firstPowers, proofs].flatMap(\.self),
            times: [blobFactors.map { $0 * weights[0] }, remainder.map { -$0 }, places].flatMap(\.self))
        return KZG.isProduct(claim, of: .sum(of: proofs, times: factors), with: TrustedSetup.tauTo64)
    }

    /// Verifies the commitments by recomputing them, without proofs. This is slower than verifying proofs.
    package static func areRight(_ blobs: [Self]) -> Bool {
        let factors = RootsOfUnity.powers(of: factor(blobs, []), count: blobs.count)
        var sum = [Scalar](repeating: .zero, count: KZG.valuesPerBlob)
        for (blob, factor) in zip(blobs, factors) {
            for (index, coefficient) in blob.polynomial.coefficients.enumerated() { sum[index] += coefficient * factor }
        }
        return BlobPolynomial(coefficients: sum).commitment == .sum(of: blobs.map(\.commitment), times: factors)
    }

    private static let cellsPerBlob = 128
    private static let valuesPerCell = 64

    /// Each cell's constant s: the 128th roots of unity, in bit-reversed order.
    private static let cellPlaces: [Scalar] = {
        let roots = RootsOfUnity.powers(of: .rootOfUnity(exponent: 7), count: cellsPerBlob)
        return roots.indices.map { roots[RootsOfUnity.reversed($0, bits: 7)] }
    }()

    private static func points(_ proofs: [ArraySlice<UInt8>]) -> [G1]? {
        let points = proofs.compactMap { G1(compressed: $0) }
        return points.count == proofs.count ? points : nil
    }

    private static func factor(_ blobs: [Self], _ proofs: [ArraySlice<UInt8>]) -> Scalar {
        hash(blobs.map { $0.challenge.bytes[...] } + proofs)
    }
}
