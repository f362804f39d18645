extension MerkleTrie {
    /// Removes `key` and its value; does nothing if it has none.
    ///
    /// A branch with a single child left is replaced by that child, so that the same entries always make the same trie.
    ///
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed` for a node on the path, or for the remaining
    ///   sibling.
    /// - Complexity: O(length of the key).
    package mutating func remove(_ key: [UInt8]) throws(TrieError) { try remove(key, replacing: nil) }

    mutating func remove(_ key: [UInt8], replacing old: [UInt8]?) throws(TrieError) {
        var at = 0
        var link = Link.root
        var trail: [Step] = []
        while case let index = self[link], index != 0 {
            try resolve(index, under: link, TriePath(key, count: at), expecting: old)
            let node = arena[index]
            switch node.kind {
            case .leaf:
                guard key.count * 2 - at == node.path.count, matches(node.path, key, at: at) else { return }
                arena.free(index)
                self[link] = 0
                try collapse(trail, key)
                return
            case .extension:
                guard key.count * 2 - at >= node.path.count, matches(node.path, key, at: at) else { return }
                trail.append(Step(link: link, index: index, at: at))
                at += node.path.count
                link = .below(index)
            case .branch:
                trail.append(Step(link: link, index: index, at: at))
                link = .child(slot: arena.slot(index, at == key.count * 2 ? 16 : Self.nibble(at, of: key)))
                at = min(at + 1, key.count * 2)
            case .unresolved:
                return
            }
        }
    }

    /// A node above a removed leaf.
    private struct Step {
        let link: Link
        let index: UInt32
        /// The number of nibbles above it.
        let at: Int
    }

    // Restores the canonical shape of the ancestors of a removed leaf, from the lowest upwards.
    private mutating func collapse(_ trail: [Step], _ key: [UInt8]) throws(TrieError) {
        for step in trail.reversed() {
            arena.markChanged(step.index)
            switch arena[step.index].kind {
            case .branch: try collapseBranch(step.index, step.link, TriePath(key, count: step.at))
            case .extension: collapseExtension(step.index, step.link, TriePath(key, count: step.at))
            case .leaf, .unresolved: break
            }
        }
    }

    private mutating func collapseBranch(_ index: UInt32, _ link: Link, _ path: TriePath) throws(TrieError) {
        var only: Int?
        for nibble in 0..<17 where arena.children[arena.slot(index, nibble)] != 0 {
            guard only == nil else { return }
            only = nibble
        }
        vacate(path)
        guard let only else {
            // The removed leaf was the branch's only child, which only happens with a malformed source.
            arena.free(index)
            self[link] = 0
            return
        }
        let child = arena.children[arena.slot(index, only)]
        if only == 16 {
            arena.markChanged(child)
            arena.free(index)
            self[link] = child
            return
        }
        let childPath = path.child(UInt8(truncatingIfNeeded: only))
        try resolve(child, under: .child(slot: arena.slot(index, only)), childPath)
        arena.free(index)
        if arena[child].kind == .branch {
            let start = arena.keys.count * 2
            arena.keys.append(UInt8(truncatingIfNeeded: only))
            self[link] = arena.addExtension(path: start + 1..<start + 2, child: child)
        } else {
            vacate(childPath)
            arena.prepend(only, to: child)
            self[link] = child
        }
    }

    private mutating func collapseExtension(_ index: UInt32, _ link: Link, _ path: TriePath) {
        let child = arena[index].link
        guard child != 0 else {
            vacate(path)
            arena.free(index)
            self[link] = 0
            return
        }
        guard arena[child].kind != .branch else { return }
        vacate(path)
        vacate(TriePath(nibbles: path.nibbles + arena.nibbles(arena[index].path)))
        arena.prepend(pathOf: index, to: child)
        arena.free(index)
        self[link] = child
    }

    /// Records that a node has left this path, so that `changes()` deletes it from the source.
    private mutating func vacate(_ path: TriePath) {
        if stored != nil { vacated.insert(PackedPath(path.nibbles)) }
    }
}
