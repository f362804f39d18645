import Testing

@testable import StarlingCurves

/// With polynomials of few terms, whose proofs follow from the division by hand.
@Suite("KZG commitments and proofs")
struct KZGTests {
    typealias Scalar = KZG.Scalar
    typealias G1 = KZG.G1

    /// The sum of a·x^n for some n and a.
    typealias Terms = [(power: Int, factor: Scalar)]

    /// The numbers of a blob are in bit-reversed order.
    static func place(_ index: Int, bits: Int) -> Int {
        (0..<bits).reduce(0) { $0 << 1 | index >> $1 & 1 }
    }

    static func blob(_ terms: Terms) -> ArraySlice<UInt8> {
        let root = Scalar.rootOfUnity(exponent: 12)
        var powers = [Scalar.one]
        for _ in 1..<4_096 { powers.append(powers[powers.count - 1] * root) }
        let values = (0..<4_096).map { index in
            terms.reduce(Scalar.zero) { $0 + $1.factor * powers[place(index, bits: 12) * $1.power % 4_096] }
        }
        return values.flatMap(\.bytes)[...]
    }

    static func commitment(_ terms: Terms) -> G1 {
        terms.reduce(.zero) { $0 + TrustedSetup.power($1.power) * $1.factor }
    }

    static func committed(_ terms: Terms) throws -> CommittedBlob {
        try #require(CommittedBlob(blob(terms), commitment: commitment(terms).compressed[...]))
    }

    @Test("the setup has the powers of one number")
    func setup() {
        let powers = TrustedSetup.firstPowers
        #expect(powers[0] == .generator)
        for index in [1, 2, 63] {
            #expect(KZG.isProduct(powers[index], of: powers[index - 1], with: TrustedSetup.tau))
        }
        #expect(BLS12381.pairingIsOne([(powers[63], TrustedSetup.tau), (-powers[0], TrustedSetup.tauTo64)]))
    }

    /// x³ - z³ = (x - z)(x² + zx + z²)
    @Test("the value at a point")
    func value() {
        let (z, powers) = (Scalar(5), TrustedSetup.firstPowers)
        let proof = powers[2] + powers[1] * z + powers[0] * (z * z)
        #expect(KZG.verify(powers[3], isWorth: Scalar(125), at: z, by: proof))
        #expect(!KZG.verify(powers[3], isWorth: Scalar(126), at: z, by: proof))
        #expect(!KZG.verify(powers[3], isWorth: Scalar(125), at: Scalar(6), by: proof))
        #expect(!KZG.verify(powers[3], isWorth: Scalar(125), at: z, by: proof + powers[0]))
        #expect(!KZG.verify(powers[4], isWorth: Scalar(125), at: z, by: proof))
    }

    @Test func aComputedProofVerifies() throws {
        let blob = try Self.committed([(4_095, 3), (70, 7), (0, 1)])
        #expect(CommittedBlob.verify([blob], blobProofs: [blob.proof[...]]))
    }

    /// The quotient of ax + b by x - z is a, wherever z is.
    @Test("a proof for each blob")
    func blobProofs() throws {
        let blobs = try [Self.committed([(1, 7), (0, 1)]), Self.committed([(1, 9), (0, 3)])]
        let proofs = [G1.generator * 7, G1.generator * 9].map { $0.compressed[...] }
        #expect(CommittedBlob.verify(blobs, blobProofs: proofs))
        #expect(CommittedBlob.verify([blobs[1]], blobProofs: [proofs[1]]))
        #expect(!CommittedBlob.verify(blobs, blobProofs: proofs.reversed()))
        #expect(!CommittedBlob.verify(blobs, blobProofs: [proofs[0]]))
        #expect(!CommittedBlob.verify(blobs, blobProofs: [proofs[0], [UInt8](repeating: 1, count: 48)[...]]))
    }

    /// The quotient of ax^64 + x by x^64 - s is a for all cells, that of x^128 is x^64 + s.
    @Test("a proof for each cell of each blob")
    func cellProofs() throws {
        let blobs = try [Self.committed([(64, 5), (1, 1)]), Self.committed([(128, 1)])]
        let root = Scalar.rootOfUnity(exponent: 7)
        let quotients = (0..<128).map { cell in
            TrustedSetup.power(64) + .generator * root.power(UInt64(Self.place(cell, bits: 7)))
        }
        var proofs = (Array(repeating: G1.generator * 5, count: 128) + quotients).map { $0.compressed[...] }
        #expect(CommittedBlob.verify(blobs, cellProofs: proofs))
        #expect(CommittedBlob.verify([blobs[1]], cellProofs: Array(proofs[128...])))
        #expect(!CommittedBlob.verify(blobs.reversed(), cellProofs: proofs))
        #expect(!CommittedBlob.verify(blobs, cellProofs: proofs.dropLast()))
        for index in [0, 127, 128, 255] {
            let right = proofs[index]
            proofs[index] = G1.generator.compressed[...]
            #expect(!CommittedBlob.verify(blobs, cellProofs: proofs), "proof \(index)")
            proofs[index] = right
        }
    }

    /// The values at the roots that the blob doesn't use.
    @Test("the erasure code")
    func erasureCode() throws {
        let polynomial = try #require(BlobPolynomial(Self.blob([(3, 1), (0, 7)])))
        let code = polynomial.erasureCode
        let root = Scalar.rootOfUnity(exponent: 13)
        #expect(code.count == 131_072)
        for index in [0, 1, 2, 100, 4_095] {
            let place = root.power(UInt64(2 * Self.place(index, bits: 12) + 1))
            #expect(Scalar(code[(index * 32)..<(index * 32 + 32)]) == place * place * place + 7)
            #expect(polynomial.value(at: place) == place * place * place + 7)
        }
    }

    @Test("what is no blob, or has no commitment")
    func invalid() {
        let blob = Self.blob([(0, 1)])
        let commitment = G1.generator.compressed[...]
        #expect(CommittedBlob(blob, commitment: commitment) != nil)
        #expect(CommittedBlob(blob.dropLast(), commitment: commitment) == nil)
        #expect(CommittedBlob(blob, commitment: commitment.dropLast()) == nil)
        #expect(CommittedBlob(blob, commitment: [UInt8](repeating: 0xff, count: 48)[...]) == nil)
        #expect(BlobPolynomial([UInt8](repeating: 0xff, count: 32) + blob.dropFirst(32)) == nil)
    }
}
