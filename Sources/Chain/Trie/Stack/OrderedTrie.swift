package import StarlingPrimitives
import StarlingRLP

/// Computes the root of a list's trie, whose keys are the RLP-encoded indices. Headers commit to their transactions,
/// receipts and withdrawals with such roots.
package enum OrderedTrie {
    /// The root of the trie of `elements`.
    ///
    /// - Parameter elements: the consensus encodings, typed ones with their type byte. Empty elements, which are no
    ///   valid encoding, count as absent.
    /// - Complexity: O(bytes), with the bounded memory of a `StackTrie`.
    package static func root(of elements: [[UInt8]]) -> Hash32 {
        var trie = StackTrie()
        func append(_ indices: Range<Int>) {
            for index in indices where !elements[index].isEmpty {
                do throws(TrieError) {
                    try trie.append(key(of: index), elements[index])
                } catch {
                    preconditionFailure("the keys ascend")
                }
            }
        }
        // Append in key order: the indices 1...127 encode as themselves, and so sort before index 0, which encodes as
        // 0x80.
        append(1..<max(1, min(elements.count, 128)))
        append(0..<min(elements.count, 1))
        append(128..<max(128, elements.count))
        return trie.finish()
    }

    /// The key of the element at `index`.
    package static func key(of index: Int) -> [UInt8] {
        var writer = RLPWriter()
        writer.write(UInt64(index))
        return writer.bytes
    }
}
