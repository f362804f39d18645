import StarlingBlocks
import StarlingCurves
import StarlingEVM
import StarlingPrimitives

/// Checks group laws, bilinearity and KZG openings through the precompiles.
///
/// Mutated bytes are almost never a point on a curve, so this target builds valid points from fuzzed scalars.
package func fuzzCurves(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let law = input.choice(8)
    let (a, b, c) = (input.scalar(), input.scalar(), input.scalar())
    switch law {
    case 0: try checkGroupLaws(.bn254, a, b)
    case 1: try checkGroupLaws(.blsG1, a, b)
    case 2: try checkGroupLaws(.blsG2, a, b)
    case 3: try checkMultiScalarMultiplication(.blsG1, a, step: b, count: 1 + input.choice(128))
    case 4: try checkMultiScalarMultiplication(.blsG2, a, step: b, count: 1 + input.choice(64))
    case 5:
        let generator = PrecompileGroup.bn254G2Generator
        try checkBilinearity(0x08, .bn254, generator, multiple: (.one, generator), a, error: c)
    case 6:
        let generator = PrecompileGroup.blsG2.generator
        let multiple = try PrecompileGroup.blsG2.multiply(generator, by: b)
        try checkBilinearity(0x0f, .blsG1, generator, multiple: (b, multiple), a, error: c)
    default: try checkOpening(of: [a, b, c], at: input.scalar(), flipping: Int(input.uint16()))
    }
}

extension FuzzInput {
    /// Four limbs, the lowest first, each of which can be an edge value.
    fileprivate mutating func scalar() -> UInt256 { UInt256(limbs: (uint64(), uint64(), uint64(), uint64())) }
}

/// Multiplication, with its endomorphisms and windows, agrees with double-and-add and distributes over addition.
private func checkGroupLaws(_ group: PrecompileGroup, _ a: UInt256, _ b: UInt256) throws(BrokenProperty) {
    let point = try group.multiply(group.generator, by: a)
    let product = try group.multiply(point, by: b)
    var plain = group.infinity
    for bit in (0..<b.bitWidth).reversed() {
        plain = try group.add(plain, plain)
        if b.hasBit(bit) { plain = try group.add(plain, point) }
    }
    try require(product == plain, "multiplication by \(b) differs from double-and-add")
    let scalar = a.multiplied(by: b, modulo: group.order).adding(a, modulo: group.order)
    let expected = try group.multiply(group.generator, by: scalar)
    try require(group.add(product, point) == expected, "b(aG) + aG isn't (ab + a)G for a = \(a), b = \(b)")
    let negative = try group.multiply(point, by: group.negated(b))
    try require(group.add(product, negative) == group.infinity, "bP - bP isn't infinity for b = \(b)")
}

/// The sum over 0G, 1G, 2G… is a known multiple of G. The larger counts reach Pippenger's algorithm.
private func checkMultiScalarMultiplication(
    _ group: PrecompileGroup, _ first: UInt256, step: UInt256, count: Int
) throws(BrokenProperty) {
    var (point, scalar, total) = (group.infinity, first, UInt256.zero)
    var terms: [UInt8] = []
    for index in 0..<UInt64(count) {
        terms += point + scalar.bigEndian.bytes
        total = total.adding(scalar.multiplied(by: UInt256(index), modulo: group.order), modulo: group.order)
        point = try group.add(point, group.generator)
        scalar = scalar &+ step
    }
    let expected = try group.multiply(group.generator, by: total)
    try require(Precompile.call(group.multiplication, terms) == expected, "the sum of \(count) terms is wrong")
}

/// e(aG, bH) · e((error - ab)G, H) is one exactly if the error is a multiple of the group order.
private func checkBilinearity(
    _ pairing: UInt64, _ g1: PrecompileGroup, _ g2Generator: [UInt8], multiple: (b: UInt256, point: [UInt8]),
    _ a: UInt256, error: UInt256
) throws(BrokenProperty) {
    let balance = g1.negated(a.multiplied(by: multiple.b, modulo: g1.order))
    for error in [UInt256.zero, error] {
        let first = try g1.multiply(g1.generator, by: a)
        let second = try g1.multiply(g1.generator, by: balance.adding(error, modulo: g1.order))
        let expected: UInt256 = error.remainder(by: g1.order).isZero ? .one : .zero
        let output = Precompile.call(pairing, Seeds.joined([first, multiple.point, second, g2Generator]))
        try require(output == expected.bigEndian.bytes, "the pairing isn't bilinear for a = \(a), b = \(multiple.b)")
    }
}

/// G, τG and τ²G of the trusted setup.
private let powersOfTau: [KZG.G1] = [
    "97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb",
    "ad3eb50121139aa34db1d545093ac9374ab7bca2c0f3bf28e27c8dcd8fc7cb42d25926fc0c97b336e9f0fb35e5a04c81",
    "8029c8ce0d2dce761a7f29c2df2290850c85bdfaec2955626d7acc8864aeb01fe16c9e156863dc63b6c22553910e27c1",
].compactMap { KZG.G1(compressed: Seeds.bytes($0)) }

/// Point evaluation accepts the opening of a quadratic polynomial, and rejects it once a bit of the value, the commitment or
/// the proof is flipped.
private func checkOpening(of coefficients: [UInt256], at point: UInt256, flipping bit: Int) throws(BrokenProperty) {
    let p = coefficients.map { KZG.Scalar(reducing: $0.bigEndian.bytes) }
    let z = KZG.Scalar(reducing: point.bigEndian.bytes)
    // Horner's method yields the quotient by X - z along with the value.
    let quotient: [KZG.Scalar] = [p[2] * z + p[1], p[2], .zero]
    let y = quotient[0] * z + p[0]
    var opening = Seeds.joined([
        y.bytes, KZG.G1.sum(of: powersOfTau, times: p).compressed,
        KZG.G1.sum(of: powersOfTau, times: quotient).compressed,
    ])
    func isAccepted() -> Bool {
        let hash = BlobSidecar.versionedHash(of: opening[32..<80])
        return Precompile.call(0x0a, Seeds.joined([hash.bytes, z.bytes, opening])) != nil
    }
    try require(isAccepted(), "a valid opening is rejected")
    opening[bit / 8 % opening.count] ^= 1 << UInt8(bit % 8)
    try require(!isAccepted(), "an opening with a flipped bit is accepted")
}
