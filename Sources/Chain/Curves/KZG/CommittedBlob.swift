import EthCrypto
import Primitives

/// A blob with the commitment that it is said to have.
package struct CommittedBlob: Sendable {
    typealias Scalar = BLS12381.Scalar
    typealias G1 = BLS12381.G1

    private let polynomial: BlobPolynomial
    private let commitment: G1
    /// A hash of both: `compute_challenge` of the consensus specification.
    private let challenge: Scalar

    /// - Returns: nil if the blob has numbers that aren't below the order of the groups, or if the commitment is no point.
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

    // Each proof says that a difference is zero. All differences are multiplied with factors and added. If the sum is zero, so are
    // they, but for a chance of some 2^-240: the factors come from a hash of everything, so nobody can make proofs that fit them.

    /// Whether the blobs have their commitments, by one proof each (EIP-4844): of the value at the challenge, which nobody could know
    /// before the blob.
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

    /// Whether the blobs have their commitments, by a proof for each of their 128 cells (EIP-7594).
    ///
    /// A cell has the values at those 64 places x where x^64 is a certain number s. There p is the same as its remainder by X^64 - s,
    /// whose coefficient i is the sum of p's coefficients 64j + i times s^j. With the commitment R of that remainder:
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

    /// Whether the blobs have their commitments, without any proofs. It takes longer than valid ones.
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

    /// For each cell the 64th power of its places: the 128th roots of unity.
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
