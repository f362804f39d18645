import Chain
import EthCrypto
public import Primitives

extension MerkleTrie {
    /// The hash of the root node.
    ///
    /// - Complexity: O(nodes changed since the last call).
    public mutating func rootHash() -> Hash32 {
        guard root != 0 else { return .emptyTrieRoot }
        _ = hashNodes(collect: false) { $0.referenceCount == 0 }
        return arena.reference(to: root).hash
    }

    /// The root hash, and every node that the source doesn't hold yet, each before its ancestors.
    ///
    /// The nodes count as stored from then on, so the caller must add them to the source. Nodes of less than 32 bytes
    /// are embedded in their parents and not returned, except the root.
    ///
    /// - Complexity: O(nodes changed since the last `commit`).
    public mutating func commit() -> (root: Hash32, nodes: [(hash: Hash32, encoding: [UInt8])]) {
        guard root != 0 else { return (.emptyTrieRoot, []) }
        let nodes = hashNodes(collect: true) { !$0.isStored }
        return (arena.reference(to: root).hash, nodes.map { ($0.hash, $0.encoding) })
    }

    /// A change of a source that keeps nodes by their paths. Nil stands for no node.
    public struct NodeChange: Hashable, Sendable {
        /// The nibbles above the node.
        public let path: [UInt8]
        /// The node that the source has there.
        public let old: [UInt8]?
        /// The node that it must have there.
        public let new: [UInt8]?
    }

