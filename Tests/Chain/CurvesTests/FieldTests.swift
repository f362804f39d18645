import CFields
import StarlingCurves
import Testing

@Suite(.serialized) struct FieldTests {
    @Test func laws() {
        expectLaws(BN254.Base.self)
        expectLaws(BLS12381.Base.self)
        expectLaws(BLS12381.Scalar.self)
    }

    /// The portable products and those of ADX are the same. On a machine without ADX both are portable.
    @Test func products() {
        defer { _ = starling_fields_use_adx(true) }
        let results = [true, false].map { isAllowed in
            _ = starling_fields_use_adx(isAllowed)
            return (chain(BN254.Base.self), chain(BLS12381.Base.self), chain(BLS12381.Scalar.self))
        }
        #expect(results[0] == results[1])
    }

    /// Sums of products whose factors have limbs as large as they can be: no carry may get lost.
    @Test func sumsOfProducts() {
        let numbers: [starling_bn254] = [
            .init(limbs: (1, 0, 0, 0)), .init(limbs: (.max, .max, .max, 0x3064_4e72_e131_a028)),
            .init(limbs: (0x3c20_8c16_d87c_fd46, 0x9781_6a91_6871_ca8d, 0xb850_45b6_8181_585d, 0x3064_4e72_e131_a029)),
        ]
        let pairs = numbers.flatMap { c0 in numbers.map { starling_bn254_pair(c0: c0, c1: $0) } }
        defer { _ = starling_fields_use_adx(true) }
        for isAllowed in [true, false] {
            _ = starling_fields_use_adx(isAllowed)
            for a in pairs {
                for b in pairs {
                    let product = starling_bn254_pair_multiply(a, b)
                    let expected = starling_bn254_pair_add(starling_bn254_pair_add(product, product), product)
                    let sum = starling_bn254_pair_add_products(a, b, a, b, a, b)
                    #expect(
                        starling_bn254_is_equal(sum.c0, expected.c0) && starling_bn254_is_equal(sum.c1, expected.c1))
                }
            }
        }
    }

    /// Results that only numbers at the edges of the field have.
    @Test func edges() {
        expectEdges(BN254.Base.self)
        expectEdges(BLS12381.Base.self)
        expectEdges(BLS12381.Scalar.self)
    }

    @Test func roots() throws {
        var random = SplitMix64(seed: 2)
        for _ in 0..<4 {
            let a = Fp2<BLS12381.Base>(element(&random), element(&random))
            let root = try #require(a.squared.squareRoot)
            #expect(root == a || root == -a)
            // ξ isn't a square.
            #expect((a.squared * Fp2(1, 1)).squareRoot == nil)
        }
        for a in [Fp2<BLS12381.Base>(0, 0), Fp2(4, 0), Fp2(-BLS12381.Base(4), 0), Fp2(0, 8)] {
            #expect(a.squareRoot?.squared == a)
        }
        let root = BLS12381.Scalar.rootOfUnity(exponent: 12)
        #expect(root.power(4096) == .one)
        #expect(root.power(2048) == -BLS12381.Scalar.one)
    }

    private func expectLaws<F: PrimeField>(_: F.Type) {
        var random = SplitMix64(seed: 1)
        for _ in 0..<20 {
            let a: F = element(&random), b: F = element(&random), c: F = element(&random)
            #expect((a + b) * c == a * c + b * c)
            #expect((a * b) * c == a * (c * b))
            #expect(a - b == -(b - a))
            #expect(a.squared == a * a)
            #expect(a * a.inverse == .one)
            #expect(F(a.bytes) == a)
            #expect(F.inverses([a, .zero, b]) == [a.inverse, .zero, b.inverse])
        }
    }

    private func expectEdges<F: PrimeField>(_: F.Type) {
        let last = -F.one
        #expect(last * last == .one)
        #expect(last + .one == .zero)
        #expect(F.zero.inverse == .zero)
        #expect(last.inverse == last)
        #expect(F.zero - .zero == .zero)
        var bytes = last.bytes
        #expect(F(bytes) == last)
        // One more is the modulus.
        bytes[bytes.count - 1] += 1
        #expect(F(bytes) == nil)
        #expect(F([UInt8](repeating: 255, count: bytes.count)) == nil)
        #expect(F(bytes.dropLast()) == nil)
        #expect(F(reducing: bytes) == .zero)
    }

    private func chain<F: PrimeField>(_: F.Type) -> [UInt8] {
        var random = SplitMix64(seed: 3)
        return (0..<100).reduce(F.one) { result, _ in (result + element(&random)) * element(&random) }.bytes
    }
}

/// A random element.
func element<F: PrimeField>(_ random: inout SplitMix64) -> F {
    F(reducing: (0..<64).map { _ in UInt8(truncatingIfNeeded: random.next()) })
}
