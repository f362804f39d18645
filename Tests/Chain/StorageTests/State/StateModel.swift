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

/// States of a tree of blocks, once in a store and once as plain dictionaries.
struct StateModel {
    struct State: Equatable {
        var accounts: [Hash32: Account] = [:]
        var slots: [Hash32: [Hash32: [UInt8]]] = [:]
    }

    struct Node {
        let id: BlockID
        let parent: Hash32
        let state: State
        let root: Hash32
    }

    let store: any KeyValueStore
    var chain: ChainStore { ChainStore(store) }
    /// By block hash.
    var blocks: [Hash32: Node] = [:]
    var head: Hash32
    var random: NodeRandom
    /// The hashes that accounts and slots have, few so that they meet.
    let accounts: [Hash32]
    let slots: [Hash32]

    init(seed: UInt64, accounts: Int = 20, store: any KeyValueStore = MemoryStore()) throws {
        self.store = store
        random = NodeRandom(seed: seed)
        self.accounts = (0..<accounts).map { Keccak256.hash([1, UInt8($0)]) }
        slots = (0..<5).map { Keccak256.hash([2, UInt8($0)]) }
        let genesis = BlockID(number: 0, hash: Keccak256.hash([0]))
        head = genesis.hash
        var batch = WriteBatch()
        batch.finishState(after: genesis, root: .emptyTrieRoot)
        batch.put(.numbers, genesis.hash.bytes, [UInt8](repeating: 0, count: 8))
        try store.write(batch, durable: true)
        blocks[head] = Node(id: genesis, parent: .zero, state: State(), root: .emptyTrieRoot)
    }

    /// Adds a block with a few changes, which may become the head.
    @discardableResult
    mutating func grow(on parent: Hash32, isHead: Bool, changes: Int = 6) throws -> Hash32 {
        let reader = try #require(try StateReader(after: parent, in: store))
        var tries = try StateTries(reader, rebuilding: true)
        let node = try #require(blocks[parent])
        var state = node.state
        for _ in 0..<changes { try change(&state, &tries) }
        let root = tries.rootHash()
        let diff = tries.commit()
        #expect(diff.root == root)
        let id = BlockID(
            number: node.id.number + 1, hash: Keccak256.hash(parent.bytes + root.bytes + random.bytes(8)))
        var batch = WriteBatch()
        batch.put(.numbers, id.hash.bytes, (0..<8).map { UInt8(truncatingIfNeeded: id.number >> (56 - 8 * $0)) })
        try chain.put(diff, after: id, parent: parent, isHead: isHead, into: &batch)
        try store.write(batch, durable: false)
        blocks[id.hash] = Node(id: id, parent: parent, state: state, root: root)
        if isHead { head = id.hash }
        return id.hash
    }

    private mutating func change(_ state: inout State, _ tries: inout StateTries) throws {
        let before = state
        let hash = try #require(accounts.randomElement(using: &random))
        var account = state.accounts[hash]
        var slots: [(hash: Hash32, value: [UInt8])] = []
        switch Int.random(in: 0..<10, using: &random) {
        case 0: account = nil
        case 1 where account != nil: account?.storageRoot = .emptyTrieRoot
        case 2..<6:
            account = account ?? Account()
            for slot in self.slots.shuffled(using: &random).prefix(3) {
                var writer = RLPWriter()
                writer.write(UInt64.random(in: 1...1 << 40, using: &random))
                slots.append((slot, Int.random(in: 0..<3, using: &random) == 0 ? [] : writer.bytes))
            }
        default: account = Account(nonce: 1, balance: 0, storageRoot: account?.storageRoot ?? .emptyTrieRoot)
        }
        account?.balance = UInt256(UInt64.random(in: 1...1 << 50, using: &random))
        if account?.storageRoot ?? .emptyTrieRoot == .emptyTrieRoot { state.slots[hash] = nil }
        for (slot, value) in slots { state.slots[hash, default: [:]][slot] = value.isEmpty ? nil : value }
        if state.slots[hash]?.isEmpty == true { state.slots[hash] = nil }
        let changes = slots.map { SlotChange($0.hash, from: before.slots[hash]?[$0.hash] ?? [], to: $0.value) }
        let root = try tries.update(account, replacing: before.accounts[hash], at: hash, slots: changes)
        account?.storageRoot = root
        state.accounts[hash] = account
    }

    /// Makes a stored block the head.
    mutating func setHead(_ hash: Hash32) throws {
        let id = try #require(blocks[hash]?.id)
        var batch = WriteBatch()
        try chain.moveState(to: id, in: &batch)
        try store.write(batch, durable: false)
        head = hash
    }

    /// Compares everything that can be read of a state.
    ///
    /// - Parameter maxNamed: as in `StateReader`.
    mutating func check(
        _ hash: Hash32, hasTries: Bool = true, naming maxNamed: UInt64 = .max,
        location: SourceLocation = #_sourceLocation
    ) throws {
        let node = try #require(blocks[hash])
        let found = try StateReader(after: hash, in: store.snapshot(), naming: maxNamed)
        let reader = try #require(found, sourceLocation: location)
        var state = State()
        try reader.forEachAccount { hash, slim in
            state.accounts[hash] = try? Account(slim: slim)
            return true
        }
        for account in accounts {
            try reader.forEachSlot(of: account) { slot, value in
                state.slots[account, default: [:]][slot] = value
                return true
            }
        }
        let some = accounts.shuffled(using: &random).prefix(5)
        for account in some {
            #expect(try reader.account(account) == node.state.accounts[account], sourceLocation: location)
            for slot in slots {
                #expect(
                    try reader.slot(slot, of: account) == node.state.slots[account]?[slot], sourceLocation: location)
            }
        }
        #expect(state == node.state, sourceLocation: location)
        guard hasTries else { return }
        var tries = try StateTries(reader)
        #expect(tries.rootHash() == node.root, sourceLocation: location)
        for account in some {
            let proof = try tries.withTrie(of: nil) { (trie) throws(TrieError) in try trie.proof(of: account.bytes) }
            let leaf = try Proof.verify(account.bytes, root: node.root, nodes: proof)
            #expect(leaf == node.state.accounts[account]?.rlp, sourceLocation: location)
            guard let root = node.state.accounts[account]?.storageRoot, root != .emptyTrieRoot else { continue }
            let nodes = try tries.withTrie(of: account) { (trie) throws(TrieError) in try trie.proof(of: slots[0].bytes)
            }
            #expect(
                try Proof.verify(slots[0].bytes, root: root, nodes: nodes) == node.state.slots[account]?[slots[0]],
                sourceLocation: location)
        }
    }
}
