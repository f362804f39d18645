import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import Testing

@testable import StarlingSync

@Suite("One step of healing with access lists")
struct AccessListHealerTests {
    private let store: ListedStore
    private let blocks: [ListedBranch.Listed]
    private var healer: AccessListHealer

    /// The state is that of the genesis block, and the pivot is block 40. No list is stored.
    init() throws {
        var branch = try ListedBranch(seed: 1)
        let genesis = BlockID(number: 0, hash: branch.head.hash)
        store = try ListedStore()
        blocks = try branch.grow(40)
        try store.add(blocks, withLists: false)
        let pivot = StatePivot(block: BlockID(number: 40, hash: branch.head.hash), root: branch.head.stateRoot)
        healer = AccessListHealer(progress: StateProgress(since: genesis), pivots: [pivot], chain: store.chain)
    }

    /// Runs steps until the state is complete or lists are missing, and returns the block that each has reached.
    private func run() throws -> (steps: [UInt64], missing: [UInt64]) {
        var (healer, steps) = (healer, [UInt64]())
        while true {
            switch try healer.run() {
            case .opened(_, let progress, _):
                steps.append(try #require(progress.since).number)
                healer = AccessListHealer(
                    progress: progress, pivots: healer.pivots, chain: healer.chain, limits: healer.limits)
            case .completed(let pivot): return (steps + [pivot.block.number], [])
            case .listsMissing(let blocks): return (steps, blocks.map(\.number))
            case let outcome:
                Issue.record("\(outcome)")
                return (steps, [])
            }
        }
    }

    @Test mutating func endsWithTheListThatReachesTheByteLimit() throws {
        try store.store(blocks)
        healer.limits.bytes = blocks.prefix(7).reduce(0) { $0 + $1.list.count }
        let steps = try run().steps
        #expect(steps.first == 7 && steps.last == 40)
        #expect(try store.chain.verifyState() != nil)
    }

    @Test mutating func appliesAListWithMoreChangesThanTheLimitAlone() throws {
        try store.store(blocks)
        healer.limits.changes = 1
        let steps = try run().steps
        #expect(steps.count > 20 && steps.last == 40)
    }

    @Test func appliesTheStoredListsBeforeItWaitsForOthers() throws {
        try store.store(Array(blocks.prefix(30)))
        let (steps, missing) = try run()
        #expect(steps == [30] && missing == Array(31...40))
    }
}
