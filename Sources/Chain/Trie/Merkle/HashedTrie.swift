import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP

/// A read-only trie over a source that stores nodes by hash, so that many tries share most nodes. It caches no nodes.
package struct HashedTrie: Sendable {
    /// An entry that differs between two tries.
    package struct Change: Hashable, Sendable {
        package let key: [UInt8]
        /// Nil if the first trie doesn't have it.
        package let old: [UInt8]?
        /// Nil if the second trie doesn't have it.
        package let new: [UInt8]?
    }

    private let root: NodeView.Child
    private let source: any TrieNodeSource

    /// The length of a state key. It bounds the recursion in a corrupt trie.
    private static let maxNibbles = 64

    package init(root: Hash32, source: any TrieNodeSource) {
        self.root = root == .emptyTrieRoot ? .none : .hash(root)
        self.source = source
    }

    /// Calls `body` with each entry in ascending order of the keys, until it returns false.
    ///
    /// - Throws: `missingNode`, `malformedNode` or `sourceFailed`.
    package func forEach(_ body: (_ key: [UInt8], _ value: ArraySlice<UInt8>) -> Bool) throws(TrieError) {
        _ = try forEach(below: root, [], body)
    }

    /// Returns the entries that differ in another trie with the same source, by ascending key.
    ///
    /// - Complexity: O(nodes that aren't in both).
    package func changes(to other: HashedTrie) throws(TrieError) -> [Change] {
        var changes: [Change] = []
        try compare(root, other.root, [], &changes)
        return changes
    }

    private func forEach(
        below node: NodeView.Child, _ path: [UInt8], _ body: ([UInt8], ArraySlice<UInt8>) -> Bool
    ) throws(TrieError) -> Bool {
        guard let view = try view(node, at: path) else { return true }
        switch view {
        case .leaf(let compact, let value):
            return body(TriePath(nibbles: try Self.extend(path, compact)).key, value)
        case .extension(let compact, let child): return try forEach(below: child, try Self.extend(path, compact), body)
        case .plainBranch, .branch:
            for (nibble, child) in try Self.children(view).enumerated() {
                guard try forEach(below: child, path + [UInt8(nibble)], body) else { return false }
            }
            return true
        }
    }

    private func compare(
        _ old: NodeView.Child, _ new: NodeView.Child, _ path: [UInt8], _ changes: inout [Change]
    ) throws(TrieError) {
        guard old != new else { return }
        if let before = try view(old, at: path), let after = try view(new, at: path), before.isBranch, after.isBranch {
            let (before, after) = (try Self.children(before), try Self.children(after))
            for nibble in 0..<16 { try compare(before[nibble], after[nibble], path + [UInt8(nibble)], &changes) }
            return
        }
        // Keys are uniformly distributed hashes, so few entries lie below a path where either node isn't a branch.
        let (before, after) = (try entries(below: old, path), try entries(below: new, path))
        for key in Set(before.keys).union(after.keys).sorted(by: { $0.lexicographicallyPrecedes($1) })
        where before[key] != after[key] {
            changes.append(Change(key: key, old: before[key], new: after[key]))
        }
    }

    private func entries(below node: NodeView.Child, _ path: [UInt8]) throws(TrieError) -> [[UInt8]: [UInt8]] {
        var entries: [[UInt8]: [UInt8]] = [:]
        _ = try forEach(below: node, path) { key, value in
            entries[key] = Array(value)
            return true
        }
        return entries
    }

    /// The node that a parent refers to; nil if there is none.
    private func view(_ node: NodeView.Child, at path: [UInt8]) throws(TrieError) -> NodeView? {
        guard path.count <= Self.maxNibbles else { throw .malformedNode(.invalidValue) }
        let encoding: ArraySlice<UInt8>
        switch node {
        case .none: return nil
        case .embedded(let bytes): encoding = bytes
        case .hash(let hash):
            guard let bytes = try source.node(hash, at: TriePath(nibbles: path)) else { throw .missingNode(hash) }
            encoding = bytes[...]
        }
        do throws(RLPError) { return try NodeView(encoding) } catch { throw .malformedNode(error) }
    }

    private static func extend(_ path: [UInt8], _ compact: ArraySlice<UInt8>) throws(TrieError) -> [UInt8] {
        do throws(RLPError) { return path + (try HexPrefix.decode(compact).nibbles) } catch {
            throw .malformedNode(error)
        }
    }

    private static func children(_ view: NodeView) throws(TrieError) -> [NodeView.Child] {
        switch view {
        case .plainBranch(let branch): return (0..<16).map { branch.child($0).map { .hash($0) } ?? .none }
        case .branch(var items):
            var children: [NodeView.Child] = []
            do throws(RLPError) {
                for _ in 0..<16 { children.append(try NodeView.Child(from: &items)) }
            } catch {
                throw .malformedNode(error)
            }
            return children
        case .leaf, .extension: return []
        }
    }
}

extension NodeView {
    fileprivate var isBranch: Bool {
        switch self {
        case .plainBranch, .branch: true
        case .leaf, .extension: false
        }
    }
}
