/// A non-cryptographic 64-bit hash that is stable across processes. It detects accidental differences only: hashing all of a
/// node's I/O with Keccak would cost more than the rest of recording.
struct Digest {
    private(set) var value: UInt64 = 0x243f_6a88_85a3_08d3

    static func of(_ bytes: UnsafeRawBufferPointer) -> UInt64 { Digest().adding(bytes).value }

    func adding(_ word: UInt64) -> Digest { Digest(value: Self.mix(value, word)) }

    func adding(_ bytes: [UInt8]) -> Digest { bytes.withUnsafeBytes { adding($0) } }

    func adding(_ text: String) -> Digest {
        var text = text
        return text.withUTF8 { adding(UnsafeRawBufferPointer($0)) }
    }

    func adding(_ bytes: UnsafeRawBufferPointer) -> Digest {
        let count = bytes.count
        var state = Self.mix(value, UInt64(count))
        guard let start = bytes.baseAddress else { return Digest(value: Self.mix(state, 0)) }
        func word(_ at: Int) -> UInt64 {
            UInt64(littleEndian: start.loadUnaligned(fromByteOffset: at, as: UInt64.self))
        }
        var at = 0
        if count >= 64 {
            // Four lanes, whose multiplications overlap.
            var (a, b, c) = (state &+ 1, state &+ 2, state &+ 3)
            while at &+ 32 <= count {
                (state, a) = (Self.mix(state, word(at)), Self.mix(a, word(at &+ 8)))
                (b, c) = (Self.mix(b, word(at &+ 16)), Self.mix(c, word(at &+ 24)))
                at &+= 32
            }
            state = Self.mix(Self.mix(Self.mix(Self.mix(state, 0), a), b), c)
        }
        while at &+ 8 <= count {
            state = Self.mix(state, word(at))
            at &+= 8
        }
        var last: UInt64 = 0
        for index in at..<count { last = last << 8 | UInt64(start.load(fromByteOffset: index, as: UInt8.self)) }
        return Digest(value: Self.mix(state, last))
    }

    /// Both halves of a product, folded.
    @inline(__always)
    private static func mix(_ state: UInt64, _ word: UInt64) -> UInt64 {
        let product = (state ^ word).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
        return product.high ^ product.low
    }
}
