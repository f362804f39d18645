import StarlingBlocks
import StarlingCurves

extension Precompile {
    /// One entry for each fork that introduced or changed a precompile. The last applicable entry wins.
    static let history: [(number: Int, since: Fork, contract: Precompile)] = [
        // Yellow Paper, appendix E.
        (0x01, .frontier, Precompile("ECREC", gas: price(3_000), run: Signers.recover)),
        (0x02, .frontier, Precompile("SHA256", gas: price(60, perWord: 12), run: Hashes.sha256)),
        (0x03, .frontier, Precompile("RIPEMD160", gas: price(600, perWord: 120), run: Hashes.ripemd160)),
        (0x04, .frontier, Precompile("ID", gas: price(15, perWord: 3), run: { [UInt8]($0) })),

        (0x05, .byzantium, ModExp.eip198.contract),
        (0x05, .berlin, ModExp.eip2565.contract),
        (0x05, .osaka, ModExp.eip7883.contract),

        // EIP-196 and EIP-197, with the prices of EIP-1108 from Istanbul on.
        (0x06, .byzantium, Precompile("BN254_ADD", gas: price(500), run: BN254.add)),
        (0x06, .istanbul, Precompile("BN254_ADD", gas: price(150), run: BN254.add)),
        (0x07, .byzantium, Precompile("BN254_MUL", gas: price(40_000), run: BN254.multiply)),
        (0x07, .istanbul, Precompile("BN254_MUL", gas: price(6_000), run: BN254.multiply)),
        (
            0x08, .byzantium,
            Precompile("BN254_PAIRING", gas: price(100_000, per: 192, 80_000), cancellable: pairing(BN254.pairingCheck))
        ),
        (
            0x08, .istanbul,
            Precompile("BN254_PAIRING", gas: price(45_000, per: 192, 34_000), cancellable: pairing(BN254.pairingCheck))
        ),

        (0x09, .istanbul, Precompile("BLAKE2F", gas: Blake2.gas, cancellable: Blake2.run)),
        (0x0a, .cancun, Precompile("KZG_POINT_EVALUATION", gas: price(50_000), run: PointEvaluation.run)),

        // EIP-2537.
        (0x0b, .prague, Precompile("BLS12_G1ADD", gas: price(375), run: BLS12381.addG1)),
        (0x0c, .prague, Precompile("BLS12_G1MSM", gas: MultiplicationPrices.g1.gas, cancellable: BLS12381.multiplyG1)),
        (0x0d, .prague, Precompile("BLS12_G2ADD", gas: price(600), run: BLS12381.addG2)),
        (0x0e, .prague, Precompile("BLS12_G2MSM", gas: MultiplicationPrices.g2.gas, cancellable: BLS12381.multiplyG2)),
        (
            0x0f, .prague,
            Precompile(
                "BLS12_PAIRING_CHECK", gas: price(37_700, per: 384, 32_600), cancellable: pairing(BLS12381.pairingCheck)
            )
        ),
        (0x10, .prague, Precompile("BLS12_MAP_FP_TO_G1", gas: price(5_500), run: BLS12381.mapToG1)),
        (0x11, .prague, Precompile("BLS12_MAP_FP2_TO_G2", gas: price(23_800), run: BLS12381.mapToG2)),

        // EIP-7951.
        (0x100, .osaka, Precompile("P256VERIFY", gas: price(6_900), run: Signers.verifyP256)),
    ]

    /// A constant price.
    private static func price(_ gas: UInt64) -> @Sendable (UnsafeRawBufferPointer) -> UInt64? { { _ in gas } }

    /// A base price plus a price per 32-byte word, rounded up.
    private static func price(
        _ base: UInt64, perWord gas: UInt64
    ) -> @Sendable (UnsafeRawBufferPointer) -> UInt64? {
        { base + gas * ((UInt64($0.count) + 31) / 32) }
    }

    /// A base price plus a price per complete element of `byteCount` bytes.
    private static func price(
        _ base: UInt64, per byteCount: Int, _ gas: UInt64
    ) -> @Sendable (UnsafeRawBufferPointer) -> UInt64? {
        { base + gas * UInt64($0.count / byteCount) }
    }

    /// The output of a pairing check is the number 1 or 0.
    private static func pairing(
        _ check: @escaping @Sendable (UnsafeRawBufferPointer, (() -> Bool)?) -> Bool?
    ) -> @Sendable (UnsafeRawBufferPointer, (() -> Bool)?) -> [UInt8]? {
        { check($0, $1).map { word($0 ? 1 : 0) } }
    }

    /// A number below 256 as 32 bytes.
    static func word(_ number: UInt8) -> [UInt8] { [UInt8](repeating: 0, count: 31) + [number] }
}
