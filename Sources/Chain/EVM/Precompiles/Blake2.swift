/// The compression function F of BLAKE2b with any number of rounds (EIP-152; RFC 7693, section 3.2).
///
///     rounds (4 bytes, big-endian) | h (64) | m (128) | t (16) | whether the block is the last (1)
enum Blake2 {
    private static let byteCount = 213
    private static let roundsPerStep: UInt32 = 1 << 17

    /// 1 gas per round. An input of the wrong length costs nothing, and fails.
    static func gas(_ input: UnsafeRawBufferPointer) -> UInt64? {
        input.count == byteCount ? UInt64(rounds(input)) : 0
    }

    private static func rounds(_ input: UnsafeRawBufferPointer) -> UInt32 {
        UInt32(bigEndian: input.loadUnaligned(fromByteOffset: 0, as: UInt32.self))
    }

    /// The message schedule SIGMA, which repeats after ten rounds (RFC 7693, section 2.7).
    private static let schedule: [UInt8] = [
        0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15,
        14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3,
        11, 8, 12, 0, 5, 2, 15, 13, 10, 14, 3, 6, 7, 1, 9, 4,
        7, 9, 3, 1, 13, 12, 11, 14, 2, 6, 5, 10, 4, 0, 15, 8,
        9, 0, 5, 7, 2, 4, 10, 15, 14, 1, 11, 12, 6, 8, 3, 13,
        2, 12, 6, 10, 0, 11, 8, 3, 4, 13, 7, 5, 15, 14, 1, 9,
        12, 5, 1, 15, 14, 13, 4, 10, 0, 7, 6, 3, 9, 2, 8, 11,
        13, 11, 7, 14, 12, 1, 3, 9, 5, 0, 15, 4, 8, 6, 2, 10,
        6, 15, 14, 9, 11, 3, 0, 8, 12, 2, 13, 7, 1, 4, 10, 5,
        10, 2, 8, 4, 7, 6, 1, 5, 15, 11, 9, 14, 3, 12, 13, 0,
    ]

    /// - Parameter isCancelled: polled every `roundsPerStep` rounds. The result is nil once it returns true.
    static func run(_ input: UnsafeRawBufferPointer, until isCancelled: (() -> Bool)?) -> [UInt8]? {
        guard input.count == byteCount, let last = input.last, last <= 1 else { return nil }
        func word(_ offset: Int) -> UInt64 {
            UInt64(littleEndian: input.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        }
        func h(_ index: Int) -> UInt64 { word(4 + 8 * index) }
        // The working vector: h, and the fractional parts of the first primes' square roots (section 2.6).
        var (v0, v1, v2, v3, v4, v5, v6, v7) = (h(0), h(1), h(2), h(3), h(4), h(5), h(6), h(7))
        var (v8, v9): (UInt64, UInt64) = (0x6a09_e667_f3bc_c908, 0xbb67_ae85_84ca_a73b)
        var (v10, v11): (UInt64, UInt64) = (0x3c6e_f372_fe94_f82b, 0xa54f_f53a_5f1d_36f1)
        var (v12, v13) = (0x510e_527f_ade6_82d1 ^ word(196), 0x9b05_688c_2b3e_6c1f ^ word(204))
        var v14: UInt64 = last == 1 ? ~0x1f83_d9ab_fb41_bd6b : 0x1f83_d9ab_fb41_bd6b
        var v15: UInt64 = 0x5be0_cd19_137e_2179
        // Permute the message words in advance, so that the rounds need no table lookups.
        let isComplete: Bool = withUnsafeTemporaryAllocation(of: UInt64.self, capacity: schedule.count) { words in
            guard let first = words.baseAddress else { return false }
            for (position, index) in schedule.enumerated() { first[position] = word(68 + 8 * Int(index)) }
            let end = first + schedule.count
            var m = first
            var roundsLeft: UInt32 = rounds(input)
            while true {
                for _ in 0..<min(roundsLeft, roundsPerStep) {
                    defer { m = m + 16 == end ? first : m + 16 }
                    // The columns, then the diagonals.
                    mix(&v0, &v4, &v8, &v12, m[0], m[1])
                    mix(&v1, &v5, &v9, &v13, m[2], m[3])
                    mix(&v2, &v6, &v10, &v14, m[4], m[5])
                    mix(&v3, &v7, &v11, &v15, m[6], m[7])
                    mix(&v0, &v5, &v10, &v15, m[8], m[9])
                    mix(&v1, &v6, &v11, &v12, m[10], m[11])
                    mix(&v2, &v7, &v8, &v13, m[12], m[13])
                    mix(&v3, &v4, &v9, &v14, m[14], m[15])
                }
                guard roundsLeft > roundsPerStep else { return true }
                if let isCancelled, isCancelled() { return false }
                roundsLeft -= roundsPerStep
            }
        }
        guard isComplete else { return nil }
        return bytes(
            (h(0) ^ v0 ^ v8, h(1) ^ v1 ^ v9, h(2) ^ v2 ^ v10, h(3) ^ v3 ^ v11),
            (h(4) ^ v4 ^ v12, h(5) ^ v5 ^ v13, h(6) ^ v6 ^ v14, h(7) ^ v7 ^ v15))
    }

    private typealias Words = (UInt64, UInt64, UInt64, UInt64)

    private static func bytes(_ first: Words, _ second: Words) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 64) { bytes, count in
            let words = [first.0, first.1, first.2, first.3, second.0, second.1, second.2, second.3]
            for (index, word) in words.enumerated() {
                UnsafeMutableRawBufferPointer(bytes).storeBytes(
                    of: word.littleEndian, toByteOffset: 8 * index, as: UInt64.self)
            }
            count = 64
        }
    }

    /// The function G (RFC 7693, section 3.1).
    @inline(__always)
    private static func mix(
        _ a: inout UInt64, _ b: inout UInt64, _ c: inout UInt64, _ d: inout UInt64, _ x: UInt64, _ y: UInt64
    ) {
        func rotated(_ value: UInt64, _ count: UInt64) -> UInt64 { value &>> count | value &<< (64 &- count) }
        a = a &+ b &+ x
        d = rotated(d ^ a, 32)
        c = c &+ d
        b = rotated(b ^ c, 24)
        a = a &+ b &+ y
        d = rotated(d ^ a, 16)
        c = c &+ d
        b = rotated(b ^ c, 63)
    }
}
