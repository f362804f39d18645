import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

@testable import StarlingExecution

struct CacheTests {
    @Test func allStatesOfAStoreShareTheAnalysisOfACode() throws {
        let (store, hashes) = Self.chain()
        var first = try WorldState(after: hashes[0][0], in: ChainStore(store))
        var second = try WorldState(after: hashes[0][0], in: ChainStore(store))
        #expect(try first.contractCode(.zero, of: .zero) === second.contractCode(.zero, of: .zero))
    }

    @Test func aDeployedCodeOutlivesLaterCommits() throws {
        var state = WorldState()
        try state.setCode([0x5b], of: .zero)
        for _ in 0..<2 { _ = try state.commit() }
        #expect(try state.code(of: .zero) == [0x5b])
    }

    @Test func ancestorHashesFollowTheBranchOfEachBlock() throws {
        let (store, hashes) = Self.chain()
        let reader = try ChainStore(store).state(after: hashes[0][0])
        var ancestors = AncestorHashes()
        for (branch, number) in [(0, 300), (1, 300), (0, 299), (0, 40), (1, 262)] {
            var header = Header()
            header.number = UInt64(number)
            header.parentHash = hashes[branch][number - 1]
            let context = BlockContext(header, author: .zero)
            let found = try (0...301).map { try ancestors.hash(of: $0, in: context, reader) }
            #expect(found == (0...301).map { (number - 256..<number).contains($0) ? hashes[branch][$0] : .zero })
        }
    }

    /// A canonical chain of 300 headers, and a side branch from block 260 on.
    private static func chain() -> (MemoryStore, [[Hash32]]) {
        var batch = WriteBatch()
        var hashes: [[Hash32]] = [[], []]
        for branch in 0...1 {
            for number in 0..<300 as Range<UInt64> {
                var header = Header()
                header.number = number
                header.parentHash = hashes[branch].last ?? .zero
                header.timestamp = number < 260 ? 0 : UInt64(branch)
                hashes[branch].append(header.hash)
                batch.put(header: header, hash: header.hash, totalDifficulty: 1)
                if branch == 0 { batch.put(canonical: header.hash, number: number, []) }
            }
        }
        batch.finishState(after: BlockID(number: 0, hash: hashes[0][0]), root: .emptyTrieRoot)
        batch.put(code: [0x5b], hash: .zero)
        let store = MemoryStore()
        store.write(batch, durable: false)
        return (store, hashes)
    }
}
