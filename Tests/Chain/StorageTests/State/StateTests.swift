import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestTries
import StarlingTrie
import Testing

@Suite("The states of the last blocks")
struct StateTests {
    @Test("every block of a tree has its state, wherever the head is", arguments: 1...4 as ClosedRange<UInt64>)
    func tree(seed: UInt64) throws {
        var model = try StateModel(seed: seed)
        var known = [model.head]
        for step in 0..<32 {
            let parent = known[max(0, known.count - 1 - Int.random(in: 0..<6, using: &model.random))]
            let isHead = Int.random(in: 0..<3, using: &model.random) > 0
            known.append(try model.grow(on: isHead && step % 4 > 0 ? model.head : parent, isHead: isHead))
            if step % 7 == 0 {
                let target = try #require(known.randomElement(using: &model.random))
                try model.setHead(target)
            }
            if step % 5 == 0 { try model.check(try #require(known.randomElement(using: &model.random))) }
        }
        for hash in known.suffix(8) { try model.check(hash) }
        #expect(try model.chain.verifyState() != nil)
        // By their roots.
        for hash in known.suffix(8) {
            let root = try #require(model.blocks[hash]?.root)
            let found = try #require(try model.chain.state(root: root)).block.hash
            #expect(model.blocks[found]?.state == model.blocks[hash]?.state)
        }
        #expect(try model.chain.state(root: .zero) == nil)
    }

    @Test("the same state has the same tables, however the head has come there")
    func tables() throws {
        var model = try StateModel(seed: 5)
        for _ in 0..<10 { try model.grow(on: model.head, isHead: true) }
        let base = model.head
        func tables() -> [[[UInt8]]] {
            [Column.accounts, .slots, .trieNodes, .stateHistory].map { column in
                var rows: [[UInt8]] = []
                try? model.store.scan(column) { key, value in
                    rows.append(key + [0xff] + value)
                    return true
                }
                return rows
            }
        }
        let before = tables()
        for _ in 0..<5 { try model.grow(on: model.head, isHead: true) }
        let other = model.head
        var side = base
        for _ in 0..<7 { side = try model.grow(on: side, isHead: false) }
        let rows = tables()
        try model.setHead(side)
        try model.setHead(other)
        #expect(tables() == rows)
        try model.setHead(base)
        #expect(tables().prefix(3) == before.prefix(3))
    }

    @Test("old states are removed; accounts and slots are kept longer than tries")
    func pruning() throws {
        let store = MemoryStore()
        var model = try StateModel(seed: 2, accounts: 10, store: store)
        var hashes = [model.head]
        for _ in 0..<340 { hashes.append(try model.grow(on: model.head, isHead: true, changes: 2)) }
        let head = try #require(try model.chain.stateHead())
        #expect(head.block.number == 340 && (340 - 128 - 63...340 - 128).contains(head.triesFrom))
        #expect(head.rowsFrom == 0)
        for number in [340, 300, Int(head.triesFrom)] { try model.check(hashes[number]) }
        for number in [Int(head.triesFrom) - 1, 100, 1] {
            try model.check(hashes[number], hasTries: false)
            let reader = try model.chain.state(after: hashes[number])
            #expect(throws: StateError.notKept(hashes[number])) { try StateTries(reader) }
            // An import may rebuild them.
            var tries = try StateTries(reader, rebuilding: true)
            #expect(tries.rootHash() == model.blocks[hashes[number]]?.root)
        }
        // A branch that begins long ago, in one step after the other, replaces the chain, and is replaced again.
        var side = hashes[150]
        for _ in 0..<3 { side = try model.grow(on: side, isHead: false) }
        try model.setHead(side)
        for hash in [side, hashes[150], hashes[151], hashes[340]] { try model.check(hash, hasTries: hash == side) }
        #expect(try model.chain.verifyState() != nil)
        try model.setHead(hashes[340])
        try model.check(hashes[340])
        try model.check(side, hasTries: false)
        #expect(try model.chain.verifyState() != nil)
        // Pruned by hand.
        let before = store.count(.stateHistory)
        try model.chain.pruneStates(keeping: 10)
        #expect(store.count(.stateHistory) < before / 3 && store.count(.states) < 80)
        try model.check(hashes[330])
        #expect(throws: StateError.notKept(hashes[240])) { try model.chain.state(after: hashes[240]) }
        #expect(throws: StateError.notKept(.zero)) { try model.chain.state(after: .zero) }
    }

    @Test("an archive has states far below the head, on the canonical chain")
    func archive() throws {
        var model = try StateModel(seed: 6)
        var (hashes, sides) = ([model.head], [Hash32]())
        for step in 1...150 {
            hashes.append(try model.grow(on: model.head, isHead: true, changes: 2))
            if step % 10 == 9 { sides.append(try model.grow(on: hashes[step - 3], isHead: false)) }
        }
        var batch = WriteBatch()
        for (number, hash) in hashes.enumerated() {
            batch.put(.canonical, (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * $0)) }, hash.bytes)
        }
        try model.store.write(batch, durable: false)
        for number in [0, 1, 6, 63, 64, 100, 139] { try model.check(hashes[number], hasTries: false, naming: 10) }
        #expect(try StateReader(after: sides[3], in: model.store, naming: 10) == nil)
        let far = try #require(try StateReader(after: hashes[7], in: model.store, naming: 10))
        #expect(throws: StateError.notKept(hashes[7])) { try StateTries(far, rebuilding: true) }
    }

