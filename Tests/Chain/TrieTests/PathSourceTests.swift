import Dispatch
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingTrie
import Synchronization
import Testing

/// Tries whose source keeps nodes by their paths, and finds leaves with the entries.
struct PathSourceTests {
    /// A store as a database has it.
    private struct Table: TrieNodeSource {
        var nodes: [[UInt8]: [UInt8]] = [:]
        var entries: [[UInt8]: [UInt8]] = [:]

        func node(_ hash: Hash32, at path: TriePath) -> [UInt8]? {
            if let node = nodes[path.nibbles] { return Keccak256.hash(node) == hash ? node : nil }
            let below = entries.filter { TriePath($0.key, count: path.count).nibbles == path.nibbles }
            guard below.count == 1, let entry = below.first else { return nil }
            return MerkleTrie.leaf(entry.key, entry.value, depth: path.count)
        }
    }

    @Test("changes keep the source as a new trie would make it", arguments: 1...20 as ClosedRange<UInt64>)
    func changes(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        // Few first bytes, so that extensions form and vanish.
        let keys = (0..<60).map { _ in
            [UInt8.random(in: 0..<3, using: &random), 5, UInt8.random(in: 0..<4, using: &random)] + random.bytes(29)
        }
        var table = Table()
        var root = MerkleTrie().rootHashOfCopy
        var trie = MerkleTrie(root: root, paths: table)
        for round in 0..<40 {
            // Now and then the trie is read anew.
            if round % 3 == 0 { trie = MerkleTrie(root: root, paths: table) }
            for _ in 0..<Int.random(in: 1..<8, using: &random) {
                let key = try #require(keys.randomElement(using: &random))
                let value = Int.random(in: 0..<5, using: &random) < 2 + round % 3 ? [] : random.bytes(40)
                try trie.set(key, to: value)
                table.entries[key] = value.isEmpty ? nil : value
                if Int.random(in: 0..<4, using: &random) == 0 { _ = trie.rootHash() }
            }
            root = trie.rootHash()
            for change in trie.changes() {
                #expect(table.nodes[change.path] == change.old && change.old != change.new)
                table.nodes[change.path] = change.new
            }
            #expect(trie.changes().isEmpty)
            var expected: [[UInt8]: [UInt8]] = [:]
            var stack = StackTrie()
            let receive: StackTrie.NodeReceiver = { if !$0.isLeaf { expected[$0.path] = $0.encoding } }
            for (key, value) in table.entries.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
                try stack.append(key, value, receive)
            }
            #expect(stack.finish(receive) == root)
            #expect(table.nodes == expected)
        }
    }

    @Test("large levels are hashed in parallel, at any depth", arguments: [0, 7, 8, 20])
    func parallelHashing(sharedBytes: Int) throws {
        var random = NodeRandom(seed: 1)
        let keys = (0..<2_000).map { _ in [UInt8](repeating: 0xa5, count: sharedBytes) + random.bytes(32 - sharedBytes)
        }
        var (trie, stack) = (MerkleTrie(root: MerkleTrie().rootHashOfCopy, paths: Table()), StackTrie())
        var expected: [[UInt8]: [UInt8]?] = [:]
        let receive: StackTrie.NodeReceiver = { if !$0.isLeaf { expected[$0.path] = $0.encoding } }
        for key in keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            try trie.set(key, to: key)
            try stack.append(key, key, receive)
        }
        let loops = Atomic(0)
        let threads = ParallelLoop { count, body in
            loops.add(1, ordering: .relaxed)
            DispatchQueue.concurrentPerform(iterations: count, execute: body)
        }
        let (root, changes) = ParallelLoop.current.withValue(threads) { (trie.rootHash(), trie.changes()) }
        #expect(root == stack.finish(receive))
        #expect(Dictionary(uniqueKeysWithValues: changes.map { ($0.path, $0.new) }) == expected)
        let count = loops.load(ordering: .relaxed)
        #expect(count > 0)
    }

    @Test func nodesAreFoundByTheirPaths() throws {
        let entries = Entry.hashed(300)
        var trie = try MerkleTrie(entries)
        var stack = StackTrie()
        var nodes: [StackTrie.Node] = []
        for entry in entries { try stack.append(entry.key, entry.value) { nodes.append($0) } }
        _ = stack.finish { nodes.append($0) }
        let paths = Set(nodes.map(\.path))
        for node in nodes {
            #expect(try trie.node(at: node.path) == node.encoding)
            if node.isLeaf { #expect(try trie.node(at: node.path + [0]) == nil) }
        }
        var random = NodeRandom(seed: 3)
        for _ in 0..<100 {
            let path = random.bytes(Int.random(in: 1..<6, using: &random)).map { $0 & 15 }
            if !paths.contains(path) { #expect(try trie.node(at: path) == nil) }
        }
        var empty = MerkleTrie()
        #expect(try empty.node(at: []) == nil)
    }
}

extension MerkleTrie {
    fileprivate var rootHashOfCopy: Hash32 {
        var copy = self
        return copy.rootHash()
    }
}
