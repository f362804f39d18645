package import StarlingBlocks
package import StarlingPrimitives

/// The addresses and topics of the logs to find, as terms of the log index and as bits of a bloom filter.
package struct LogQuery: Sendable {
    /// The conditions. A log matches if it has at least one term of each inner array.
    private(set) var terms: [[UInt64]] = []
    /// The same conditions, with each value's bits in a bloom filter.
    private var bloomBits: [[[Int]]] = []

    /// An empty set matches any value.
    ///
    /// - Parameter topics: the choices for each position, at most four.
    package init(addresses: Set<Address>, topics: [Set<Hash32>]) {
        require(oneOf: addresses, in: LogSource.addressField)
        for (index, choices) in topics.enumerated() {
            require(oneOf: choices, in: LogSource.topicFields.lowerBound + index)
        }
    }

    private mutating func require(oneOf values: Set<some FixedBytes>, in field: Int) {
        guard !values.isEmpty else { return }
        terms.append(values.map { value in value.withUnsafeBytes { Posting.term(field: field, $0) } })
        bloomBits.append(
            values.map { value in
                var bloom = Bloom()
                bloom.insert(value)
                var bits: [Int] = []
                for (index, byte) in bloom.bytes.enumerated() where byte != 0 {
                    for bit in 0..<8 where byte >> bit & 1 == 1 { bits.append(8 * index + bit) }
                }
                return bits
            })
    }

    /// Whether a block with this bloom filter may have such logs.
    package func matches(_ bloom: Bloom) -> Bool { bloom.withUnsafeBytes { matches(bloom: $0) } }

    func matches(bloom: UnsafeRawBufferPointer) -> Bool {
        guard !bloomBits.isEmpty else { return bloom.contains { $0 != 0 } }
        return bloomBits.allSatisfy { choices in
            choices.contains { bits in bits.allSatisfy { bloom[$0 / 8] >> ($0 % 8) & 1 == 1 } }
        }
    }
}
