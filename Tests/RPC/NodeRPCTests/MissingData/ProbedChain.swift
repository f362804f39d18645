import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import Testing

/// A chain with contracts, logs, indexes and a reorg, and the check of operations on it under single faults.
struct ProbedChain {
    enum Outcome: Equatable {
        /// A result, a verdict, or the items of a response.
        case answer([String])
        /// The node has reported a failure of its own.
        case failure
        /// An error that says something about the chain, such as "header not found".
        case refusal(String)
    }

    typealias Operation = () async throws -> Outcome

    /// The number of faults of each kind that an operation meets in each table.
    private static let faultsPerTable = 6

    let store = DamagedStore()
    let node: TestNode
    /// The canonical blocks from the genesis block on.
    private(set) var blocks: [Block] = []
    /// The blocks that the reorg has removed.
    private(set) var abandoned: [Block] = []
    /// Valid blocks that aren't stored: a child of the head, and one of the last abandoned block.
    private(set) var unknown: [Block] = []
    /// The store at the third block, and just before the reorg.
    private(set) var earlier: [MemoryStore] = []
    private(set) var hits = (unreadable: 0, missing: 0)
    private var intact = MemoryStore()
    private var random: NodeRandom

    var head: Block { blocks[blocks.count - 1] }

    init(seed: UInt64) async throws {
        random = NodeRandom(seed: seed)
        node = try TestContract.node(store: store)
        blocks = [try GenesisState.block(of: node.genesis)]
        try await grow(to: 2)
        earlier.append(store.content)
        // The state history is indexed in windows of 64 blocks.
        try await grow(to: 70)
        while try !ChainIndexer(node.chain).step().isIdle {}
        try await grow(to: 74)
        earlier.append(store.content)
        let side = try await sealAndForget()
        abandoned = Array(blocks[73...])
        blocks.removeLast(2)
        try await node.setHead(head.hash)
        try await grow(to: 76)
        unknown = [try await sealAndForget(), side]
        var batch = WriteBatch()
        batch.put(.finalized, blocks[60].hash)
        store.write(batch, durable: false)
        intact = store.content
    }

    private mutating func grow(to number: Int) async throws {
        while blocks.count <= number {
            blocks.append(try await seal(isEmpty: (8..<66).contains(blocks.count) && random.next() % 4 > 0))
        }
    }

    private mutating func sealAndForget() async throws -> Block {
        let before = store.content
        defer { store.content = before }
        return try await seal(isEmpty: false)
    }

    private mutating func seal(isEmpty: Bool) async throws -> Block {
        var state = try WorldState(after: head.hash, in: node.chain)
        for (account, contract) in [TestContract.payer, .forwarder].enumerated() where !isEmpty {
            let transaction = EthMethodTests.transfer(
                from: account, nonce: try state.account(DevAccounts.address(account))?.nonce ?? 0, to: contract.address,
                value: UInt256(random.next() % 1_000 + 1), tip: UInt256(1_000_000_000 + random.next() % 1_000),
                gasLimit: 200_000 + TestFork.slotGas)
            _ = try await node.submit(PooledTransaction(transaction))
        }
        let block = try #require(try node.chain.block(try node.seal().hash))
        try #require(block.transactions.count == (isEmpty ? 0 : 2))
        return block
    }

    /// Runs an operation on the intact store, and then under each of a sample of faults among its reads. It must have the same
    /// outcome, or fail and have that outcome when it is repeated without the fault.
    ///
    /// - Parameters:
    ///   - name: includes the hashes of the blocks that the operation has no other way to find.
    ///   - mayBeShort: whether the first items of the answer suffice.
    ///   - prepare: creates the operation with empty caches.
    mutating func check(_ name: String, mayBeShort: Bool = false, _ prepare: () async throws -> Operation) async throws
    {
        store.content = intact
        let reference = try await store.run(with: nil, try await prepare())
        guard case .answer(let expected) = reference.value, !expected.isEmpty else {
            Issue.record("\(name) has no answer on the intact store")
            return
        }
        let before = hits
        for fault in faults(among: reference.reads, of: name) {
            store.content = intact
            let operation = try await prepare()
            let found = try await store.run(with: fault, operation)
            guard found.isHit else { continue }
            let cause: String
            switch fault {
            case .unreadable(let index):
                hits.unreadable += 1
                cause = "read \(index), of \(found.reads[index].column.name), fails"
            case .missing(let read):
                hits.missing += 1
                cause = "record \(Hex.encode(read.key ?? [])) of \(read.column.name) is missing"
            }
            switch (found.value, fault) {
            case (.answer(let items), _) where mayBeShort ? expected.starts(with: items) : items == expected: break
            case (.failure, _):
                if try await operation() != reference.value {
                    Issue.record("\(name) has another outcome after \(cause)")
                }
            // Without its number, a block is unknown to the code that has only its hash.
            case (.refusal, .missing(let read)) where read.column == .numbers: break
            default:
                Issue.record("\(name), if \(cause): \("\(found.value)".prefix(300)), not \("\(expected)".prefix(300))")
            }
        }
        #expect(hits != before, "\(name) has met no fault")
    }

    private mutating func faults(among reads: [DamagedStore.Read], of name: String) -> [DamagedStore.Fault] {
        var faults: [DamagedStore.Fault] = []
        for column in ChainStore.columns {
            let indices = reads.indices.filter { reads[$0].column == column }
            faults += indices.shuffled(using: &random).prefix(Self.faultsPerTable).map { .unreadable(index: $0) }
            var seen: Set<DamagedStore.Read> = []
            let required = indices.map { reads[$0] }.filter { seen.insert($0).inserted && isNoticeable($0, by: name) }
            faults += required.shuffled(using: &random).prefix(Self.faultsPerTable).map { .missing($0) }
        }
        return faults
    }

    /// Whether other records imply a record, or replace it. An absent account, slot, history entry or index entry is a fact.
    private func isNoticeable(_ read: DamagedStore.Read, by name: String) -> Bool {
        guard let key = read.key else { return false }
        return switch read.column {
        case .canonical, .headers, .difficulties, .code, .trieNodes, .senders: true
        case .bodies, .receipts, .states: blocks.contains { key.suffix(32).elementsEqual($0.hash.bytes) }
        case .numbers: !name.contains(Hex.encode(key))
        default: false
        }
    }
}
