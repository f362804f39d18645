import Primitives

extension MerkleTrie {
    /// Replaces the deepest nodes by their hashes, until about `limit` nodes are in memory. The root node always stays.
    ///
    /// The source must hold all changes, because evicted nodes are read from it again.
    ///
    /// - Complexity: O(`limit`).
    package mutating func evict(to limit: Int) {
        guard nodeCount > limit else { return }
        let (old, encodings) = (arena, stored)
        arena = NodeArena()
        stored = encodings == nil ? nil : [:]
        guard root != 0 else { return }
        // Breadth first. A node's new index is its position in the queue plus one.
        var queue = [(index: root, path: PackedPath())]
        root = 1
        while nodeCount < queue.count {
            let (index, path) = queue[nodeCount]
            var node = old[index]
            let reference = old.reference(to: index)
            let hasChildren = node.kind == .branch || node.kind == .extension
            if hasChildren, nodeCount > 0, queue.count + 16 > limit, node.isStored, reference.isHash {
                _ = arena.addUnresolved(reference.bytes)
                continue
            }
            switch node.kind {
            case .unresolved: break
            case .leaf:
                node.link = UInt32(arena.values.count)
                arena.values += old.values[old[index].value]
                node.pathStart = arena.copy(path: node.path, from: old)
            case .extension:
                queue.append((node.link, path.appending(old.nibbles(node.path))))
                node.link = UInt32(queue.count)
                node.pathStart = arena.copy(path: node.path, from: old)
            case .branch:
                node.link = arena.addChildren()
                for nibble in 0...16 {
                    let child = old.children[old.slot(index, nibble)]
                    guard child != 0 else { continue }
                    queue.append((child, nibble < 16 ? path.appending(CollectionOfOne(UInt8(nibble))) : path))
                    arena.children[Int(node.link) + nibble] = UInt32(queue.count)
                }
            }
            if hasChildren { stored?[path] = encodings?[path] }
            let copy = arena.add(node)
            arena.setReference(to: copy, reference)
        }
    }
}

extension NodeArena {
    /// Copies the bytes that contain a path, and returns the path's new start.
    fileprivate mutating func copy(path: Range<Int>, from other: NodeArena) -> UInt32 {
        let start = 2 * keys.count + path.lowerBound % 2
        keys += other.keys[(path.lowerBound / 2)..<((path.upperBound + 1) / 2)]
        return UInt32(start)
    }
}
