import StarlingBlocks
package import StarlingPrimitives

extension MerkleTrie {
    /// The hash of the root node.
    ///
    /// - Complexity: O(nodes changed since the last call).
    package mutating func rootHash() -> Hash32 {
        guard root != 0 else { return .emptyTrieRoot }
        _ = hash(changedNodes(withPaths: false) { $0.referenceCount == 0 }, output: .none)
        return arena.reference(to: root).hash
    }

    /// The root hash, and every node that the source doesn't hold yet, each before its ancestors.
    ///
    /// The nodes count as stored from then on, so the caller must add them to the source. Nodes of less than 32 bytes
    /// are embedded in their parents and not returned, except the root.
    ///
    /// - Complexity: O(nodes changed since the last `commit`).
    package mutating func commit() -> (root: Hash32, nodes: [(hash: Hash32, encoding: [UInt8])]) {
        guard root != 0 else { return (.emptyTrieRoot, []) }
        let changed: ChangedNodes = changedNodes(withPaths: false) { !$0.isStored }
        var nodes: [(hash: Hash32, encoding: [UInt8])] = []
        nodes.reserveCapacity(changed.order.count)
        for (position, encoding) in zip(changed.upwards, hash(changed, output: .all)) {
            let index: UInt32 = changed.order[position]
            arena[index].isStored = true
            if isOnItsOwn(index) { nodes.append((arena.reference(to: index).hash, encoding)) }
        }
        return (arena.reference(to: root).hash, nodes)
    }

    /// A change to a source that stores nodes by path. Nil means no node.
    package struct NodeChange: Hashable, Sendable {
        /// The nibbles above the node.
        package let path: [UInt8]
        /// The encoding currently stored at the path.
        package let old: [UInt8]?
        /// The encoding to store there.
        package let new: [UInt8]?
    }

    /// Returns the node changes to write to the source of a trie created by `init(root:paths:)`. The result, including
    /// its order, is deterministic.
    ///
    /// Leaves are omitted, because the source derives them from its entries, and so are embedded nodes. The trie then
    /// treats the changes as stored, so the caller must write them.
    ///
    /// - Complexity: O(nodes changed since the last call).
    package mutating func changes() -> [NodeChange] {
        var changes: [NodeChange] = []
        func add(_ path: PackedPath, _ new: [UInt8]?, _ stored: inout [PackedPath: [UInt8]]?) {
            let old = if let new { stored?.updateValue(new, forKey: path) } else { stored?.removeValue(forKey: path) }
            guard old != new else { return }
            changes.append(NodeChange(path: path.nibbles, old: old, new: new))
        }
        let changed: ChangedNodes = changedNodes(withPaths: true) { !$0.isStored }
        for (position, encoding) in zip(changed.upwards, hash(changed, output: .exceptLeaves)) {
            let index: UInt32 = changed.order[position]
            arena[index].isStored = true
            add(changed.paths[position], isOnItsOwn(index) && !encoding.isEmpty ? encoding : nil, &stored)
        }
        if !vacated.isEmpty {
            let paths: [[UInt8]] = vacated.subtracting(changed.paths).map(\.nibbles)
            for path in paths.sorted(by: { $0.lexicographicallyPrecedes($1) }) { add(PackedPath(path), nil, &stored) }
            vacated = []
        }
        return changes
    }

    /// A proof of the value of `key`, or of its absence: the encoded nodes on its path, from the root down.
    ///
    /// An empty trie has an empty proof. Nodes embedded in their parents are not listed separately.
    ///
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed` for a node on the path.
    package mutating func proof(of key: [UInt8]) throws(TrieError) -> [[UInt8]] {
        _ = rootHash()
        var proof: [[UInt8]] = []
        var encoder = NodeEncoder()
        var at = 0
        var link = Link.root
        while case let index = self[link], index != 0 {
            try resolve(index, under: link, TriePath(key, count: at))
            let node = arena[index]
            if isOnItsOwn(index) {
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

    /// The changed nodes of a trie. All ancestors of a changed node are changed.
    private struct ChangedNodes {
        /// Their indices, level by level from the root down.
        let order: [UInt32]
        /// The range of each level in `order`.
        let levels: [Range<Int>]
        /// The path of each node in `order`, if requested.
        let paths: [PackedPath]

        /// The positions in `order`, level by level from the bottom up.
        var upwards: some Sequence<Int> { levels.reversed().joined() }
    }

    /// Whether a node is stored separately rather than embedded in its parent.
    private func isOnItsOwn(_ index: UInt32) -> Bool { index == root || arena.reference(to: index).isHash }

    /// Computes the missing references, and returns the requested encodings in the order of `ChangedNodes.upwards`.
    private mutating func hash(_ changed: ChangedNodes, output: LevelHasher.Output) -> [[UInt8]] {
        var encodings: [[UInt8]] = []
        guard !changed.order.isEmpty else { return [] }
        if output != .none { encodings.reserveCapacity(changed.order.count) }
        arena.withHasher(output: output) { hasher in
            for level in changed.levels.reversed() { hasher.hash(changed.order[level], encodings: &encodings) }
        }
        return encodings
    }

    private func changedNodes(withPaths: Bool, _ isChanged: (TrieNode) -> Bool) -> ChangedNodes {
        guard root != 0, isChanged(arena[root]) else { return ChangedNodes(order: [], levels: [], paths: []) }
        var order = [root]
        var paths: [PackedPath] = withPaths ? [PackedPath()] : []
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
                        if withPaths { paths.append(paths[next].appending(CollectionOfOne(UInt8(nibble)))) }
                    }
                case .extension where node.link != 0 && isChanged(arena[node.link]):
                    order.append(node.link)
                    if withPaths { paths.append(paths[next].appending(arena.nibbles(node.path))) }
                case .extension, .leaf, .unresolved:
                    break
                }
            }
        }
        return ChangedNodes(order: order, levels: levels, paths: paths)
    }
}
