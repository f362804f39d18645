import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

extension Precompile {
    /// Calls the latest version of the precompile at an address. Returns nil if it rejects the input.
    static func call(_ number: UInt64, _ input: [UInt8]) -> [UInt8]? {
        let address = Address(lastBytesOf: UInt256(number).bigEndian)
        return Fork.allCases.last.flatMap { at(address, $0) }.flatMap { input.withUnsafeBytes($0.run) }
    }
}

/// An elliptic curve group whose arithmetic goes through the precompiles. Points are in the precompiles' encoding.
struct PrecompileGroup: Sendable {
    let generator: [UInt8]
    let order: UInt256
    /// The addresses of the precompiles.
    let addition: UInt64
    let multiplication: UInt64

    var infinity: [UInt8] { Array(repeating: 0, count: generator.count) }

    func add(_ left: [UInt8], _ right: [UInt8]) throws(BrokenProperty) -> [UInt8] {
        guard let sum = Precompile.call(addition, left + right) else {
            throw BrokenProperty("addition rejects points on the curve")
        }
        return sum
    }

    func multiply(_ point: [UInt8], by scalar: UInt256) throws(BrokenProperty) -> [UInt8] {
        guard let product = Precompile.call(multiplication, point + scalar.bigEndian.bytes) else {
            throw BrokenProperty("multiplication rejects a point of the subgroup")
        }
        return product
    }

    /// Whether multiplication accepts the point, which includes the subgroup check.
    func contains(_ point: [UInt8]) -> Bool {
        point.count == generator.count && Precompile.call(multiplication, point + UInt256.one.bigEndian.bytes) == point
    }

    func negated(_ scalar: UInt256) -> UInt256 { order &- scalar.remainder(by: order) }
}

extension PrecompileGroup {
    static let bn254 = Self(
        generator: UInt256(1).bigEndian.bytes + UInt256(2).bigEndian.bytes,
        order: UInt256(
            limbs: (0x43e1_f593_f000_0001, 0x2833_e848_79b9_7091, 0xb850_45b6_8181_585d, 0x3064_4e72_e131_a029)),
        addition: 0x06, multiplication: 0x07)

    /// The generator of BN254's G2, which has no precompile for addition or multiplication.
    static let bn254G2Generator = Seeds.bytes(
        "198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2",
        "1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed",
        "090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b",
        "12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa")

    static let blsG1 = Self(
        generator: blsCoordinates(
            "17f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb",
            "08b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1"),
        order: blsOrder, addition: 0x0b, multiplication: 0x0c)

    static let blsG2 = Self(
        generator: blsCoordinates(
            "024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8",
            "13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e",
            "0ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801",
            "0606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be"),
        order: blsOrder, addition: 0x0d, multiplication: 0x0e)

    /// The modulus of BLS12-381's base field, encoded like a coordinate.
    static let blsModulus = blsCoordinates(
        "1a0111ea397fe69a4b1ba7b6434bacd764774b84f38512bf6730d2a0f6b0f6241eabfffeb153ffffb9feffffffffaaab")

    private static let blsOrder = UInt256(
        limbs: (0xffff_ffff_0000_0001, 0x53bd_a402_fffe_5bfe, 0x3339_d808_09a1_d805, 0x73ed_a753_299d_7d48))

    /// EIP-2537 pads each coordinate to 64 bytes.
    private static func blsCoordinates(_ hex: String...) -> [UInt8] {
        hex.flatMap { [UInt8](repeating: 0, count: 16) + Seeds.bytes($0) }
    }
}
