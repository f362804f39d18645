package import StarlingPrimitives
import StarlingRLP

/// The differences between a remote trie and the local one that a single remote node reveals.
package struct NodeDifference: Sendable {
    /// The node's children that the local trie doesn't have at their paths.
    package fileprivate(set) var nodes: [(path: [UInt8], hash: Hash32)] = []
    /// The entries that the node itself holds, whether or not the local trie has them.
    package fileprivate(set) var entries: [(key: [UInt8], value: [UInt8])] = []
    /// Paths below which the remote trie is empty, apart from the subtree at `except`, and the local trie may have
    /// entries.
    package fileprivate(set) var empty: [(path: [UInt8], except: [UInt8]?)] = []
}

extension MerkleTrie {
    /// Compares a node of a remote trie with this trie's subtree at the same path.
    ///
    /// Starting at the remote root and recursing into `NodeDifference.nodes` finds all differences, and skips equal
    /// subtrees.
    ///
    /// - Parameters:
    ///   - encoding: the node, whose hash the caller has checked.
    ///   - path: the nibbles above the node.
    /// - Throws: `malformedNode`; `missingNode` or `sourceFailed` for a node of this trie.
    package mutating func difference(to encoding: [UInt8], at path: [UInt8]) throws(TrieError) -> NodeDifference {
        var difference = NodeDifference()
        do throws(RLPError) { try compare(encoding[...], at: path, &difference) } catch { throw .malformedNode(error) }
        var missing: [(path: [UInt8], hash: Hash32)] = []
        for node in difference.nodes where try reference(at: node.path) != node.hash { missing.append(node) }
        difference.nodes = missing
        var removed: [(path: [UInt8], except: [UInt8]?)] = []
        for position in difference.empty where try hasEntries(below: position.path) { removed.append(position) }
        difference.empty = removed
        return difference
    }

    private func compare(
        _ encoding: ArraySlice<UInt8>, at path: [UInt8], _ difference: inout NodeDifference
    ) throws(RLPError) {
        switch try NodeView(encoding) {
        case .leaf(let compact, let value):
            let nibbles = path + (try HexPrefix.decode(compact).nibbles)
            guard nibbles.count & 1 == 0 else { throw .invalidValue }
            difference.entries.append((TriePath(nibbles: nibbles).key, Array(value)))
            difference.empty.append((path, except: nibbles))
        case .extension(let compact, let child):
            let below = path + (try HexPrefix.decode(compact).nibbles)
            difference.empty.append((path, except: below))
            try compare(child, at: below, &difference)
        case .plainBranch(let branch):
            for nibble in 0..<16 {
                try compare(branch.child(nibble).map { .hash($0) } ?? .none, at: path + [UInt8(nibble)], &difference)
            }
        case .branch(var items):
            for nibble in 0..<16 {
                try compare(try NodeView.Child(from: &items), at: path + [UInt8(nibble)], &difference)
            }
        }
    }

    private func compare(
        _ child: NodeView.Child, at path: [UInt8], _ difference: inout NodeDifference
    ) throws(RLPError) {
        // A state key has 64 nibbles. This bounds the recursion through embedded nodes.
        guard path.count <= 64 else { throw .invalidValue }
        switch child {
        case .none: difference.empty.append((path, except: nil))
        case .hash(let hash): difference.nodes.append((path, hash))
        case .embedded(let encoding): try compare(encoding, at: path, &difference)
        }
    }
}
