import StarlingCurves
import Testing

@Suite struct GroupTests {
    private typealias Scalar = BLS12381.Scalar

    /// Few points and many take different ways.
    @Test(arguments: [1, 2, 110])
    func sums(count: Int) {
        expectSum(BLS12381.G1.self, count)
        expectSum(BLS12381.G2.self, count)
    }

    private func expectSum<C: BLS12381.Group>(_: Point<C>.Type, _ count: Int) {
        var random = SplitMix64(seed: UInt64(count))
        let logarithms: [Scalar] = (0..<count).map { _ in element(&random) }
        let numbers: [Scalar] = (0..<count).map { $0 == 1 ? -.one : element(&random) }
        let points = logarithms.map { Point<C>.generator * $0 }
        let expected = zip(logarithms, numbers).reduce(Scalar.zero) { $0 + $1.0 * $1.1 }
        #expect(Point<C>.sum(of: points, times: numbers) == Point<C>.generator * expected)
    }

    @Test func laws() {
        expectLaws(BLS12381.G1.self)
        expectLaws(BLS12381.G2.self)
    }

    private func expectLaws<C: BLS12381.Group>(_: Point<C>.Type) {
        let one = Point<C>.generator, two = one + one
        #expect(one * Scalar(2) == two)
        #expect(one * Scalar(5) == two + two + one)
        #expect(one * -Scalar.one == -one)
        #expect(one * Scalar.zero == .zero)
        #expect(one - one == .zero)
        #expect(Point<C>.zero + one == one)
        #expect(Point<C>.sum(of: [], times: []) == .zero)
    }

    @Test func compression() {
        expectCompression(BLS12381.G1.self)
        expectCompression(BLS12381.G2.self)
    }

    private func expectCompression<C: BLS12381.Group>(_: Point<C>.Type) {
        for point in [Point<C>.generator, -.generator, .zero] {
            #expect(Point<C>(compressed: point.compressed) == point)
        }
        var infinity = Point<C>.zero.compressed
        infinity[infinity.count - 1] = 1
        #expect(Point<C>(compressed: infinity) == nil)
        var uncompressed = Point<C>.generator.compressed
        uncompressed[0] &= 0x7f
        #expect(Point<C>(compressed: uncompressed) == nil)
        #expect(Point<C>(compressed: [UInt8](repeating: 255, count: infinity.count)) == nil)
        #expect(Point<C>(compressed: infinity.dropLast()) == nil)
        #expect(Point<C>(compressed: []) == nil)
    }

    /// a P + b P is (a + b) P, for numbers from all of the range that contracts may send.
    @Test func bn254() throws {
        var random = SplitMix64(seed: 6)
        let generator = ([1, 2] as [BN254.Base]).flatMap(\.bytes)
        func product(_ number: [UInt8]) throws -> [UInt8] {
            try #require((generator + number).withUnsafeBytes(BN254.multiply))
        }
        for high: UInt8 in [0, 1, 0x30, 0x31, 0x7f] {
            // Without a carry between bytes.
            let a = [high] + random.bytes(31).map { $0 & 0x7f }, b = [high] + random.bytes(31).map { $0 & 0x7f }
            let sum = try (product(a) + product(b)).withUnsafeBytes(BN254.add)
            #expect(try sum == product(zip(a, b).map { $0 + $1 }))
        }
        #expect(try product([UInt8](repeating: 0, count: 32)) == [UInt8](repeating: 0, count: 64))
    }
}