    /// How the trie differs from its source, for a trie that was made by `init(root:paths:)`. The same entries give the same
    /// changes in the same order.
    ///
    /// Leaves aren't among them, because their source finds them with the entries; nor are nodes that are embedded in their
    /// parents. The changes count as made from then on, so the caller must write them.
    ///
    /// - Complexity: O(nodes changed since the last call).
    public mutating func changes() -> [NodeChange] {
        var changes: [NodeChange] = []
        func add(_ path: [UInt8], _ new: [UInt8]?, _ stored: inout [[UInt8]: [UInt8]]?) {
            let old = if let new { stored?.updateValue(new, forKey: path) } else { stored?.removeValue(forKey: path) }
            guard old != new else { return }
            changes.append(NodeChange(path: path, old: old, new: new))
        }
        let nodes = root == 0 ? [] : hashNodes(collect: true, withPaths: true) { !$0.isStored }
        for node in nodes { add(node.path, node.isOnItsOwn ? node.encoding : nil, &stored) }
        if !vacated.isEmpty {
            let taken = Set(nodes.lazy.map(\.path))
            for path in vacated.subtracting(taken).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
                add(path, nil, &stored)
            }
            vacated = []
        }
        return changes
    }

    /// A proof of the value of `key`, or of its absence: the encoded nodes on its path, from the root down.
    ///
    /// An empty trie has an empty proof. Nodes embedded in their parents are not listed separately.
    ///
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed` for a node on the path.
    public mutating func proof(of key: [UInt8]) throws(TrieError) -> [[UInt8]] {
        _ = rootHash()
        var proof: [[UInt8]] = []
        var encoder = NodeEncoder()
        var at = 0
        var link = Link.root
        while case let index = self[link], index != 0 {
            try resolve(index, under: link, TriePath(key, count: at))
            let node = arena[index]
            if index == root || arena.reference(to: index).isHash {
                encoder.clear()
                arena.withView { $0.encode(index, with: &encoder) }
                proof.append(encoder.bytes)
            }
            switch node.kind {
            case .leaf, .unresolved: return proof
            case .extension:
                guard key.count * 2 - at >= node.path.count, matches(node.path, key, at: at) else { return proof }
                at += node.path.count
                link = .below(index)
            case .branch:
                guard at < key.count * 2 else { return proof }
                link = .child(slot: arena.slot(index, Self.nibble(at, of: key)))
                at += 1
            }
        }
        return proof
    }

    /// The number of nodes that are encoded before their hashes are computed together.
    private static let batch = 64

    private struct HashedNode {
        let path: [UInt8]
        let hash: Hash32
        let encoding: [UInt8]
        /// Whether a source that keeps nodes by their paths has it.
        let isOnItsOwn: Bool
    }

    // Computes the references of changed nodes without one, from the lowest level upwards. All ancestors of a changed
    // node are changed. Collected nodes count as stored.
    private mutating func hashNodes(
        collect: Bool, withPaths: Bool = false, _ isChanged: (TrieNode) -> Bool
    ) -> [HashedNode] {
        let (order, levels, paths) = changedNodes(withPaths: withPaths, isChanged)
        var collected: [HashedNode] = []
        if collect { collected.reserveCapacity(order.count) }
        var encoder = NodeEncoder()
        var ranges: [Range<Int>] = []
        ranges.reserveCapacity(Self.batch)
        for level in levels.reversed() {
            for start in stride(from: level.lowerBound, to: level.upperBound, by: Self.batch) {
                let nodes = order[start..<min(start + Self.batch, level.upperBound)]
                encoder.clear()
                ranges.removeAll(keepingCapacity: true)
                arena.withView { view in
                    for index in nodes {
                        let start = encoder.count
                        view.encode(index, with: &encoder)
                        ranges.append(start..<encoder.count)
                    }
                }
                encoder.withBytes { bytes in
                    setReferences(nodes, ranges, bytes)
                    guard collect else { return }
                    for (offset, range) in ranges.enumerated() {
                        let index = nodes[start + offset]
                        arena[index].isStored = true
                        let reference = arena.reference(to: index)
                        let isOnItsOwn = reference.isHash || index == root
                        guard isOnItsOwn || withPaths else { continue }
                        let isKept: Bool = isOnItsOwn && !(withPaths && arena[index].kind == .leaf)
                        collected.append(
                            HashedNode(
                                path: withPaths ? paths[start + offset] : [], hash: reference.hash,
                                encoding: isKept ? Array(bytes[range]) : [], isOnItsOwn: isKept))
                    }
                }
            }
        }
        return collected
    }

    private mutating func setReferences(
        _ nodes: ArraySlice<UInt32>, _ ranges: [Range<Int>], _ bytes: UnsafeRawBufferPointer
    ) {
        // `rootHash` has usually hashed the nodes before they are collected.
        guard nodes.contains(where: { arena[$0].referenceCount == 0 }) else { return }
        let hashes = Keccak256.hashes(of: ranges, in: bytes)
        for (offset, index) in nodes.enumerated() where arena[index].referenceCount == 0 {
            let range = ranges[offset]
            let reference =
                range.count < 32
                ? NodeReference(encoding: UnsafeRawBufferPointer(rebasing: bytes[range]))
                : NodeReference(hash: hashes[offset])
            arena.setReference(to: index, reference)
        }
    }

    // The changed nodes by level, from the root down, the range of each level, and the path of each node if wanted.
    private func changedNodes(
        withPaths: Bool, _ isChanged: (TrieNode) -> Bool
    ) -> (order: [UInt32], levels: [Range<Int>], paths: [[UInt8]]) {
        guard isChanged(arena[root]) else { return ([], [], []) }
        var order = [root]
        var paths: [[UInt8]] = [[]]
        var levels: [Range<Int>] = []
        while case let level = (levels.last?.upperBound ?? 0)..<order.count, !level.isEmpty {
            levels.append(level)
            for next in level {
                let node = arena[order[next]]
                switch node.kind {
                case .branch:
                    for nibble in 0..<16 {
                        let child = arena.children[Int(node.link) + nibble]
                        guard child != 0, isChanged(arena[child]) else { continue }
                        order.append(child)
                        if withPaths { paths.append(paths[next] + [UInt8(truncatingIfNeeded: nibble)]) }
                    }
                case .extension where node.link != 0 && isChanged(arena[node.link]):
                    order.append(node.link)
                    if withPaths { paths.append(paths[next] + arena.nibbles(node.path)) }
                case .extension, .leaf, .unresolved:
                    break
                }
            }
        }
        return (order, levels, paths)
    }
}
