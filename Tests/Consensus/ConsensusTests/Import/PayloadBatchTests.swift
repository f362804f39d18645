import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingBlockImport

/// Payloads that arrive in batches, with one head change after each batch (`StateLead`).
struct PayloadBatchTests {
    private struct Follower {
        let store: FaultyStore = .init()
        let node: CliqueFixture
        var importer: ChainImporter
        var tip: ChainTip

        init(maxCachedState: Int = 500_000) throws {
            node = try CliqueFixture(signers: "AB", store: store)
            importer = node.importer
            importer.hasTrustedSource = true
            importer.maxCachedState = maxCachedState
            tip = ChainTip(head: try node.head(), finality: Finalities())
        }

        mutating func perform(_ request: ChainRequest) {
            let update = ChainUpdater(importer: importer, tip: tip, now: node.now).perform(request)
            #expect(update.outcome.failure == nil)
            tip.apply(update)
        }

        mutating func insert(_ blocks: some Sequence<Block>) {
            for block in blocks { perform(.insert(HandedBlock(block))) }
        }

        /// Checks that the head's state is readable, and counts as reached.
        func checkHead() throws {
            var state = try WorldState(after: tip.head.hash, in: node.chain)
            let nonces = try "XY".map { try state.account(CliqueFixture.address($0))?.nonce ?? 0 }
            #expect(nonces.sorted() == [0, tip.head.number])
            #expect(try state.root() == tip.head.header.stateRoot)
            #expect(try importer.executedBlock()?.hash == tip.head.hash)
        }
    }

    /// Blocks that create one account each.
    private func branch(of sender: Character, count: UInt64) throws -> [Block] {
        let node = try CliqueFixture(signers: "AB")
        return try (0..<count).map { nonce in
            let transfer = LegacyTransaction(
                nonce: nonce, gasPrice: 1, gasLimit: 21_000, to: Address(UInt256(1_000 + nonce)), value: 1)
            return try node.grow(
                by: nonce.isMultiple(of: 2) ? "A" : "B", [transfer.signed(by: CliqueFixture.key(sender), chainID: 7)])
        }
    }

    private func records(of node: CliqueFixture) throws -> [[UInt8]] {
        var records: [[UInt8]] = []
        for column in [Column.accounts, .trieNodes, .stateHistory, .states] {
            try node.chain.store.scan(column) { key, value in
                records += [key, value]
                return true
            }
        }
        return records
    }

    @Test(
        "a batch never replays the state history, and writes the records of a plain import", arguments: [500_000, 40])
    func noReplay(maxCachedState: Int) throws {
        let blocks = try branch(of: "X", count: 32)
        var follower = try Follower(maxCachedState: maxCachedState)
        follower.insert(blocks[..<16])
        follower.perform(.setHead(blocks[7].hash))
        #expect(follower.importer.advanceState(now: follower.node.now).end == .atHead)
        #expect(try follower.node.chain.stateHead()?.block.number == 15)
        follower.insert(blocks[16...])
        follower.perform(.setHead(blocks[31].hash))
        #expect(!follower.store.takeScans().contains(.stateHistory))
        let plain = try CliqueFixture(signers: "AB")
        try plain.add(blocks)
        #expect(try records(of: follower.node) == records(of: plain))
    }

    @Test func aBatchThatForksBelowTheHeadIsFollowedToo() throws {
        let (own, rival) = (try branch(of: "X", count: 2), try branch(of: "Y", count: 8))
        var follower = try Follower()
        follower.insert(own)
        follower.perform(.setHead(own[1].hash))
        follower.insert(rival)
        try follower.checkHead()
        _ = follower.store.takeScans()
        follower.perform(.setHead(rival[7].hash))
        #expect(!follower.store.takeScans().contains(.stateHistory))
        try follower.checkHead()
    }

    @Test func aLongBatchPrunesNothingOfTheHead() throws {
        var follower = try Follower()
        follower.insert(try branch(of: "X", count: 194))
        let state = try #require(try follower.node.chain.stateHead())
        #expect(state.block.number == 193 && state.triesFrom == 0)
    }

    @Test("payloads, imports, head changes and restarts in any order keep the state right", arguments: [500_000, 16])
    func anyOrder(maxCachedState: Int) throws {
        let branches = [try branch(of: "X", count: 10), try branch(of: "Y", count: 10)]
        var random = NodeRandom(seed: 3)
        for _ in 0..<12 {
            var follower = try Follower(maxCachedState: maxCachedState)
            var stored = [0, 0]
            while stored != [10, 10] {
                let which = Int.random(in: 0...1, using: &random)
                let next = branches[which][stored[which]...].prefix(Int.random(in: 1...3, using: &random))
                switch Int.random(in: 0..<8, using: &random) {
                case 0: follower.tip = ChainTip(head: follower.tip.head, finality: Finalities())
                case 1, 2:
                    guard let block = branches[which][..<stored[which]].randomElement(using: &random) else { continue }
                    follower.perform(.setHead(block.hash))
                case 3, 4:
                    for block in next { follower.perform(.commit(block)) }
                    stored[which] += next.count
                default:
                    follower.insert(next)
                    stored[which] += next.count
                }
                try follower.checkHead()
            }
            #expect(try follower.node.chain.verifyState() != nil)
        }
    }
}
