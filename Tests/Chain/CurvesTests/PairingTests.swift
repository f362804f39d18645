import StarlingCurves
import Testing

@Suite struct PairingTests {
    @Test func bilinear() {
        var random = SplitMix64(seed: 4)
        let a: BLS12381.Scalar = element(&random), b: BLS12381.Scalar = element(&random)
        let one = BLS12381.G1.generator, other = BLS12381.G2.generator
        #expect(BLS12381.pairingIsOne([(one * a, other * b), (-(one * (a * b)), other)]))
        #expect(!BLS12381.pairingIsOne([(one * a, other * b), (one * (a * b), other)]))
        #expect(!BLS12381.pairingIsOne([(one, other)]))
        #expect(BLS12381.pairingIsOne([(.zero, other), (one, .zero)]))
        #expect(BLS12381.pairingIsOne([]))
    }

    /// e(P, Q) e(-P, Q) is one, e(P, Q) e(P, Q) isn't.
    @Test func bn254() {
        let second: [BN254.Base] = [
            0x198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2,
            0x1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed,
            0x090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b,
            0x12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa,
        ]
        func pairing(_ y: BN254.Base) -> [UInt8] { ([1, y] + second).flatMap(\.bytes) }
        func check(_ input: [UInt8]) -> Bool? { input.withUnsafeBytes { BN254.pairingCheck($0, until: nil) } }
        #expect(check(pairing(2) + pairing(-BN254.Base(2))) == true)
        #expect(check(pairing(2) + pairing(2)) == false)
        #expect(check([]) == true)
        #expect(check(pairing(3)) == nil)
        #expect(check(pairing(2).dropLast()) == nil)
        // On the twist, but not in the group.
        let outside: [BN254.Base] = [
            0, 1, 0x0d1271953ed9ea0836846e70a1934187998c7f790cb4d7511b7f8da82de048a4,
            0x2869111d5381f072f8e2728fdb825a51aadd70e52c9830e9ab4b871c0531f1bb,
        ]
        #expect(check(([1, 2] + outside).flatMap(\.bytes)) == nil)
    }

    /// Points of the twists that aren't in the groups, beside infinity and beside another point. Their orders are so small that
    /// Miller's loop adds them to themselves and to their negatives.
    @Test func outsideTheSecondGroup() throws {
        let order10069: [BN254.Base] = [
            0x1f1939a35248c05963dc28c492bd5496d0ee07203ed62a4646610343b7f519d1,
            0x163b1e6d53c2b9384d7a50f52db7a5f3089a85d87695f7b4f0dfb367204e3d74,
            0x05b7ee9fa25c610b779f046afe61bc518aac03cdfed3a82e1851d413bf4e56e1,
            0x20616720904c4e3ec2056718d1a8fd28cb3978424461aec3ed1ee4534b60ca11,
        ]
        for first: [BN254.Base] in [[0, 0], [1, 2]] {
            #expect((first + order10069).flatMap(\.bytes).withUnsafeBytes { BN254.pairingCheck($0, until: nil) } == nil)
        }
        let order13: [BLS12381.Base] = [
            0x043ff79d06a80add8340a1a548d700c5ffeef5b14a3e246834d320e323d9fcc76bae16f9f2763ab556905843518bc0c2,
            0x032762e5199990da7d4ebc6409c2fdae09b25206fa89dded0a23c05406588284278c22ea15e6d03cee69a68b7d4704a4,
            0x07b8eb3b0d94f08c916f6195da10e94d0f05b83418b3d3b6b6502cc324ab047967961c8d7bcc69b94501e53fabc600f3,
            0x082b2fb28bdddaf702d3dda394c1dd5ffefcf24fd6b080891192186219d8d38a0a516e85dc3f74977eb47d01649f4c1e,
        ]
        let order23: [BLS12381.Base] = [
            0x0503fbc16c24192886d4bb5c5f791e3c3448dc4e19f0ca8d0bcd6cf6cbe9ccd602478cafaf1d7847458df499807d8ae2,
            0x01c8529db7e45f16111c0c95106d37fb89a90afb348c9082db6d49fc34ee0077501c7ac278ed112708313a28768cc52c,
            0x1873c5f5fa3eb73934201eb8817ad3cf6e60d652d3bbcaddd3dd311b64e59ace27eeabf2fb9ab6ede2bd7f4d005b10f6,
            0x19b0058ed355111a3cabda7a6a2b3fc103584d915d5e9fae2207ce8bbce772b4e9d43267e453254d48532584e7ae50ab,
        ]
        let infinity = [UInt8](repeating: 0, count: 128)
        let other = try #require(infinity.prefix(64).withUnsafeBytes(BLS12381.mapToG1))
        for second in [order13, order23] {
            let bytes = second.flatMap { infinity.prefix(16) + $0.bytes }
            #expect((infinity + bytes).withUnsafeBytes { BLS12381.pairingCheck($0, until: nil) } == nil)
            #expect((other + bytes).withUnsafeBytes { BLS12381.pairingCheck($0, until: nil) } == nil)
        }
    }
}
