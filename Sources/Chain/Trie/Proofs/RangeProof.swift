package import StarlingPrimitives

/// Range proofs, which show that given entries are all that a trie has between two keys (devp2p's caps/snap.md).
package enum RangeProof {
    /// Checks that `entries` are all the entries from `first` to the last key.
    ///
    /// If `nodes` is nil, the entries must be the whole trie. Otherwise `nodes` has the paths to `first` and to the
    /// last key, whether or not those exist, and all keys must be as long as `first`. Empty `entries` claim that there is
    /// no entry from `first` on.
    ///
    /// - Parameter keepsNodes: whether to return the path and encoding of each branch and extension above the entries, except
    ///   embedded ones. Adjacent ranges together yield all such nodes of the trie, some of them twice.
    /// - Returns: whether the trie has more entries after the last key, and those nodes.
    /// - Throws: the reason why the proof is invalid. No entry is then proven.
    /// - Complexity: O(entries + bytes of the proof).
    package static func verify(
        root: Hash32, first: [UInt8], entries: PackedEntries, nodes: [[UInt8]]?, keepsNodes: Bool
    ) throws(TrieError) -> (hasMore: Bool, nodes: PackedEntries) {
        let indices = 0..<entries.count
        try checkOrder(entries)
        guard indices.allSatisfy({ entries.withEntry(at: $0) { !$1.isEmpty } }) else { throw .emptyValue }
        guard let nodes else { return (false, try verifyWhole(root, entries, keepsNodes: keepsNodes)) }
        var trie = MerkleTrie(proven: root, nodes: NodeSet(nodes))
        guard let last = indices.last.map({ Array(entries.key(at: $0)) }) else {
            guard try trie.get(first) == nil, !trie.hasEntries(after: first) else { throw .incompleteRange }
            return (false, PackedEntries())
        }
        guard !entries.key(at: 0).lexicographicallyPrecedes(first) else { throw .invalidBounds }
        if first == last {
            guard try trie.get(first) == Array(entries.value(at: 0)) else { throw .valueMismatch }
            return (trie.hasEntries(after: first), keepsNodes ? trie.nodesInMemory() : PackedEntries())
        }
        guard indices.allSatisfy({ entries.withEntry(at: $0) { key, _ in key.count == first.count } }) else {
            throw .invalidBounds
        }
        // Reads the nodes on the paths of both bounds, whether the bounds exist or not.
        _ = try trie.get(first)
        _ = try trie.get(last)
        try trie.removeAll(from: first, through: last)
        // If an entry within the range needs a node from outside of it, the range has a gap: `missingNode`.
        trie.source = NodeSet()
        let keyBytes = entries.count * first.count
        trie.arena.reserve(entries: entries.count, keyBytes: keyBytes, valueBytes: entries.byteCount - keyBytes)
        for index in indices { try trie.insert(entries.key(at: index), entries.value(at: index)) }
        let found = trie.rootHash()
        guard found == root else { throw .rootMismatch(expected: root, found: found) }
        return (trie.hasEntries(after: last), keepsNodes ? trie.nodesInMemory() : PackedEntries())
    }

    /// The nodes that prove the range from `first` to `last`, each once: those on the paths of both.
    ///
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed` for a node on either path.
    package static func nodes(
        from first: [UInt8], through last: [UInt8], in trie: inout MerkleTrie
    ) throws(TrieError) -> [[UInt8]] {
        let left = try trie.proof(of: first)
        let right = try trie.proof(of: last)
        let shared = zip(left, right).prefix { $0 == $1 }.count
        return left + right[shared...]
    }

    private static func checkOrder(_ entries: PackedEntries) throws(TrieError) {
        for index in (0..<entries.count).dropFirst() {
            let isAscending = entries.withEntry(at: index - 1) { key, _ in
                entries.withEntry(at: index) { next, _ in key.lexicographicallyPrecedes(next) && !next.starts(with: key)
                }
            }
            guard isAscending else { throw .keysOutOfOrder }
        }
    }

    private static func verifyWhole(
        _ root: Hash32, _ entries: PackedEntries, keepsNodes: Bool
    ) throws(TrieError) -> PackedEntries {
        var trie = StackTrie(reportsLeaves: false)
        var nodes: [StackTrie.Node] = []
        let collect: StackTrie.NodeReceiver? = keepsNodes ? { nodes.append($0) } : nil
        for index in 0..<entries.count {
            try entries.withEntry(at: index) { (key, value) throws(TrieError) in try trie.append(key, value, collect) }
        }
        let found = trie.finish(collect)
        guard found == root else { throw .rootMismatch(expected: root, found: found) }
        return PackedEntries(nodes.lazy.map { ($0.path, $0.encoding) })
    }
}
