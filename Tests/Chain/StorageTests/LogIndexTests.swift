import Chain
import EthCrypto
import KeyValue
import Primitives
import SansIO
import Testing

@testable import Storage

@Suite("The index of logs finds the blocks that their bloom filters name")
struct LogIndexTests {
    private static let values = (0..<12).map { Keccak256.hash([UInt8($0)]) }
    /// The filter of each value.
    private static let blooms = values.map { value in
        var bloom = Bloom()
        bloom.insert(value)
        return bloom
    }

    /// A chain in a store, and which values each block has.
    private struct Model {
        let store = MemoryStore()
        var random: NodeRandom
        var blocks: [(hash: Hash32, values: Set<Int>)] = []

        init(seed: UInt64) { random = NodeRandom(seed: seed) }

        /// Replaces the blocks from `number` on by `count` others. The first value is in half of them, the last one in hardly any.
        mutating func replace(from number: Int, by count: Int) {
            var batch = WriteBatch()
            for gone in number..<blocks.count { batch.deleteCanonical(UInt64(gone), transactions: []) }
            blocks.removeLast(blocks.count - number)
            for _ in 0..<count {
                var header = Header()
                (header.number, header.parentHash) = (UInt64(blocks.count), blocks.last?.hash ?? .zero)
                header.timestamp = random.next()
                let present = Set(values.indices.filter { random.next() % (2 << $0) == 0 })
                for index in present { header.logsBloom.formUnion(blooms[index]) }
                let block = Block(header: header, body: BlockBody())
                batch.put(header: header, hash: block.hash, totalDifficulty: 1)
                batch.putCanonical(block)
                blocks.append((block.hash, present))
            }
            store.write(batch, durable: false)
        }

        /// Compares the index with the model. So few values never match by chance.
        func check(_ range: ClosedRange<Int>, _ conditions: [[Int]]) throws {
            var query = BloomQuery()
            for choices in conditions { query.require(oneOf: choices.map { values[$0] }) }
            var found: [BlockID] = []
            var next = UInt64(range.lowerBound)
            while next <= range.upperBound {
                let step = try LogIndex(ChainStore(store)).search(next...UInt64(range.upperBound), for: query)
                found += step.blocks
                next = step.next
            }
            let expected = range.filter { number in
                let present = blocks[number].values
                return !present.isEmpty && conditions.allSatisfy { $0.contains(where: present.contains) }
            }
            let isRight = found == expected.map { BlockID(number: UInt64($0), hash: blocks[$0].hash) }
            #expect(isRight, "\(conditions) in \(range): \(found.count) blocks, not \(expected.count)")
        }

        mutating func checkAtRandom() throws {
            for round in 0..<8 {
                let ends = (0..<2).map { _ in Int.random(in: blocks.indices, using: &random) }.sorted()
                let conditions = (0..<round % 4).map { _ in
                    (0...random.next() % 3).map { _ in Int.random(in: values.indices, using: &random) }
                }
                try check(round < 2 ? 0...blocks.count - 1 : ends[0]...ends[1], conditions)
            }
        }

        var records: [(key: [UInt8], value: [UInt8])] {
            var records: [(key: [UInt8], value: [UInt8])] = []
            store.scan(.metadata, from: nil, reverse: false, limit: .max) { key, value in
                records.append((key, value))
                return true
            }
            return records
        }
    }

    @Test("while the chain grows, is reorganized and is cut", arguments: [1, 2] as [UInt64])
    func randomChains(seed: UInt64) throws {
        var model = Model(seed: seed)
        // A part of a section; two whole ones; another end of the second; that one cut; another end of the first.
        for (number, count) in [(0, 4095), (4095, 4200), (8000, 192), (8100, 0), (3900, 300)] {
            model.replace(from: number, by: count)
            try model.checkAtRandom()
        }
        #expect(model.records.count == 2 * 65)
    }

    @Test("without reading a header of an indexed section") func noHeaders() throws {
        var model = Model(seed: 3)
        model.replace(from: 0, by: 4096)
        try model.check(0...4095, [[0]])
        var batch = WriteBatch()
        batch.delete(.headers, from: [], to: nil)
        model.store.write(batch, durable: false)
        for conditions in [[], [[0]], [[7]], [[1, 9], [2]]] { try model.check(100...4000, conditions) }
    }

    @Test("and makes records again that are absent or malformed") func repair() throws {
        var model = Model(seed: 4)
        model.replace(from: 0, by: 4096)
        try model.check(0...4095, [[3]])
        let records = model.records
        for rest: [UInt8]? in [nil, [], [UInt8](repeating: 1, count: 32), (0..<32).flatMap { _ in [0x82, 0, 16] }] {
            var batch = WriteBatch()
            for (key, value) in records {
                if let rest { batch.put(.metadata, key, value.prefix(32) + rest) } else { batch.delete(.metadata, key) }
            }
            model.store.write(batch, durable: false)
            try model.check(0...4095, [[3]])
            let isRepaired = model.records.map(\.value) == records.map(\.value)
            #expect(isRepaired)
        }
    }

    @Test("but keeps nothing of headers that aren't one chain") func unlinked() throws {
        var model = Model(seed: 5)
        model.replace(from: 0, by: 4096)
        let stranger = ChainStoreTests.block(2000)
        var batch = WriteBatch()
        batch.put(header: stranger.header, hash: stranger.hash, totalDifficulty: 1)
        batch.putCanonical(stranger)
        model.store.write(batch, durable: false)
        model.blocks[2000] = (stranger.hash, [])
        try model.check(0...4095, [[0]])
        #expect(model.records.isEmpty)
    }
}
