package import StarlingPrimitives
package import StarlingTrie

extension RangeProof {
    /// Like `verify(root:first:entries:nodes:keepsNodes:)`, with an array for each key, value and node.
    ///
    /// - Parameter receive: called with the path and encoding of each node above the entries, if the proof is valid.
    /// - Returns: whether the trie has more entries after the last key.
    package static func verify(
        root: Hash32, first: [UInt8], keys: [[UInt8]], values: [[UInt8]], nodes: [[UInt8]]?,
        _ receive: ((_ path: [UInt8], _ encoding: [UInt8]) -> Void)? = nil
    ) throws(TrieError) -> Bool {
        guard keys.count == values.count else { throw .countMismatch(keys: keys.count, values: values.count) }
        let (hasMore, found) = try verify(
            root: root, first: first, entries: PackedEntries(zip(keys, values)), nodes: nodes,
            keepsNodes: receive != nil)
        for index in 0..<found.count { receive?(Array(found.key(at: index)), Array(found.value(at: index))) }
        return hasMore
    }
}
