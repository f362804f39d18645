import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTrie
import Testing

@Suite("States from outside")
struct StateLoadingTests {
    /// As a sync from peers does it: accounts and slots in any order, the tries at the end.
    @Test("accounts and slots are loaded in pieces, then the tries are built")
    func pieces() throws {
        var model = try StateModel(seed: 6)
        for _ in 0..<30 { try model.grow(on: model.head, isHead: true) }
        let node = try #require(model.blocks[model.head])
        let store = MemoryStore()
        let chain = ChainStore(store)
        var batch = WriteBatch()
        batch.put(.accounts, [1], [2])
        batch.deleteState()
        store.write(batch, durable: false)
        #expect(try chain.stateHead() == nil && chain.stateProgress() == nil && store.count(.accounts) == 0)
        for (hash, var account) in node.state.accounts {
            batch = WriteBatch()
            // The root that a peer has said may be old by now.
            if hash[0] & 1 == 0 { account.storageRoot = .emptyTrieRoot }
            batch.put(account: account, at: hash)
            for (slot, value) in node.state.slots[hash] ?? [:] { batch.put(slot: value, at: slot, of: hash) }
            batch.put(stateProgress: hash.bytes)
            store.write(batch, durable: false)
            #expect(try chain.stateProgress() == hash.bytes && chain.stateHead() == nil)
        }
        // Slots of accounts that have vanished meanwhile: before all others, in between, and after them.
        batch = WriteBatch()
        for first in [0, 128, 255] as [UInt8] {
            let account = try #require(Hash32([first] + [UInt8](repeating: 255, count: 31)))
            batch.put(slot: [1], at: .emptyTrieRoot, of: account)
        }
        store.write(batch, durable: false)
        var calls = 0
        #expect(
            try chain.buildTries { _, _ in
                calls += 1
                return calls < 3
            } == nil, "stopped")
        #expect(try chain.buildTries() == node.root)
        batch = WriteBatch()
        batch.finishState(after: node.id, root: node.root)
        batch.put(.numbers, node.id.hash.bytes, [0, 0, 0, 0, 0, 0, 0, 30])
        store.write(batch, durable: true)
        #expect(try chain.stateProgress() == nil)
        let counts = try #require(try chain.verifyState())
        #expect(counts.accounts == node.state.accounts.count)
        #expect(counts.slots == node.state.slots.values.reduce(0) { $0 + $1.count })
        // The tables are those of the chain that made the state.
        for column in [Column.accounts, .slots, .trieNodes] {
            var tables: [[[UInt8]]] = [[], []]
            for (index, store) in [store as any KeyValueStore, model.store].enumerated() {
                try store.scan(column) { key, value in
                    tables[index].append(key + value)
                    return true
                }
            }
            #expect(tables[0] == tables[1])
        }
        // Blocks follow, and nothing before it is there.
        let head = try #require(try chain.stateHead())
        #expect(head.block == node.id && head.rowsFrom == 30)
        #expect(try StateReader(after: node.parent, in: store) == nil)
    }

    @Test(
        "an incoming state replaces the stored one only when it is complete, in steps that need nothing but the store")
    func incomingState() throws {
        var model = try StateModel(seed: 6)
        for _ in 0..<10 { try model.grow(on: model.head, isHead: true) }
        let chain = ChainStore(model.store)
        let old = try #require(try chain.verifyState())
        var batch = WriteBatch()
        IncomingState.begin(in: &batch)
        try chain.store.write(batch, durable: false)
        let state = try #require(try IncomingState(of: chain))
        let incoming = state.chain
        batch = WriteBatch()
        for index in 0..<50 as Range<UInt8> {
            batch.put(account: Account(), at: Keccak256.hash([index]))
            batch.put(slot: [1], at: Keccak256.hash([index, 1]), of: Keccak256.hash([index / 10]))
        }
        try incoming.store.write(batch, durable: false)
        let root = try #require(try incoming.buildTries())
        #expect(throws: StorageError.self) { try state.adopt(maxBytes: 500) }
        let block = BlockID(number: 99, hash: root)
        batch = WriteBatch()
        batch.finishState(after: block, root: root)
        try incoming.store.write(batch, durable: false)
        let new = try #require(try incoming.verifyState())
        #expect(try chain.verifyState() == old && new.accounts == 50 && new.slots == 50)
        var steps = 0
        while steps < 100, try state.adopt(maxBytes: 500) == nil {
            #expect(try chain.stateHead() == nil)
            steps += 1
        }
        #expect(try steps > 10 && chain.stateHead()?.block == block && chain.verifyState() == new)
        #expect(try IncomingState(of: chain) == nil && (model.store as? MemoryStore)?.count(.incomingState) == 0)
    }

    @Test("a scan resumes from its stored checkpoint, also inside a large contract")
    func resumedScan() throws {
        let chains = [ChainStore(MemoryStore()), ChainStore(MemoryStore())]
        var batch = WriteBatch()
        for index in 0..<20 as Range<UInt8> {
            let account = Keccak256.hash([index])
            // The slots of account 3 have no account.
            if index != 3 { batch.put(account: Account(), at: account) }
            for slot in 0..<(index == 7 ? 5_000 : UInt16(index % 4)) {
                batch.put(slot: [1], at: Keccak256.hash([UInt8(slot >> 8), UInt8(slot & 255)]), of: account)
            }
        }
        for chain in chains { try chain.store.write(batch, durable: false) }
        let expected = try #require(try chains[0].buildTries())
        var (root, steps) = (Hash32?.none, 0)
        while root == nil, steps < 100 {
            // Nothing but the store survives a step.
            var scan = try chains[1].stoppedScan() ?? StateScan()
            let before = scan.counts.slots
            root = try chains[1].buildTries(&scan) { _, _ in false }
            #expect(scan.counts.slots - before <= 1_024)
            steps += 1
        }
        #expect(root == expected && steps == 19 + 4 + 1)
        var counts: [StateCounts?] = []
        for chain in chains {
            var batch = WriteBatch()
            batch.finishState(after: BlockID(number: 1, hash: expected), root: expected)
            try chain.store.write(batch, durable: false)
            counts.append(try chain.verifyState())
            #expect(try chain.stoppedScan() == nil)
        }
        #expect(counts[0] == counts[1])
    }

    /// A root or a hash may end like two empty strings.
    @Test("an account with storage or code isn't taken for one without, whatever its last bytes are")
    func plainAccounts() throws {
        let ending = try #require(Hash32([UInt8](repeating: 0x80, count: 32)))
        for balance in [0, 1, 0x80, 0x8080, 1 << 62] as [UInt64] {
            for nonce in [0, 5, 0x80, 1 << 40] as [UInt64] {
                var account = Account()
                (account.balance, account.nonce) = (UInt256(balance), nonce)
                #expect(PlainAccount.rlp(slim: account.slim[...]) == account.rlp)
                account.storageRoot = ending
                #expect(PlainAccount.rlp(slim: account.slim[...]) == nil)
                (account.storageRoot, account.codeHash) = (.emptyTrieRoot, ending)
                #expect(PlainAccount.rlp(slim: account.slim[...]) == nil)
            }
        }
        #expect(![[], [0xc4], [0xc4, 0x80], [0xc1, 0xff, 0x80, 0x80]].contains { PlainAccount.rlp(slim: $0) != nil })
    }

    @Test("the nodes of a trie from sorted entries come in the order of their table")
    func order() throws {
        var trie = StackTrie()
        var keys: [[UInt8]] = []
        let hashes = (0..<5000 as Range<UInt16>).map { Keccak256.hash([UInt8($0 >> 8), UInt8($0 & 255)]) }.sorted()
        for hash in hashes { try trie.append(hash.bytes, [1]) { keys.append($0.path + [16]) } }
        _ = trie.finish { keys.append($0.path + [16]) }
        #expect(keys.count > 6000)
        #expect(zip(keys, keys.dropFirst()).allSatisfy { $0.lexicographicallyPrecedes($1) })
    }
}
