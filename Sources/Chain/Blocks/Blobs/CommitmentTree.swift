import StarlingEthCrypto
package import StarlingPrimitives

/// The SSZ Merkle tree of a beacon block body that has only `blob_kzg_commitments`. Its other fields' roots are zero.
package struct CommitmentTree: Sendable {
    /// The depth of the list, whose capacity is `MAX_BLOB_COMMITMENTS_PER_BLOCK`.
    private static let listDepth: Int = 12
    /// The position of the list among the body's 16 leaves.
    private static let fieldIndex: Int = 11

    package let root: Hash32
    /// Each commitment's `kzg_commitment_inclusion_proof`, from the leaf up.
    package let proofs: [[Hash32]]

    package init(_ commitments: [ArraySlice<UInt8>]) {
        func parent(_ left: Hash32, _ right: Hash32) -> Hash32 { SHA256.hash(left.bytes + right.bytes) }
        var level: [Hash32] = commitments.map { SHA256.hash(Array($0) + [UInt8](repeating: 0, count: 16)) }
        var proofs: [[Hash32]] = level.map { _ in [] }
        var empty: Hash32 = .zero
        for depth in 0..<Self.listDepth {
            if !level.count.isMultiple(of: 2) { level.append(empty) }
            for index in proofs.indices { proofs[index].append(level[(index >> depth) ^ 1]) }
            level = stride(from: 0, to: level.count, by: 2).map { parent(level[$0], level[$0 + 1]) }
            empty = parent(empty, empty)
        }
        let length = Hash32(Array(UInt256(UInt64(commitments.count)).bigEndian.bytes.reversed())) ?? .zero
        var node: Hash32 = parent(level.first ?? empty, length)
        var upper: [Hash32] = [length]
        empty = .zero
        for depth in 0..<4 {
            node = (Self.fieldIndex >> depth).isMultiple(of: 2) ? parent(node, empty) : parent(empty, node)
            upper.append(empty)
            empty = parent(empty, empty)
        }
        root = node
        self.proofs = proofs.map { $0 + upper }
    }
}
