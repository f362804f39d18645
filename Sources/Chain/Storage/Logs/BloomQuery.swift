package import Chain
package import Primitives

/// What the bloom filter of a block has if the block has certain logs.
package struct BloomQuery: Sendable {
    /// A filter matches if each condition has a choice all of whose bits are set. Bits are numbered as `Bloom.forEachBit` does.
    private(set) var conditions: [[[UInt16]]] = []

    /// The query for any log.
    package init() {}

    /// Adds the condition that a log has one of these addresses or topics; none if there are no values.
    package mutating func require(oneOf values: some Collection<some FixedBytes>) {
        guard !values.isEmpty else { return }
        conditions.append(
            values.map { value in
                var (bloom, bits) = (Bloom(), [UInt16]())
                bloom.insert(value)
                bloom.forEachBit { bits.append($0) }
                return bits
            })
    }

    /// Whether a block with this filter may have such logs. Without any bit, it has no logs.
    package func matches(_ bloom: Bloom) -> Bool {
        bloom.withUnsafeBytes { bytes in
            guard !conditions.isEmpty else { return (0..<Bloom.wordCount).contains { bytes.word(at: $0) != 0 } }
            return conditions.allSatisfy { choices in
                choices.contains { bits in bits.allSatisfy { bytes[Int($0 / 8)] >> ($0 % 8) & 1 == 1 } }
            }
        }
    }
}

extension Bloom {
    fileprivate static let wordCount = 32

    /// Calls `body` with each bit that is set. Bit 0 is the least significant one of the first byte.
    func forEachBit(_ body: (UInt16) -> Void) {
        withUnsafeBytes { bytes in
            for index in 0..<Self.wordCount { bytes.word(at: index).forEachBit { body(UInt16(64 * index + $0)) } }
        }
    }
}

extension UnsafeRawBufferPointer {
    /// Eight bytes as a little-endian number.
    func word(at index: Int) -> UInt64 {
        UInt64(littleEndian: loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self))
    }
}

extension UInt64 {
    /// Calls `body` with each bit that is set, from the least significant one on.
    func forEachBit(_ body: (Int) -> Void) {
        var rest = self
        while rest != 0 {
            body(rest.trailingZeroBitCount)
            rest &= rest - 1
        }
    }
}
