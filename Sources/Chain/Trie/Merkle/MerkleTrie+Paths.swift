import StarlingEthCrypto
import StarlingPrimitives

// Access to nodes by path, for path-based storage and for peers' trie node requests.
extension MerkleTrie {
    /// The encoding of the node at a position; nil if there is none, or if it is embedded in its parent.
    ///
    /// - Parameter path: nibbles, each below 16.
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed` for a node on the path.
    package mutating func node(at path: [UInt8]) throws(TrieError) -> [UInt8]? {
        guard let (index, link) = try find(path), index == root || arena.reference(to: index).isHash else { return nil }
        try resolve(index, under: link, TriePath(nibbles: path))
        var encoder = NodeEncoder()
        arena.withView { $0.encode(index, with: &encoder) }
        return encoder.bytes
    }

    /// The hash of the node at a position, taken from its parent without reading the node. Nil if there is no node, or
    /// if it is embedded.
    mutating func reference(at path: [UInt8]) throws(TrieError) -> Hash32? {
        guard let (index, _) = try find(path) else { return nil }
        if index == root { return rootHash() }
        let reference = arena.reference(to: index)
        return reference.isHash ? reference.hash : nil
    }

    /// Whether the trie has an entry whose key begins with these nibbles.
    mutating func hasEntries(below path: [UInt8]) throws(TrieError) -> Bool {
        _ = rootHash()
        let key = TriePath(nibbles: path).key
        var at = 0
        var link = Link.root
        while case let index = self[link], index != 0 {
            guard at < path.count else { return true }
            try resolve(index, under: link, TriePath(key, count: at))
            let node = arena[index]
            switch node.kind {
            case .unresolved: return true
            case .leaf, .extension:
                let (own, rest) = (arena.nibbles(node.path), path[at...])
                guard node.kind == .extension, rest.count > own.count else { return own.starts(with: rest) }
                guard rest.starts(with: own) else { return false }
                at += own.count
                link = .below(index)
            case .branch:
                link = .child(slot: arena.slot(index, Int(path[at])))
                at += 1
            }
        }
        return false
    }

    private mutating func find(_ path: [UInt8]) throws(TrieError) -> (index: UInt32, link: Link)? {
        _ = rootHash()
        let key = TriePath(nibbles: path).key
        var at = 0
        var link = Link.root
        while case let index = self[link], index != 0 {
            if at == path.count { return (index, link) }
            try resolve(index, under: link, TriePath(key, count: at))
            let node = arena[index]
            switch node.kind {
            case .leaf, .unresolved: return nil
            case .extension:
                guard path.count - at >= node.path.count, matches(node.path, key, at: at) else { return nil }
                at += node.path.count
                link = .below(index)
            case .branch:
                link = .child(slot: arena.slot(index, Int(path[at])))
                at += 1
            }
        }
        return nil
    }

    /// Whether updating an entry may need to read the child of a node on its path. It doesn't if that child is absent,
    /// or is the entry's own leaf.
    ///
    /// - Parameters:
    ///   - node: the node's encoding.
    ///   - path: the nibbles from the root to the child.
    ///   - key: the entry's key.
    ///   - value: the entry's present value; nil if it is new.
    package static func mayReadChild(of node: [UInt8], at path: [UInt8], key: [UInt8], value: [UInt8]?) -> Bool {
        guard let branch = PlainBranch(node[...]), let nibble = path.last else { return true }
        guard let child = branch.child(Int(nibble)) else { return false }
        guard let value, branch.childCount <= maxChildrenAboveLeaves else { return true }
        return child != Keccak256.hash(leaf(key, value, depth: path.count))
    }

    /// Below a branch with more children, fewer than one in eight entries has its leaf. That is too rare to justify hashing
    /// the leaf in order to save a read.
    static let maxChildrenAboveLeaves: Int = 13

    /// The encoding of the leaf that holds an entry.
    ///
    /// - Parameter depth: the number of nibbles above the leaf.
    package static func leaf(_ key: [UInt8], _ value: [UInt8], depth: Int) -> [UInt8] {
        var encoder = NodeEncoder()
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { encoder.leaf(path: depth..<2 * key.count, in: key, value: $0) }
        }
        return encoder.bytes
    }
}
