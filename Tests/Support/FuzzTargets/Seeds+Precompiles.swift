import StarlingBlocks
import StarlingPrimitives

extension Seeds {
    static func bytes(_ hex: String...) -> [UInt8] {
        guard let bytes = [UInt8](hex: hex.joined()) else { preconditionFailure("a constant isn't hexadecimal") }
        return bytes
    }

    /// A valid input for every precompile of Osaka, then edge cases.
    @Sendable static func precompile() -> [[UInt8]] {
        let (bn254, g1, g2) = (PrecompileGroup.bn254, PrecompileGroup.blsG1, PrecompileGroup.blsG2)
        let scalar = counting(32, from: 0xe0)
        let bn254Pair = bn254.generator + PrecompileGroup.bn254G2Generator
        // (0, 2) is on BLS12-381's G1 curve, and has order 3.
        let outsider = [UInt8](repeating: 0, count: 127) + [2]
        let calls: [(fork: Fork, index: UInt8, input: [[UInt8]])] = [
            (.osaka, 0, [secp256k1Signature]),
            (.osaka, 1, [counting(55)]),
            (.osaka, 2, [counting(56)]),
            (.osaka, 3, [counting(33)]),
            (.osaka, 4, [word(32), word(32), word(32), counting(96)]),
            (.osaka, 5, [bn254.generator, bn254.generator]),
            (.osaka, 6, [bn254.generator, scalar]),
            (.osaka, 7, [bn254Pair, bn254.infinity, PrecompileGroup.bn254G2Generator]),
            (.osaka, 8, [[0, 0, 0, 12], counting(208), [1]]),
            (.osaka, 9, [kzgOpening]),
            (.osaka, 10, [g1.generator, outsider]),
            (.osaka, 11, [g1.generator, scalar, g1.generator, word(1)]),
            (.osaka, 12, [g2.generator, g2.generator]),
            (.osaka, 13, [g2.generator, scalar, g2.infinity, word(1)]),
            (.osaka, 14, [g1.generator, g2.generator, g1.infinity, g2.generator]),
            (.osaka, 15, [Array(g1.generator.prefix(64))]),
            (.osaka, 16, [Array(g2.generator.prefix(128))]),
            (.osaka, 17, [p256Signature]),
            // An odd modulus, a truncated one, and operands of more than 256 bits.
            (.berlin, 4, [word(1), word(2), word(8), counting(11)]),
            (.byzantium, 4, [word(8), word(1), word(32), counting(20)]),
            (.osaka, 4, [word(70), word(3), word(65), counting(138)]),
            (.byzantium, 5, [bn254.generator]),
            (.byzantium, 7, []),
            (.istanbul, 8, [[0, 0, 0, 0], counting(208), [0]]),
            (.prague, 11, [outsider, word(0)]),
            (.prague, 14, [outsider, g2.infinity]),
            (.prague, 15, [PrecompileGroup.blsModulus]),
        ]
        return calls.map { [$0.fork.rawValue, $0.index] + joined($0.input) }
    }

    /// Each law with scalars of 256 bits, and with zeros.
    @Sendable static func curves() -> [[UInt8]] {
        let scalars = joined((0..<12).map { [8] + counting(8, from: 0xff - 20 * $0) })
        // 110 terms in G1 and 55 in G2 reach Pippenger's algorithm.
        let counts: [UInt8] = [0, 0, 0, 109, 54, 0, 0, 0]
        return (0..<8).flatMap { (law: UInt8) -> [[UInt8]] in
            [joined([[law], scalars, [counts[Int(law)]], [9, 1, 7, 12, 3, 0]]), [law]]
        }
    }

    private static func word(_ number: UInt64) -> [UInt8] { UInt256(number).bigEndian.bytes }

    private static func counting(_ count: Int, from first: Int = 1) -> [UInt8] {
        (first..<first + count).map { UInt8(truncatingIfNeeded: $0) }
    }

    // The same vectors as in `PrecompileTests`.

    private static let secp256k1Signature = bytes(
        "18c547e4f7b0f325ad1e56f57e26c745b09a3e503d86e00e5255ff7f715d3d1c",
        "000000000000000000000000000000000000000000000000000000000000001c",
        "73b1693892219d736caba55bdb67216e485557ea6b6af75f37096c9aa6a5a75f",
        "eeb940b1d03b21e36b0e47e79769f095fe2ab855bd91e3a38756b7d75a9c4549")

    private static let p256Signature = bytes(
        "4cee90eb86eaa050036147a12d49004b6b9c72bd725d39d4785011fe190f0b4d",
        "a73bd4903f0ce3b639bbbf6e8e80d16931ff4bcf5993d58468e8fb19086e8cac",
        "36dbcd03009df8c59286b162af3bd7fcc0450c9aa81be5d10d312af6c66b1d60",
        "4aebd3099c618202fcfe16ae7770b0c49ab5eadf74b754204a3bb6060e44eff3",
        "7618b065f9832de4ca6ca971a7a1adc826d0f7c00181a5fb2ddf79ae00b4e10e")

    private static let kzgOpening = bytes(
        "01e798154708fe7789429634053cbf9f99b619f9f084048927333fce637f549b",
        "564c0a11a0f704f4fc3e8acfe0f8245f0ad1347b378fbf96e206da11a5d36306",
        "24d25032e67a7e6a4910df5834b8fe70e6bcfeeac0352434196bdf4b2485d5a1",
        "8f59a8d2a1a625a17f3fea0fe5eb8c896db3764f3185481bc22f91b4aaffcca25f26936857bc3a7c2539ea8ec3a952b7",
        "873033e038326e87ed3e1276fd140253fa08e9fc25fb2d9a98527fc22a2c9612fbeafdad446cbc7bcdbdcd780af2c16a")
}
