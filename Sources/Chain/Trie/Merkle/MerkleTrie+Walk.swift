extension MerkleTrie {
    /// Returns the paths and encodings of the loaded branches and extensions, in post-order. Embedded nodes are
    /// omitted.
    mutating func nodesInMemory() -> PackedEntries {
        _ = rootHash()
        var nodes = PackedEntries()
        // The branches of random keys have four children on average.
        nodes.reserve(count: nodeCount / 3, bytes: 48 * nodeCount)
        var encoder = NodeEncoder()
        arena.withView { view in
            // The nodes from the root down to the present one, each with the length of the path above it, and its next child.
            var open: [(index: UInt32, depth: Int, next: Int)] = []
            var path: [UInt8] = []
            func isInner(_ index: UInt32) -> Bool {
                view.nodes[Int(index)].kind == .branch || view.nodes[Int(index)].kind == .extension
            }
            if isInner(root) { open.append((root, 0, 0)) }
            while let (index, depth, first) = open.popLast() {
                var next = first
                let node = view.nodes[Int(index)]
                path.removeLast(path.count - depth)
                if node.kind == .branch {
                    while next < 16, !isInner(view.children[Int(node.link) + next]) { next += 1 }
                }
                if node.kind == .branch ? next < 16 : next == 0 && isInner(node.link) {
                    open.append((index, depth, next + 1))
                    if node.kind == .branch { path.append(UInt8(next)) } else { path += arena.nibbles(node.path) }
                    open.append(
                        (node.kind == .branch ? view.children[Int(node.link) + next] : node.link, path.count, 0))
                } else if index == root || node.referenceCount == 32 {
                    encoder.clear()
                    view.encode(index, with: &encoder)
                    path.withUnsafeBytes { path in encoder.withBytes { nodes.append(path, $0) } }
                }
            }
        }
        return nodes
    }

    /// Calls `body` with each entry whose key is `start` or greater, in ascending order of the keys, until it returns
    /// false.
    ///
    /// Every node visited stays in memory.
    ///
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed` for a node that is visited.
    package mutating func forEach(
        from start: [UInt8] = [], _ body: (_ key: [UInt8], _ value: ArraySlice<UInt8>) -> Bool
    ) throws(TrieError) {
        let start = start.flatMap { [$0 >> 4, $0 & 15] }
        // A stack of nodes to visit, each with the path of its parent.
        var pending: [(index: UInt32, link: Link, path: [UInt8])] = [(root, .root, [])]
        while let (index, link, above) = pending.popLast() {
            guard index != 0 else { continue }
            try resolve(index, under: link, TriePath(nibbles: above))
            let node = arena[index]
            let path = node.kind == .branch ? above : above + arena.nibbles(node.path)
            // All keys below are less than `start`, unless the path is a prefix of it.
            guard !path.lexicographicallyPrecedes(start) || node.kind != .leaf && start.starts(with: path) else {
                continue
            }
            switch node.kind {
            case .leaf:
                let key = stride(from: 0, to: path.count - 1, by: 2).map { path[$0] << 4 | path[$0 + 1] }
                guard body(key, arena.values[node.value]) else { return }
            case .extension:
                pending.append((node.link, .below(index), path))
            case .branch:
                for nibble in (0..<UInt8(16)).reversed() {
                    let slot = arena.slot(index, Int(nibble))
                    pending.append((arena.children[slot], .child(slot: slot), path + [nibble]))
                }
                let slot = arena.slot(index, 16)
                pending.append((arena.children[slot], .child(slot: slot), path))
            case .unresolved:
                break
            }
        }
    }
}
