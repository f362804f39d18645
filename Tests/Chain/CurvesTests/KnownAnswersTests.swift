import StarlingCurves
import Testing

/// Facts from go-ethereum's test data of the precompiled contracts, where each has the name given here.
@Suite struct KnownAnswersTests {
    private typealias Operation = @Sendable (UnsafeRawBufferPointer) -> [UInt8]?

    private static let bls2G1 = [
        "572cbea904d67468808c8eb50a9450c9721db309128012543902d0ac358a62ae28f75bb8f1c7c42c39a8c5529bf0f4e",
        "166a9d8cabc673a322fda673779d8e3822ba3ecb8670e461f73bb9021d5fd76a4c56d9d4cd16bd1bba86881979749d28",
    ]
    private static let blsG1 = [
        "17f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb",
        "8b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1",
    ]
    private static let blsG2 = [
        "24aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8",
        "13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e",
        "ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801",
        "606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be",
    ]
    private static let bls2G2 = [
        "1638533957d540a9d2370f17cc7ed5863bc0b995b8825e0ee1ea1e1e4d00dbae81f14b0bf3611b78c952aacab827a053",
        "a4edef9c1ed7f729f520e47730a124fd70662a904ba1074728114d1031e1572c6c886f6b57ec72a6178288c47c33577",
        "468fb440d82b0630aeb8dca2b5256789a66da69bf91009cbfe6bd221e47aa8ae88dece9764bf3bd999d95d71e4c9899",
        "f6d4552fa65dd2638b361543f887136a43253d9c66c411697003f7a13c308f5422e1aa0a59c8967acdefd8b6e36ccf3",
    ]

    @Test func bn254() throws {
        try expect(
            "chfast1", BN254.add, 32,
            [
                "18b18acfb4c2c30276db5411368e7185b311dd124691610c5d3b74034e093dc9",
                "63c909c4720840cb5134cb9f59fa749755796819658d32efc0d288198f37266",
                "7c2b7f58a84bd6145f00c9c2bc0bb1a187f20ff2c92963a88019e7c6a014eed",
                "6614e20c147e940f2d70da3f74c9a17df361706a4485c742bd6788478fa17d7",
            ],
            [
                "2243525c5efd4b9c3d3c45ac0ca3fe4dd85e830a4ce6b65fa1eeaee202839703",
                "301d1d33be6da8e509df21cc35964723180eed7532537db9ae5e7d48f195c915",
            ])
        try expect(
            "chfast1", BN254.multiply, 32,
            [
                "2bd3e6d0f3b142924f5ca7b49ce5b9d54c4703d7ae5648e61d02268b1a0a9fb7",
                "21611ce0a6af85915e2f1d70300909ce2e49dfad4a4619c8390cae66cefdb204", "11138ce750fa15c2",
            ],
            [
                "70a8d6a982153cae4be29d434e8faef8a47b274a053f5a4ee2a6c9c13c31e5c",
                "31b8ce914eba3a9ffb989f9cdd5b0f01943074bf4f0f315690ec3cec6981afc",
            ])
    }

    @Test func bls12381() throws {
        let two = [String(repeating: "0", count: 63) + "2"]
        try expect("g1+g1", BLS12381.addG1, 64, Self.blsG1 + Self.blsG1, Self.bls2G1)
        try expect("g2+g2", BLS12381.addG2, 64, Self.blsG2 + Self.blsG2, Self.bls2G2)
        try expect("bls_g1mul_(g1+g1=2*g1)", { BLS12381.multiplyG1($0, until: nil) }, 64, Self.blsG1 + two, Self.bls2G1)
        try expect("bls_g2mul_(g2+g2=2*g2)", { BLS12381.multiplyG2($0, until: nil) }, 64, Self.blsG2 + two, Self.bls2G2)
    }

    @Test func maps() throws {
        let element = [
            "14406e5bfb9209256a3820879a29ac2f62d6aca82324bf3ae2aa7d3c54792043bd8c791fccdb080c1a52dc68b8b69350",
            "e885bb33996e12f07da69073e2c0cc880bc8eff26d2a724299eb12d54f4bcf26f4748bb020e80a7e3794a7b0e47a641",
        ]
        try expect(
            "matter_fp_to_g1_0", BLS12381.mapToG1, 64, [element[0]],
            [
                "d7721bcdb7ce1047557776eb2659a444166dc6dd55c7ca6e240e21ae9aa18f529f04ac31d861b54faf3307692545db7",
                "108286acbdf4384f67659a8abe89e712a504cb3ce1cba07a716869025d60d499a00d1da8cdc92958918c222ea93d87f0",
            ])
        try expect(
            "matter_fp2_to_g2_0", BLS12381.mapToG2, 64, element,
            [
                "d029393d3a13ff5b26fe52bd8953768946c5510f9441f1136f1e938957882db6adbd7504177ee49281ecccba596f2bf",
                "1993f668fb1ae603aefbb1323000033fcb3b65d8ed3bf09c84c61e27704b745f540299a1872cd697ae45a5afd780f1d6",
                "79cb41060ef7a128d286c9ef8638689a49ca19da8672ea5c47b6ba6dbde193ee835d3b87a76a689966037c07159c10d",
                "17c688ae9a8b59a7069c27f2d58dd2196cb414f4fb89da8510518a1142ab19d158badd1c3bad03408fafb1669903cd6c",
            ])
    }

    /// `input` and `output` are numbers without the zeros that they start with, of `size` bytes each.
    private func expect(
        _ name: String, _ operation: Operation, _ size: Int, _ input: [String], _ output: [String]
    ) throws {
        let bytes = try input.flatMap { try Self.bytes($0, $0.count == 64 ? 32 : size) }
        #expect(bytes.withUnsafeBytes(operation) == (try output.flatMap { try Self.bytes($0, size) }), "\(name)")
    }

    private static func bytes(_ number: String, _ size: Int) throws -> [UInt8] {
        let digits = Array(String(repeating: "0", count: 2 * size - number.count) + number)
        return try (0..<size).map { try #require(UInt8(String(digits[2 * $0...2 * $0 + 1]), radix: 16)) }
    }
}