    @Test("archived states stay readable while the tables are ahead of the chain", arguments: [0, 2])
    func archiveBelowLead(forkDepth: Int) throws {
        var model = try StateModel(seed: 7)
        var hashes = [model.head]
        for _ in 1...60 { hashes.append(try model.grow(on: model.head, isHead: true, changes: 2)) }
        var batch = WriteBatch()
        for (number, hash) in hashes.enumerated() {
            batch.put(.canonical, [0, 0, 0, 0, 0, 0, 0, UInt8(number)], hash.bytes)
        }
        try model.store.write(batch, durable: false)
        #expect(try StateLead(model.chain) == nil)
        try model.setHead(hashes[60 - forkDepth])
        for _ in 0..<8 { try model.grow(on: model.head, isHead: true) }
        #expect(try StateLead(model.chain)?.blocks.count == 8)
        for number in [1, 40, 55] { try model.check(hashes[number], hasTries: false, naming: 10) }
        try model.check(hashes[60])
    }

    @Test("a snapshot stays as it is while blocks are imported")
    func snapshots() throws {
        var model = try StateModel(seed: 3)
        for _ in 0..<5 { try model.grow(on: model.head, isHead: true) }
        let reader = try model.chain.state(after: model.head)
        let state = try #require(model.blocks[model.head]?.state)
        var tries = try StateTries(reader)
        let root = tries.rootHash()
        for _ in 0..<30 { try model.grow(on: model.head, isHead: true) }
        var accounts: [Hash32: Account] = [:]
        try reader.forEachAccount { hash, slim in
            accounts[hash] = try? Account(slim: slim)
            return true
        }
        #expect(accounts == state.accounts)
        for (hash, account) in accounts {
            let proof = try tries.withTrie(of: nil) { (trie) throws(TrieError) in try trie.proof(of: hash.bytes) }
            #expect(try Proof.verify(hash.bytes, root: root, nodes: proof) == account.rlp)
        }
    }

    /// What a peer that syncs asks for.
    @Test("ranges of accounts and slots are proved at an old root and on a side branch")
    func ranges() throws {
        var model = try StateModel(seed: 8)
        for _ in 0..<20 { try model.grow(on: model.head, isHead: true, changes: 20) }
        let old = model.head
        let side = try model.grow(on: old, isHead: false, changes: 20)
        for _ in 0..<20 { try model.grow(on: model.head, isHead: true, changes: 20) }
        for hash in [old, side, model.head] {
            let root = try #require(model.blocks[hash]?.root)
            let reader = try #require(try model.chain.state(root: root))
            var tries = try StateTries(reader)
            for start in [Hash32.zero, model.accounts[3], Keccak256.hash([9])] {
                var keys: [Hash32] = []
                var values: [[UInt8]] = []
                try reader.forEachAccount(from: start) { hash, slim in
                    keys.append(hash)
                    values.append((try? Account(slim: slim))?.rlp ?? [])
                    return keys.count < 7
                }
                let nodes = try tries.withTrie(of: nil) { (trie) throws(TrieError) in
                    try RangeProof.nodes(from: start.bytes, through: (keys.last ?? start).bytes, in: &trie)
                }
                let hasMore = try RangeProof.verify(
                    root: root, first: start.bytes, keys: keys.map(\.bytes), values: values, nodes: nodes)
                #expect(hasMore == (model.blocks[hash]?.state.accounts.keys.max() ?? start > keys.last ?? start))
            }
            // Nodes by their paths: the root, and a child of it.
            let node = try tries.withTrie(of: nil) { (trie) throws(TrieError) in try trie.node(at: []) }
            #expect(Keccak256.hash(try #require(node)) == root)
            let missing = try tries.withTrie(of: nil) { (trie) throws(TrieError) in
                try trie.node(at: [UInt8](repeating: 7, count: 40))
            }
            #expect(missing == nil)
        }
    }

    @Test("damage is noticed: by a check of the whole state, and when a root is computed")
    func damage() throws {
        func damaged(_ change: (inout WriteBatch, StateModel) throws -> Void) throws -> StateError? {
            var model = try StateModel(seed: 4)
            for _ in 0..<20 { try model.grow(on: model.head, isHead: true) }
            var batch = WriteBatch()
            try change(&batch, model)
            try model.store.write(batch, durable: false)
            do throws(StateError) {
                #expect(try model.chain.verifyState() != nil)
                return nil
            } catch {
                return error
            }
        }
        func first(_ column: Column, _ model: StateModel) throws -> (key: [UInt8], value: [UInt8]) {
            var found: (key: [UInt8], value: [UInt8])?
            try model.store.scan(column) { key, value in
                found = (key, value)
                return false
            }
            return try #require(found)
        }
        #expect(try damaged { _, _ in } == nil)
        for column in [Column.accounts, .slots, .trieNodes] {
            let error = try damaged { batch, model in batch.delete(column, try first(column, model).key) }
            #expect(error != nil, "\(column.name)")
        }
        let stray = try damaged { batch, _ in batch.put(.slots, [UInt8](repeating: 0, count: 64), [1]) }
        #expect(stray?.description.contains("slots has") == true)
        let changed = try damaged { batch, model in
            let (key, value) = try first(.trieNodes, model)
            batch.put(.trieNodes, key, value.reversed())
        }
        #expect(changed?.description.contains("a node of the account trie") == true)
    }
}
