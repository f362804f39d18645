import CTrustedSetup

/// The powers of the secret τ as curve points, from Ethereum's KZG ceremony of 2023.
enum TrustedSetup {
    typealias G1 = BLS12381.G1
    typealias G2 = BLS12381.G2

    /// τ·G2 and τ^64·G2.
    static let tau = g2(0)
    static let tauTo64 = g2(1)

    /// G, τ·G … τ^63·G.
    static let firstPowers = (0..<64).map(power)
    /// All 4,096 powers in G1.
    static let allPowers = (0..<KZG.valuesPerBlob).map(power)

    /// τ^exponent·G.
    static func power(_ exponent: Int) -> G1 {
        guard let point = AffinePoint<BLS12381.G1Curve>(compressed: bytes(48 * exponent, 48)) else {
            preconditionFailure("the setup has points")
        }
        // The embedded setup is trusted, so the subgroup check is skipped.
        return G1(point)
    }

    /// The points of G2 follow those of G1.
    private static func g2(_ index: Int) -> G2 {
        guard let point = G2(compressed: bytes(48 * KZG.valuesPerBlob + 96 * index, 96)) else {
            preconditionFailure("the setup has points")
        }
        return point
    }

    private static func bytes(_ offset: Int, _ count: Int) -> UnsafeBufferPointer<UInt8> {
        precondition(offset + count <= starling_trusted_setup_size, "the setup has so many points")
        return UnsafeBufferPointer(start: starling_trusted_setup() + offset, count: count)
    }
}
