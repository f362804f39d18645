import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTrie
import Testing

/// A chain of format 1 with random states, and what is in each of them.
private struct OldChain {
    struct State: Equatable {
        var accounts: [Hash32: Account] = [:]
        var slots: [Hash32: [Hash32: [UInt8]]] = [:]
    }

    let store = MemoryStore()
    var random: NodeRandom
    var states: [Hash32: State] = [:]
    var blocks: [[Block]] = []

    /// - Parameter branches: the number of blocks at each height. The first one is canonical.
    init(seed: UInt64, length: Int, branches: Int) throws {
        random = NodeRandom(seed: seed)
        var genesis = State()
        try change(&genesis, count: 20)
        try add(on: nil, genesis)
        for number in 1..<length {
            for branch in 0..<branches {
                // Side branches begin at the canonical chain and at each other.
                let parents = blocks[number - 1]
                let parent = branch == 0 ? parents[0] : try #require(parents.randomElement(using: &random))
                var state = try #require(states[parent.hash])
                try change(&state, count: Int.random(in: 0..<5, using: &random))
                try add(on: parent, state)
            }
        }
    }

    private mutating func change(_ state: inout State, count: Int) throws {
        for _ in 0..<count {
            let hash = Keccak256.hash([UInt8.random(in: 0..<60, using: &random)])
            guard Int.random(in: 0..<6, using: &random) > 0 else {
                (state.accounts[hash], state.slots[hash]) = (nil, nil)
                continue
            }
            for _ in 0..<Int.random(in: 0..<4, using: &random) {
                let slot = Keccak256.hash([1, UInt8.random(in: 0..<20, using: &random)])
                let value = UInt8.random(in: 0..<100, using: &random)
                state.slots[hash, default: [:]][slot] = value == 0 ? nil : [value]
            }
            if state.slots[hash]?.isEmpty == true { state.slots[hash] = nil }
            var account = Account(nonce: 1, balance: UInt256(UInt64.random(in: 0..<1 << 40, using: &random)))
            account.storageRoot = try commit((state.slots[hash] ?? [:]).map { ($0.key.bytes, $0.value) })
            state.accounts[hash] = account
        }
    }

    /// Adds the nodes of a trie, as format 1 has them.
    private func commit(_ entries: [(key: [UInt8], value: [UInt8])]) throws -> Hash32 {
        var trie = MerkleTrie()
        for (key, value) in entries { try trie.set(key, to: value) }
        let (root, nodes) = trie.commit()
        var batch = WriteBatch()
        for (hash, encoding) in nodes { batch.put(FirstFormat.column, hash.bytes, encoding) }
        store.write(batch, durable: false)
        return root
    }

    private mutating func add(on parent: Block?, _ state: State) throws {
        var header = Header()
        header.parentHash = parent?.hash ?? .zero
        header.number = (parent?.number).map { $0 + 1 } ?? 0
        header.stateRoot = try commit(state.accounts.map { ($0.key.bytes, $0.value.rlp) })
        header.extraData = random.bytes(8)
        let block = Block(header: header, body: BlockBody(transactions: []))
        let isCanonical = blocks.count == Int(header.number)
        var batch = WriteBatch()
        batch.put(block: block, receipts: [], totalDifficulty: UInt256(header.number))
        if isCanonical {
            batch.putCanonical(block)
            batch.putHead(block.hash)
            blocks.append([])
        }
        if parent == nil {
            var writer = RLPWriter()
            writer.list { list in
                list.write(1 as UInt64)
                list.write(block.hash)
                list.write(7 as UInt64)
            }
            batch.put(.metadata, Array("identity".utf8), writer.bytes)
        }
        store.write(batch, durable: false)
        blocks[Int(header.number)].append(block)
        states[block.hash] = state
    }
}

@Suite("A chain of format 1")
struct FirstFormatTests {
    @Test(
        "is taken over with the states of all branches",
        arguments: [(1, 1, 1), (2, 2, 1), (3, 70, 1), (4, 12, 3)] as [(UInt64, Int, Int)])
    func takeover(seed: UInt64, length: Int, branches: Int) throws {
        let old = try OldChain(seed: seed, length: length, branches: branches)
        let chain = ChainStore(old.store)
        #expect(try ChainFormat(of: old.store).number == 1)
        #expect(try FirstFormat(old.store).takeOver { _, _ in true })
        #expect(try ChainFormat(of: old.store) == .current)
        #expect(try chain.identity() == ChainIdentity(genesisHash: old.blocks[0][0].hash, networkID: 7))
        #expect(try chain.stateHead()?.block.hash == chain.head()?.hash)
        for block in old.blocks.joined() { try Self.check(block, in: chain, old) }
        _ = try #require(try chain.verifyState())
        // A side branch becomes the chain, and is left again.
        for block in [old.blocks[length - 1].last, old.blocks[length - 1].first] {
            let block = try #require(block)
            var batch = WriteBatch()
            try chain.moveState(to: BlockID(number: block.number, hash: block.hash), in: &batch)
            old.store.write(batch, durable: false)
            _ = try #require(try chain.verifyState())
        }
    }

    private static func check(_ block: Block, in chain: ChainStore, _ old: OldChain) throws {
        let expected = try #require(old.states[block.hash])
        let reader = try chain.state(after: block.hash)
        var found = OldChain.State()
        try reader.forEachAccount { hash, slim in
            found.accounts[hash] = try? Account(slim: slim)
            return true
        }
        for account in found.accounts.keys {
            try reader.forEachSlot(of: account) { slot, value in
                found.slots[account, default: [:]][slot] = value
                return true
            }
        }
        #expect(found == expected, "block \(block.number)")
        var tries = try StateTries(reader, rebuilding: true)
        #expect(tries.rootHash() == block.header.stateRoot)
    }

    /// Whatever was written until then does no harm.
    @Test("is as it was until the end, wherever the takeover stops") func interruption() throws {
        let old = try OldChain(seed: 6, length: 6, branches: 2)
        var calls = 0
        var isDone = false
        while !isDone {
            var left = calls
            calls += 2
            isDone = try FirstFormat(old.store).takeOver { _, _ in
                left -= 1
                return left >= 0
            }
            #expect(try ChainFormat(of: old.store).number == (isDone ? ChainFormat.current.number : 1))
        }
        #expect(calls > 6)
        for block in old.blocks.joined() { try Self.check(block, in: ChainStore(old.store), old) }
    }

    @Test("with a missing node is an error, and stays") func damage() throws {
        let old = try OldChain(seed: 7, length: 3, branches: 1)
        var batch = WriteBatch()
        batch.delete(FirstFormat.column, old.blocks[2][0].header.stateRoot.bytes)
        old.store.write(batch, durable: false)
        let missing = StateError.trie(.missingNode(old.blocks[2][0].header.stateRoot))
        #expect(throws: missing) { try FirstFormat(old.store).takeOver { _, _ in true } }
        #expect(try ChainFormat(of: old.store).number == 1)
    }
}
