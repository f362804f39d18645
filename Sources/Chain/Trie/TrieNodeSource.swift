import StarlingEthCrypto
package import StarlingPrimitives

/// The source from which a trie reads nodes that it doesn't have in memory: a database, or the nodes of a proof.
package protocol TrieNodeSource: Sendable {
    /// The encoding of the node with this Keccak-256 hash; nil if the source doesn't have it.
    ///
    /// - Parameter path: the node's position in the trie, for a source that stores nodes by path.
    /// - Throws: `sourceFailed` if reading failed.
    func node(_ hash: Hash32, at path: TriePath) throws(TrieError) -> [UInt8]?
}

/// The position of a node in a trie: the nibbles on the way from the root to it.
package struct TriePath: Hashable, Sendable {
    /// A key that leads to the node, two nibbles per byte. Only its first `count` nibbles determine the position.
    package let key: [UInt8]
    /// The number of nibbles above the node.
    package let count: Int

    /// The position at `count` nibbles of a key.
    package init(_ key: [UInt8], count: Int) { (self.key, self.count) = (key, count) }

    /// The position at the end of these nibbles.
    package init(nibbles: some Collection<UInt8>) {
        var key: [UInt8] = []
        key.reserveCapacity(nibbles.count / 2 + 1)
        for (index, nibble) in nibbles.enumerated() {
            if index & 1 == 0 { key.append(nibble << 4) } else { key[index / 2] |= nibble }
        }
        self.init(key, count: nibbles.count)
    }

    /// The nibbles, one a byte.
    package var nibbles: [UInt8] {
        [UInt8](unsafeUninitializedCapacity: count) { nibbles, initialized in
            key.withUnsafeBufferPointer { key in
                for index in 0..<count {
                    nibbles[index] = index & 1 == 0 ? key[index / 2] >> 4 : key[index / 2] & 15
                }
            }
            initialized = count
        }
    }

    /// The position of a branch's child.
    func child(_ nibble: UInt8) -> TriePath {
        var key = Array(key.prefix(count / 2 + 1))
        if count & 1 == 0 {
            key = Array(key.prefix(count / 2)) + [nibble << 4]
        } else {
            key[count / 2] = key[count / 2] & 0xf0 | nibble
        }
        return TriePath(key, count: count + 1)
    }
}

/// Nodes in memory by their hashes: the source of a trie that begins empty, and of a proof.
package struct NodeSet: TrieNodeSource {
    private var nodes: [Hash32: [UInt8]] = [:]

    package init() {}

    /// The set of these encodings. Their hashes are computed here, so a peer can't substitute one node for another.
    ///
    /// - Complexity: O(bytes).
    package init(_ encodings: some Collection<[UInt8]>) {
        nodes.reserveCapacity(encodings.count)
        for (hash, encoding) in zip(Keccak256.hashes(of: encodings), encodings) { nodes[hash] = encoding }
    }

    /// Adds the nodes returned by `MerkleTrie.commit()`, whose hashes are not checked.
    package mutating func insert(_ added: some Sequence<(hash: Hash32, encoding: [UInt8])>) {
        for node in added { nodes[node.hash] = node.encoding }
    }

    package func node(_ hash: Hash32, at path: TriePath) -> [UInt8]? { nodes[hash] }
}
