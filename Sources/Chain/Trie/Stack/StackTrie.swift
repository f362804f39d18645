import StarlingBlocks
import StarlingEthCrypto
package import StarlingPrimitives
package import StarlingRLP

/// Computes the root of entries that are added in ascending order of their keys, with memory for a few thousand nodes,
/// however many entries there are.
///
/// All nodes before the newest key are final. They are buffered until there are enough to hash all nodes of a level at
/// once (`Keccak256.hashes`), from the leaves upwards; then only their hashes are kept. Keys ascend strictly and none
/// is a prefix of the next, as in the secure tries and the index tries.
package struct StackTrie: Sendable {
    /// A finished node that isn't embedded in its parent.
    package struct Node: Sendable {
        /// The nibbles above the node.
        package let path: [UInt8]
        /// The Keccak-256 hash of `encoding`.
        package let hash: Hash32
        /// The node's RLP.
        package let encoding: [UInt8]
        /// Whether the node holds an entry.
        package let isLeaf: Bool
    }

    /// Called with finished nodes: children before their parents, and from left to right.
    package typealias NodeReceiver = (Node) -> Void

    /// Whether receivers are called with leaves too.
    private let reportsLeaves: Bool

    /// A branch on the path of the newest key, `depth` nibbles below the root.
    private struct OpenBranch {
        var depth: Int
        /// Indices in `finished`.
        var children: SIMD16<Int> = .zero
    }

    /// A node whose content is final.
    private struct Finished {
        enum Kind { case none, hashed, leaf, `extension`, branch }

        var kind = Kind.none
        /// One more than the highest level of its children; -1 if the node is hashed.
        var level = -1
        /// The nibbles above the node, and its own path, as a range of `keys`.
        var above = 0..<0
        var path = 0..<0
        /// Leaf: its value in `values`. Extension: its child in `finished`. Branch: its 16 children in `children`.
        var content = 0..<0
        /// The encoding, in the buffer of `hashFinished`.
        var encoding = 0..<0
        var reference = NodeReference()
    }

    /// In ascending order of depth.
    private var open: [OpenBranch] = []
    /// The newest entry, which becomes a leaf once the next key determines the length of its path.
    private var key: [UInt8] = []
    private var value: [UInt8] = []

    /// Children before parents. The first stands for "no node".
    private var finished = [Finished()]
    /// The keys, values and children of `finished`.
    private var keys: [UInt8] = []
    private var values: [UInt8] = []
    private var children: [Int] = []

    /// The number of finished nodes that are hashed together.
    private static let maxFinished = 2048

    /// An empty trie.
    ///
    /// - Parameter reportsLeaves: whether receivers are called with leaves, which are three quarters of all nodes.
    package init(reportsLeaves: Bool = true) { self.reportsLeaves = reportsLeaves }

    /// Whether no entry was added since the start or the last `finish`.
    package var isEmpty: Bool { value.isEmpty }

    /// Adds an entry, whose key must be greater than all before.
    ///
    /// - Throws: `emptyValue`; `keysOutOfOrder` unless the key is greater than the previous key and doesn't begin with
    ///   it.
    package mutating func append(
        _ key: [UInt8], _ value: [UInt8], _ receive: NodeReceiver? = nil
    ) throws(TrieError) {
        guard !value.isEmpty else { throw .emptyValue }
        try finishNodes(before: key, receive)
        self.key = key
        self.value = value
    }

    /// Like the other `append`, but copies the entry into reused buffers, which saves two allocations.
    package mutating func append(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, _ receive: NodeReceiver? = nil
    ) throws(TrieError) {
        guard !value.isEmpty else { throw .emptyValue }
        try finishNodes(before: key, receive)
        self.key.replaceSubrange(self.key.indices, with: key.assumingMemoryBound(to: UInt8.self))
        self.value.replaceSubrange(self.value.indices, with: value.assumingMemoryBound(to: UInt8.self))
    }

    private mutating func finishNodes<Key: RandomAccessCollection<UInt8>>(before key: Key, _ receive: NodeReceiver?)
        throws(TrieError) where Key.Index == Int
    {
        guard !isEmpty else { return }
        let common = Self.commonNibbles(self.key, key)
        guard common < 2 * min(self.key.count, key.count), nibble(common) < Self.nibble(common, of: key) else {
            throw .keysOutOfOrder
        }
        close(to: common)
        if finished.count > Self.maxFinished { hashFinished(receive) }
    }

    /// Returns the root of the entries added, and empties the trie.
    package mutating func finish(_ receive: NodeReceiver? = nil) -> Hash32 {
        guard !isEmpty else { return .emptyTrieRoot }
        if open.isEmpty, receive == nil {
            // A single entry, as in most blocks with one transaction.
            defer { value = [] }
            return Keccak256.hash(MerkleTrie.leaf(key, value, depth: 0))
        }
        var node = finishLeaf(below: open.last.map { $0.depth + 1 } ?? 0)
        while let branch = open.popLast() {
            node = finish(branch, with: node, below: open.last.map { $0.depth + 1 } ?? 0)
        }
        hashFinished(receive, root: node)
        let root = finished[node].reference.hash
        // The buffers are kept, because one trie serves all contracts of a state.
        finished.removeLast(finished.count - 1)
        key.removeAll(keepingCapacity: true)
        value.removeAll(keepingCapacity: true)
        return root
    }

    /// Reports all finished nodes, and writes the path of the newest key, which is all that `init(checkpoint:)` needs.
    package mutating func writeCheckpoint(to writer: inout RLPWriter, _ receive: NodeReceiver? = nil) {
        hashFinished(receive)
        writer.list { list in
            list.write(key)
            list.write(value)
            for branch in open {
                list.write(UInt64(branch.depth))
                for nibble in 0..<16 {
                    let reference: NodeReference = finished[branch.children[nibble]].reference
                    list.write(Array(reference.bytes.bytes.prefix(Int(reference.count))))
                }
            }
        }
    }

    /// Restores a trie, to which greater keys can be appended.
    package init(checkpoint reader: inout RLPReader, reportsLeaves: Bool) throws(RLPError) {
        self.init(reportsLeaves: reportsLeaves)
        var list: RLPReader = try reader.readList()
        (key, value) = (Array(try list.readBytes()), Array(try list.readBytes()))
        while !list.isAtEnd {
            let depth: Int = Int(clamping: try list.read(UInt64.self))
            guard depth > open.last?.depth ?? -1, depth < 2 * key.count else { throw .invalidValue }
            var branch: OpenBranch = OpenBranch(depth: depth)
            for nibble in 0..<16 {
                let bytes: ArraySlice<UInt8> = try list.readBytes(limit: 32)
                guard !bytes.isEmpty else { continue }
                let reference: NodeReference =
                    Hash32(bytes).map(NodeReference.init(hash:)) ?? bytes.withUnsafeBytes(NodeReference.init(encoding:))
                branch.children[nibble] = add(Finished(kind: .hashed, reference: reference))
            }
            open.append(branch)
        }
    }

    // Finishes all nodes below nibble `common` of the newest key, and opens a branch there if there is none.
    private mutating func close(to common: Int) {
        var node = finishLeaf(below: max(common, open.last?.depth ?? -1) + 1)
        while let branch = open.last, branch.depth > common {
            open.removeLast()
            node = finish(branch, with: node, below: max(common, open.last?.depth ?? -1) + 1)
        }
        if open.last?.depth != common { open.append(OpenBranch(depth: common)) }
        open[open.count - 1].children[nibble(common)] = node
    }

    // The leaf of the newest entry. Nodes that are finished next lie above it, so they use its copy of the key.
    private mutating func finishLeaf(below depth: Int) -> Int {
        let start = 2 * keys.count
        keys += key
        var leaf = Finished(kind: .leaf, level: 0)
        leaf.above = start..<start + depth
        leaf.path = start + depth..<2 * keys.count
        leaf.content = values.count..<values.count + value.count
        values += value
        return add(leaf)
    }

    // A branch with its last child, below an extension if the branch is deeper than `depth`.
    private mutating func finish(_ open: OpenBranch, with last: Int, below depth: Int) -> Int {
        let start = 2 * (keys.count - key.count)
        var branch = Finished(kind: .branch)
        branch.above = start..<start + open.depth
        branch.content = children.count..<children.count + 16
        withUnsafeBytes(of: open.children) { children += $0.assumingMemoryBound(to: Int.self) }
        children[branch.content.lowerBound + nibble(open.depth)] = last
        for child in children[branch.content] { branch.level = max(branch.level, finished[child].level) }
        branch.level += 1
        let index = add(branch)
        guard open.depth > depth else { return index }
        var upper = Finished(kind: .extension, level: branch.level + 1)
        upper.above = start..<start + depth
        upper.path = start + depth..<start + open.depth
        upper.content = index..<index + 1
        return add(upper)
    }

    private mutating func add(_ node: Finished) -> Int {
        finished.append(node)
        return finished.count - 1
    }

    // Encodes and hashes the finished nodes, level by level, and keeps only those that an open branch refers to.
    private mutating func hashFinished(_ receive: NodeReceiver?, root: Int? = nil) {
        var levels: [[Int]] = []
        for (index, node) in finished.enumerated() where node.level >= 0 {
            while levels.count <= node.level { levels.append([]) }
            levels[node.level].append(index)
        }
        var encoder = NodeEncoder()
        for level in levels {
            for index in level { encode(index, with: &encoder) }
            encoder.withBytes { bytes in
                let hashes = Keccak256.hashes(of: level.map { finished[$0].encoding }, in: bytes)
                for (index, hash) in zip(level, hashes) {
                    let encoding = finished[index].encoding
                    finished[index].reference =
                        encoding.count < 32
                        ? NodeReference(encoding: UnsafeRawBufferPointer(rebasing: bytes[encoding]))
                        : NodeReference(hash: hash)
                }
            }
        }
        if let receive { report(encoder, root, receive) }
        keys.removeAll(keepingCapacity: true)
        values.removeAll(keepingCapacity: true)
        children.removeAll(keepingCapacity: true)
        guard root == nil else { return }
        var kept = [Finished()]
        for index in open.indices {
            for nibble in 0..<16 where open[index].children[nibble] != 0 {
                kept.append(Finished(kind: .hashed, reference: finished[open[index].children[nibble]].reference))
                open[index].children[nibble] = kept.count - 1
            }
        }
        finished.replaceSubrange(finished.indices, with: kept)
    }

    private mutating func encode(_ index: Int, with encoder: inout NodeEncoder) {
        let node = finished[index]
        let start = encoder.count
        switch node.kind {
        case .leaf:
            keys.withUnsafeBytes { keys in
                values.withUnsafeBytes { values in
                    encoder.leaf(
                        path: node.path, in: keys, value: UnsafeRawBufferPointer(rebasing: values[node.content]))
                }
            }
        case .extension:
            let child = finished[node.content.lowerBound].reference
            keys.withUnsafeBytes { encoder.extension(path: node.path, in: $0, child: child) }
        case .branch:
            encoder.branch(value: UnsafeRawBufferPointer(start: nil, count: 0)) {
                finished[children[node.content.lowerBound + $0]].reference
            }
        case .none, .hashed: break
        }
        finished[index].encoding = start..<encoder.count
    }

    private func report(_ encoder: NodeEncoder, _ root: Int?, _ receive: NodeReceiver) {
        encoder.withBytes { bytes in
            for (index, node) in finished.enumerated() where node.level >= 0 {
                // A root of less than 32 bytes has no parent to be embedded in.
                guard node.reference.isHash || index == root, reportsLeaves || node.kind != .leaf else { continue }
                receive(
                    Node(
                        path: node.above.map { UInt8(truncatingIfNeeded: Self.nibble($0, of: keys)) },
                        hash: node.reference.hash, encoding: Array(bytes[node.encoding]), isLeaf: node.kind == .leaf))
            }
        }
    }

    private func nibble(_ index: Int) -> Int { Self.nibble(index, of: key) }

    @inline(__always)
    private static func nibble<Key: RandomAccessCollection<UInt8>>(_ index: Int, of key: Key) -> Int
    where Key.Index == Int {
        Int(index & 1 == 0 ? key[index / 2] >> 4 : key[index / 2] & 15)
    }

    private static func commonNibbles<Key: RandomAccessCollection<UInt8>>(_ left: [UInt8], _ right: Key) -> Int
    where Key.Index == Int {
        let limit = min(left.count, right.count)
        var count = 0
        while count < limit, left[count] == right[count] { count += 1 }
        return count < limit && left[count] >> 4 == right[count] >> 4 ? 2 * count + 1 : 2 * count
    }
}
