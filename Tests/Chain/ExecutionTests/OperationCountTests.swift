import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie
import Synchronization
import Testing

/// What a block costs the database, compared with a store that has nothing but trie nodes by their hashes. That takes no time
/// into account, and is the same on every machine.
struct OperationCountTests {
    /// Counts what is read.
    private final class CountingStore: KeyValueStore {
        let memory = MemoryStore()
        let reads = Atomic(0)

        func get(_ key: [UInt8], in column: Column) -> [UInt8]? {
            reads.add(1, ordering: .relaxed)
            return memory.get(key, in: column)
        }

        func scan(
            _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
            _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
        ) {
            reads.add(1, ordering: .relaxed)
            memory.scan(column, from: start, reverse: reverse, limit: limit, body)
        }

        func write(_ batch: WriteBatch, durable: Bool) { memory.write(batch, durable: durable) }
        func snapshot() -> any KeyValueReader { memory.snapshot() }
    }

    /// The nodes of a trie by their hashes.
    private final class CountingNodes: TrieNodeSource {
        let nodes: [Hash32: [UInt8]]
        let reads = Atomic(0)

        init(_ nodes: [(hash: Hash32, encoding: [UInt8])]) {
            self.nodes = Dictionary(nodes.map { ($0.hash, $0.encoding) }) { first, _ in first }
        }

        func node(_ hash: Hash32, at path: TriePath) -> [UInt8]? {
            reads.add(1, ordering: .relaxed)
            return nodes[hash]
        }
    }

    @Test func aBlockReadsNoMoreThanTrieNodesAlone() throws {
        let addresses = (0..<2000 as Range<UInt64>).map { number in
            Address(UInt256(number &* 0x9e37_79b9_7f4a_7c15 &+ 1).bigEndian.bytes.suffix(20)) ?? .zero
        }
        let genesis = Genesis(
            config: ChainConfig(chainID: 1), gasLimit: 1, difficulty: 1,
            alloc: addresses.map { GenesisAllocation(address: $0, account: GenesisAccount(balance: 1000)) })
        let store = CountingStore()
        let chain = ChainStore(store)
        let block = try GenesisState.commit(genesis, into: chain)
        let changed = addresses.prefix(100)

        // Now: one look-up for each account, and the branches above them.
        store.reads.store(0, ordering: .relaxed)
        var state = WorldState(try #require(try StateReader(after: block.hash, in: store)))
        for address in changed { try state.add(1, to: address) }
        let diff = try state.commit()
        var batch = WriteBatch()
        try chain.put(
            diff, after: BlockID(number: 1, hash: .emptyCodeHash), parent: block.hash, isHead: true, into: &batch)
        let reads = store.reads.load(ordering: .relaxed)

        // Before: the way through the trie for each account.
        var trie = MerkleTrie()
        for address in addresses { try trie.set(Keccak256.hash(address).bytes, to: Account(balance: 1000).rlp) }
        let nodes = CountingNodes(trie.commit().nodes)
        trie = MerkleTrie(root: block.header.stateRoot, source: nodes)
        for address in changed {
            let key = Keccak256.hash(address).bytes
            let account = try Account(rlp: #require(try trie.get(key)))
            try trie.set(key, to: Account(balance: account.balance &+ 1).rlp)
        }
        let (root, written) = trie.commit()
        #expect(root == diff.root)
        let readsBefore = nodes.reads.load(ordering: .relaxed)

        // A few more reads, for records of the block and not of accounts.
        #expect(reads <= readsBefore + 5, "\(reads) and \(readsBefore) reads")
        // Each record is written, and its old value for the history. Nothing stays for ever.
        #expect(batch.changes.count <= 2 * written.count + 3, "\(batch.changes.count) and \(written.count) writes")
        let count = ChainStore.columns.reduce(0) { $0 + store.memory.count($1) }
        store.write(batch, durable: false)
        let history = store.memory.count(.stateHistory) + store.memory.count(.states) - 1
        #expect(ChainStore.columns.reduce(0) { $0 + store.memory.count($1) } == count + history)
    }
}
