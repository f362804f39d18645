import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingStorage

/// A random chain with logs and state changes, in a store and as plain values.
struct IndexedChain {
    /// Each value is half as frequent as the one before it.
    static let addresses = (1...6).map { index in Address(filledBy: { $0[19] = UInt8(index) }) }
    static let topics = (1...10).map { UInt256(UInt64($0)).bigEndian }

    let store = CountingStore()
    var states: StateModel
    /// The canonical chain.
    var blocks: [(id: BlockID, logs: [Log])]
    var random: NodeRandom
    var chain: ChainStore { ChainStore(store) }
    var head: Int { blocks.count - 1 }

    init(seed: UInt64) throws {
        random = NodeRandom(seed: seed)
        states = try StateModel(seed: seed, accounts: 60, store: store)
        blocks = [(BlockID(number: 0, hash: states.head), [])]
        var batch = WriteBatch()
        batch.put(header: Header(), hash: states.head, totalDifficulty: 1)
        batch.put(canonical: states.head, number: 0, [])
        batch.putHead(states.head)
        try store.write(batch, durable: false)
    }

    mutating func draw(_ range: ClosedRange<Int>) -> Int { .random(in: range, using: &random) }

    private mutating func skewed<Value>(_ values: [Value]) -> Value {
        values[min(values.count - 1, random.next().trailingZeroBitCount)]
    }

    mutating func grow(_ count: Int, changes: Int = 1) throws {
        for _ in 0..<count {
            let logs = (0..<skewed([0, 1, 3, 6, 9, 20, 150])).map { _ in
                Log(address: skewed(Self.addresses), topics: (0..<draw(0...4)).map { _ in skewed(Self.topics) })
            }
            try add(logs, changes: changes)
        }
    }

    /// Adds a block whose bloom filter is saturated if it has logs.
    mutating func add(_ logs: [Log], changes: Int = 1) throws {
        var header = Header()
        header.number = UInt64(blocks.count)
        header.parentHash = states.head
        if !logs.isEmpty {
            header.logsBloom = Bloom(filledBy: { $0.initializeMemory(as: UInt8.self, repeating: 0xff) })
        }
        let hash = try states.grow(on: states.head, isHead: true, changes: changes)
        blocks.append((BlockID(number: header.number, hash: hash), logs))
        var batch = WriteBatch()
        batch.put(header: header, hash: hash, totalDifficulty: 1)
        batch.put(body: BlockBody(), number: header.number, hash: hash)
        batch.put(receipts: Self.receipts(logs), number: header.number, hash: hash)
        batch.put(canonical: hash, number: header.number, [])
        batch.putHead(hash)
        try store.write(batch, durable: false)
    }

    /// Spreads logs over the first and the third of three receipts.
    static func receipts(_ logs: [Log]) -> [Receipt] {
        [logs.prefix(2), [], logs.dropFirst(2)].map {
            Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 1, logs: Array($0))
        }
    }

    /// Makes stored blocks the canonical chain.
    mutating func adopt(_ branch: [(id: BlockID, logs: [Log])]) throws {
        var batch = WriteBatch()
        batch.delete(.canonical, from: [], to: nil)
        for block in branch { batch.put(canonical: block.id.hash, number: block.id.number, []) }
        blocks = branch
        batch.putHead(blocks[head].id.hash)
        try store.write(batch, durable: false)
        try states.setHead(blocks[head].id.hash)
    }

    @discardableResult func finishIndexing(limit: Int = 500) throws -> IndexProgress {
        for _ in 0..<2_000 { if try ChainIndexer(chain).step(limit: limit).isIdle { break } }
        let progress = try ChainIndexer(chain).step()
        #expect(progress.isIdle)
        return progress
    }

    func candidates(
        _ range: ClosedRange<Int>, _ addresses: Set<Address> = [], _ topics: [Set<Hash32>] = []
    ) throws -> [LogIndex.Candidate] {
        let index = try LogIndex(chain)
        let query = LogQuery(addresses: addresses, topics: topics)
        var found: [LogIndex.Candidate] = []
        var next = UInt64(range.lowerBound)
        while next <= range.upperBound {
            let step = try index.search(next...UInt64(range.upperBound), for: query)
            try #require(step.next > next)
            found += step.candidates
            next = step.next
        }
        return found
    }

    /// Compares random searches with a scan of all logs.
    ///
    /// - Parameter isExact: whether every candidate must match.
    mutating func checkLogs(isExact: Bool) throws {
        let first = Int(try chain.historyStart())
        for round in 0..<8 {
            let ends = round < 3 ? [first, head] : [draw(first...head), draw(first...head)].sorted()
            let addresses = Set((0..<draw(0...2)).map { _ in skewed(Self.addresses) })
            let topics = (0..<round % 5).map { _ in Set((0..<draw(0...2)).map { _ in skewed(Self.topics) }) }
            func matching(_ number: Int) -> [Int] {
                blocks[number].logs.enumerated().filter { _, log in
                    (addresses.isEmpty || addresses.contains(log.address))
                        && topics.enumerated().allSatisfy {
                            $1.isEmpty || $0 < log.topics.count && $1.contains(log.topics[$0])
                        }
                }.map(\.offset)
            }
            var found: [BlockID] = []
            for candidate in try candidates(ends[0]...ends[1], addresses, topics) {
                let logs = matching(Int(candidate.block.number))
                try #require(candidate.logs ?? logs == logs)
                if isExact || !logs.isEmpty { found.append(candidate.block) }
            }
            let isRight = found == (ends[0]...ends[1]).filter { !matching($0).isEmpty }.map { blocks[$0].id }
            try #require(isRight, "\(addresses) \(topics) in \(ends)")
        }
    }

    /// Compares the oldest state and a random one with the model.
    mutating func checkStates() throws {
        let first = Int(try #require(try chain.stateHead()).rowsFrom)
        for number in [first, draw(first...head)] {
            let reader = try chain.state(after: blocks[number].id.hash)
            let expected = try #require(states.blocks[blocks[number].id.hash]).state
            for account in states.accounts {
                let slot = states.slots[draw(0...4)]
                try #require(try reader.account(account) == expected.accounts[account], "block \(number)")
                try #require(try reader.slot(slot, of: account) == expected.slots[account]?[slot], "block \(number)")
            }
        }
    }
}
