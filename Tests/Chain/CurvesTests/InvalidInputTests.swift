import StarlingCurves
import Testing

/// What contracts can send: nothing of it may trap.
@Suite struct InvalidInputTests {
    private static let operations: [(name: String, size: Int, run: @Sendable (UnsafeRawBufferPointer) -> Bool)] = [
        ("addG1", 256, { BLS12381.addG1($0) != nil }), ("addG2", 512, { BLS12381.addG2($0) != nil }),
        ("multiplyG1", 160, { BLS12381.multiplyG1($0, until: nil) != nil }),
        ("multiplyG2", 288, { BLS12381.multiplyG2($0, until: nil) != nil }),
        ("pairingCheck", 384, { BLS12381.pairingCheck($0, until: nil) != nil }),
        ("mapToG1", 64, { BLS12381.mapToG1($0) != nil }),
        ("mapToG2", 128, { BLS12381.mapToG2($0) != nil }),
    ]

    @Test func lengths() {
        for (name, size, run) in Self.operations {
            // Zeros are infinity, or the element zero.
            #expect([UInt8](repeating: 0, count: size).withUnsafeBytes(run), "\(name)")
            for count in [0, 1, size - 1, size + 1] {
                #expect(![UInt8](repeating: 0, count: count).withUnsafeBytes(run), "\(name) of \(count) bytes")
            }
        }
    }

    @Test func numbersTooLarge() {
        let modulus = [UInt8](repeating: 0, count: 16) + (-BLS12381.Base.one).bytes.dropLast() + [0xab]
        for (name, size, run) in Self.operations {
            let rest = [UInt8](repeating: 0, count: size - 64)
            #expect(!(modulus + rest).withUnsafeBytes(run), "\(name)")
            #expect(!([1] + [UInt8](repeating: 0, count: size - 1)).withUnsafeBytes(run), "\(name)")
        }
        for size in [0, 1, 32, 64, 96, 128, 200] {
            let ones = [UInt8](repeating: 255, count: size)
            #expect((ones.withUnsafeBytes(BN254.add) == nil) == (size > 0))
            #expect((ones.withUnsafeBytes(BN254.multiply) == nil) == (size > 0))
        }
    }

    /// (0, 2) is on the curve, with the order 3.
    @Test func pointOutsideTheGroup() {
        let point = [UInt8](repeating: 0, count: 127) + [2]
        #expect((point + point).withUnsafeBytes(BLS12381.addG1) != nil)
        #expect(
            (point + [UInt8](repeating: 1, count: 32)).withUnsafeBytes { BLS12381.multiplyG1($0, until: nil) } == nil)
        #expect(
            (point + [UInt8](repeating: 0, count: 256)).withUnsafeBytes { BLS12381.pairingCheck($0, until: nil) } == nil
        )
    }

    @Test func randomBytes() {
        var random = SplitMix64(seed: 5)
        for (name, size, run) in Self.operations where !name.hasPrefix("map") {
            for _ in 0..<20 {
                var input = (0..<size).map { _ in UInt8(truncatingIfNeeded: random.next()) }
                for start in stride(from: 0, to: size, by: 64) where start + 17 <= size {
                    for i in start..<start + 17 { input[i] = 0 }
                }
                #expect(!input.withUnsafeBytes(run), "\(name)")
            }
        }
    }
}
