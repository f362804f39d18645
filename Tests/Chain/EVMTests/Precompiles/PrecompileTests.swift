import StarlingBlocks
import StarlingPrimitives
import Testing

@testable import StarlingEVM

@Suite("Precompiled contracts")
struct PrecompileTests {
    static func contract(_ number: UInt64, _ fork: Fork) throws -> Precompile {
        try #require(Precompile.at(Address(lastBytesOf: UInt256(number).bigEndian), fork))
    }

    static func bytes(_ hex: String) throws -> [UInt8] { try #require([UInt8](hex: hex)) }

    /// A number as 32 bytes.
    static func word(_ number: UInt64) -> [UInt8] { UInt256(number).bigEndian.bytes }

    // MARK: Addresses

    @Test("each fork has the contracts of its EIPs, at their addresses")
    func forks() {
        let counts: [Fork: Int] = [
            .frontier: 4, .homestead: 4, .tangerineWhistle: 4, .spuriousDragon: 4, .byzantium: 8, .constantinople: 8,
            .istanbul: 9, .berlin: 9, .london: 9, .shanghai: 9, .cancun: 10, .prague: 17, .osaka: 18, .amsterdam: 18,
        ]
        for fork in Fork.allCases {
            let addresses = Precompile.addresses(at: fork)
            #expect(addresses.count == counts[fork], "\(fork)")
            #expect(addresses.allSatisfy { Precompile.at($0, fork) != nil })
        }
        #expect(Precompile.addresses(at: .osaka).last?.hex == String(repeating: "0", count: 37) + "100")
    }

    @Test("other addresses have no precompile")
    func others() throws {
        for hex in ["0", "12", "ff", "101", "1000001", "100000000000000000000000000000001"] {
            let address = try #require(Address(hex: String(repeating: "0", count: 40 - hex.count) + hex))
            #expect(Precompile.at(address, .osaka) == nil, "\(hex)")
        }
    }

    // MARK: Prices

    @Test(
        "gas cost by input length",
        arguments: [
            (0x01, .frontier, 0, 3_000), (0x02, .frontier, 0, 60), (0x02, .frontier, 33, 84),
            (0x03, .frontier, 32, 720), (0x04, .frontier, 65, 24),
            (0x06, .byzantium, 128, 500), (0x06, .istanbul, 128, 150),
            (0x07, .byzantium, 96, 40_000), (0x07, .istanbul, 96, 6_000),
            (0x08, .byzantium, 384, 260_000), (0x08, .istanbul, 384, 113_000),
            (0x0a, .cancun, 192, 50_000), (0x0b, .prague, 256, 375), (0x0d, .prague, 512, 600),
            (0x0c, .prague, 160, 12_000), (0x0c, .prague, 320, 22_776), (0x0c, .prague, 160 * 200, 1_245_600),
            (0x0e, .prague, 288, 22_500), (0x0e, .prague, 288 * 3, 62_302), (0x0e, .prague, 0, 0),
            (0x0f, .prague, 768, 102_900), (0x10, .prague, 64, 5_500), (0x11, .prague, 128, 23_800),
            (0x100, .osaka, 160, 6_900),
        ] as [(UInt64, Fork, Int, UInt64)])
    func gas(number: UInt64, fork: Fork, length: Int, expected: UInt64) throws {
        let input = [UInt8](repeating: 0, count: length)
        #expect(try input.withUnsafeBytes(Self.contract(number, fork).gas) == expected)
    }

    // MARK: Known answers

    @Test("known answers")
    func answers() throws {
        let abc = Array("abc".utf8)
        let rows: [(number: UInt64, input: [UInt8], output: String)] = [
            (0x02, abc, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
            (0x03, abc, "0000000000000000000000008eb208f7e05d987a9b044a8e98c6b087f15a0bfc"),
            (0x03, [], "0000000000000000000000009c1185a5c5e9fc54612808977ee8f548b2258d31"),
            (0x04, abc, "616263"),
        ]
        for (number, input, output) in rows {
            #expect(try input.withUnsafeBytes(Self.contract(number, .frontier).run) == Self.bytes(output))
        }
    }

    @Test("ECRECOVER returns the signer, or empty output")
    func signer() throws {
        let recover = try Self.contract(1, .frontier).run
        var input = try Self.bytes(
            "18c547e4f7b0f325ad1e56f57e26c745b09a3e503d86e00e5255ff7f715d3d1c"
                + "000000000000000000000000000000000000000000000000000000000000001c"
                + "73b1693892219d736caba55bdb67216e485557ea6b6af75f37096c9aa6a5a75f"
                + "eeb940b1d03b21e36b0e47e79769f095fe2ab855bd91e3a38756b7d75a9c4549")
        let address = try Self.bytes("000000000000000000000000a94f5374fce5edbc8e2a8697c15331677e6ebf0b")
        #expect(input.withUnsafeBytes(recover) == address)
        #expect((input + [1, 2, 3]).withUnsafeBytes(recover) == address)
        #expect(input.dropLast(65).withUnsafeBytes(recover) == [])
        for (index, value) in [(63, 26), (63, 29), (32, 1), (64, 254)] as [(Int, UInt8)] {
            let old = input[index]
            input[index] = value
            #expect(input.withUnsafeBytes(recover) == [], "byte \(index)")
            input[index] = old
        }
    }

    /// EIP-7951: a valid signature, then inputs of the wrong length, all zeros, and single-bit corruptions.
    @Test("P256VERIFY accepts only a valid signature")
    func p256() throws {
        let verify = try Self.contract(0x100, .osaka).run
        let input = try Self.bytes(
            "4cee90eb86eaa050036147a12d49004b6b9c72bd725d39d4785011fe190f0b4d"
                + "a73bd4903f0ce3b639bbbf6e8e80d16931ff4bcf5993d58468e8fb19086e8cac"
                + "36dbcd03009df8c59286b162af3bd7fcc0450c9aa81be5d10d312af6c66b1d60"
                + "4aebd3099c618202fcfe16ae7770b0c49ab5eadf74b754204a3bb6060e44eff3"
                + "7618b065f9832de4ca6ca971a7a1adc826d0f7c00181a5fb2ddf79ae00b4e10e")
        #expect(input.withUnsafeBytes(verify) == Self.word(1))
        #expect((input + [0]).withUnsafeBytes(verify) == [] && input.dropLast().withUnsafeBytes(verify) == [])
        #expect([UInt8](repeating: 0, count: 160).withUnsafeBytes(verify) == [])
        for index in stride(from: 0, to: 160, by: 31) {
            var damaged = input
            damaged[index] ^= 0x80
            #expect(damaged.withUnsafeBytes(verify) == [], "byte \(index)")
        }
    }

    /// The vectors of EIP-152 hash "abc".
    @Test(
        "BLAKE2F matches the vectors of EIP-152",
        arguments: [
            (
                0,
                "08c9bcf367e6096a3ba7ca8485ae67bb2bf894fe72f36e3cf1361d5f3af54fa5"
                    + "d282e6ad7f520e511f6c3e2b8c68059b9442be0454267ce079217e1319cde05b"
            ),
            (
                12,
                "ba80a53f981c4d0d6a2797b69f12f6e94c212f14685ac4b74b12bb6fdbffa2d1"
                    + "7d87c5392aab792dc252d5de4533cc9518d38aa8dbf1925ab92386edd4009923"
            ),
        ] as [(UInt8, String)])
    func blake2(rounds: UInt8, output: String) throws {
        let state =
            "48c9bdf267e6096a3ba7ca8485ae67bb2bf894fe72f36e3cf1361d5f3af54fa5"
            + "d182e6ad7f520e511f6c3e2b8c68059b6bbd41fbabd9831f79217e1319cde05b"
        let input =
            try [0, 0, 0, rounds] + Self.bytes(state) + Array("abc".utf8) + [UInt8](repeating: 0, count: 125)
            + [3] + [UInt8](repeating: 0, count: 15) + [1]
        let contract = try Self.contract(9, .istanbul)
        #expect(input.withUnsafeBytes(contract.gas) == UInt64(rounds))
        #expect(try input.withUnsafeBytes(contract.run) == Self.bytes(output))
        #expect((input.dropLast() + [2]).withUnsafeBytes(contract.run) == nil)
        #expect(input.dropLast().withUnsafeBytes(contract.run) == nil)
    }

    /// One of go-ethereum's vectors.
    @Test("KZG point evaluation accepts only a valid proof")
    func pointEvaluation() throws {
        let contract = try Self.contract(0x0a, .cancun)
        let input = try Self.bytes(
            "01e798154708fe7789429634053cbf9f99b619f9f084048927333fce637f549b"
                + "564c0a11a0f704f4fc3e8acfe0f8245f0ad1347b378fbf96e206da11a5d36306"
                + "24d25032e67a7e6a4910df5834b8fe70e6bcfeeac0352434196bdf4b2485d5a1"
                + "8f59a8d2a1a625a17f3fea0fe5eb8c896db3764f3185481bc22f91b4aaffcca25f26936857bc3a7c2539ea8ec3a952b7"
                + "873033e038326e87ed3e1276fd140253fa08e9fc25fb2d9a98527fc22a2c9612fbeafdad446cbc7bcdbdcd780af2c16a")
        let output = try Self.bytes(
            "0000000000000000000000000000000000000000000000000000000000001000"
                + "73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001")
        #expect(input.withUnsafeBytes(contract.run) == output)
        // Hash, point, value, commitment, proof.
        for index in [0, 63, 95, 100, 150] {
            var damaged = input
            damaged[index] ^= 1
            #expect(damaged.withUnsafeBytes(contract.run) == nil, "byte \(index)")
        }
        #expect(input.dropLast().withUnsafeBytes(contract.run) == nil)
    }
}
