import StarlingEthCrypto
import StarlingPrimitives

/// Computes the `NodeReference` of each node in one trie level. The nodes of a level are independent, so large levels are hashed in
/// parallel.
struct LevelHasher {
    /// The nodes whose encodings the caller needs.
    enum Output: Sendable {
        case none, all, exceptLeaves

        func includes(_ node: TrieNode) -> Bool { self == .all || self == .exceptLeaves && node.kind != .leaf }
    }

    /// An arena in which different threads may set the references of different nodes.
    struct Target: @unchecked Sendable {
        let view: NodeArena.View
        let nodes: UnsafeMutableBufferPointer<TrieNode>
        let references: UnsafeMutableBufferPointer<Hash32>
    }

    /// The number of nodes that are encoded before their hashes are computed together.
    private static let batchSize: Int = 64
    /// The number of nodes that is worth waking a thread for.
    private static let partSize: Int = 128

    private let target: Target
    private let output: Output
    private var encoder: NodeEncoder = NodeEncoder()
    private var ranges: [Range<Int>] = []

    init(_ target: Target, output: Output) {
        (self.target, self.output) = (target, output)
        ranges.reserveCapacity(Self.batchSize)
    }

    /// Computes the missing references in `level`. Every child must already have a reference.
    ///
    /// - Parameter encodings: gets one encoding per node, or an empty array if `output` excludes that node. It is unchanged if
    ///   `output` is `none`.
    mutating func hash(_ level: ArraySlice<UInt32>, encodings: inout [[UInt8]]) {
        guard level.count >= 2 * Self.partSize else { return hashSerially(level, &encodings) }
        let parts: [[[UInt8]]] = ParallelLoop.current.get()
            .map(count: (level.count + Self.partSize - 1) / Self.partSize, chunkSize: 1) { [target, output] part in
                var (hasher, encodings): (LevelHasher, [[UInt8]]) = (LevelHasher(target, output: output), [])
                hasher.hashSerially(level.dropFirst(part * Self.partSize).prefix(Self.partSize), &encodings)
                return encodings
            }
        for part in parts { encodings += part }
    }

    private mutating func hashSerially(_ nodes: ArraySlice<UInt32>, _ encodings: inout [[UInt8]]) {
        for start in stride(from: nodes.startIndex, to: nodes.endIndex, by: Self.batchSize) {
            hashBatch(nodes[start..<min(start + Self.batchSize, nodes.endIndex)], &encodings)
        }
    }

    private mutating func hashBatch(_ batch: ArraySlice<UInt32>, _ encodings: inout [[UInt8]]) {
        encoder.clear()
        ranges.removeAll(keepingCapacity: true)
        var lacksReferences: Bool = false
        for index in batch {
            let (node, start): (TrieNode, Int) = (target.nodes[Int(index)], encoder.count)
            if node.referenceCount == 0 { lacksReferences = true }
            if node.referenceCount == 0 || output.includes(node) { target.view.encode(index, with: &encoder) }
            ranges.append(start..<encoder.count)
        }
        encoder.withBytes { bytes in
            // `rootHash` has usually hashed the nodes before their encodings are needed.
            if lacksReferences { setReferences(batch, bytes) }
            guard output != .none else { return }
            for (index, range) in zip(batch, ranges) {
                encodings.append(output.includes(target.nodes[Int(index)]) ? Array(bytes[range]) : [])
            }
        }
    }

    private func setReferences(_ batch: ArraySlice<UInt32>, _ bytes: UnsafeRawBufferPointer) {
        let hashes: [Hash32] = Keccak256.hashes(of: ranges, in: bytes)
        for (offset, index) in batch.enumerated() where target.nodes[Int(index)].referenceCount == 0 {
            let range: Range<Int> = ranges[offset]
            let reference: NodeReference =
                range.count < 32
                ? NodeReference(encoding: UnsafeRawBufferPointer(rebasing: bytes[range]))
                : NodeReference(hash: hashes[offset])
            target.references[Int(index)] = reference.bytes
            target.nodes[Int(index)].referenceCount = reference.count
        }
    }
}
