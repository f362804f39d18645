import StarlingBlocks
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingEngines

/// The rules of proof of work; `ScenarioTests/ForkChoiceTests` has nodes that mine.
@Suite("Proof of work")
struct ProofOfWorkTests {
    private let rules: WorkRules
    private let chain = ChainStore(MemoryStore())
    private let parent: ChainHead
    private let now = Instant(unixSeconds: 2_000)

    init() throws {
        var genesis = Genesis.devnet(timestamp: 1_000)
        ProofOfWork.configure(&genesis, producers: [DevAccounts.signer(0)], period: 10)
        rules = try #require(WorkRules(genesis))
        try GenesisState.commit(genesis, into: chain)
        parent = try #require(try chain.head())
        #expect(parent.header.difficulty == 40_000)
    }

    private func header(_ change: (inout Header) -> Void = { _ in }, work: UInt256? = nil) throws -> Header {
        var header = Header()
        header.parentHash = parent.hash
        header.number = 1
        header.timestamp = 1_010
        header.gasLimit = parent.header.gasLimit
        header.baseFeePerGas = GasRules.nextBaseFee(parent: parent.header, config: rules.config)
        header.difficulty = rules.difficulty(after: parent.header, at: 1_010)
        change(&header)
        header.nonce = try #require(
            WorkRules.nonce(
                for: WorkRules.seed(of: header), difficulty: work ?? header.difficulty, from: 0, attempts: 2_000_000))
        return header
    }

    @Test("the difficulty keeps the average time: it is linear in the time since the parent")
    func difficulty() {
        let changes: [(elapsed: UInt64, difficulty: UInt256)] = [
            (0, 42_500), (5, 41_250), (10, 40_000), (20, 37_500), (40, 32_500), (1_000_000, 32_500),
        ]
        for (elapsed, difficulty) in changes {
            #expect(rules.difficulty(after: parent.header, at: 1_000 + elapsed) == difficulty)
        }
        var easy = parent.header
        easy.difficulty = 1_001
        #expect(rules.difficulty(after: easy, at: 9_999) == 1_000)
    }

    @Test("a header needs its work, the right difficulty and time")
    func verification() throws {
        func error(of header: Header) -> ConsensusError? {
            do throws(ConsensusError) {
                _ = try rules.verify(header, parent: parent, chain: chain, now: now)
                return nil
            } catch {
                return error
            }
        }
        let right = try header()
        #expect(error(of: right) == nil)
        var other = right
        other.extraData = [1]
        #expect(error(of: other) == .brokenRule(.work))
        #expect(error(of: try header({ $0.difficulty = 1_000 })) == .brokenRule(.workDifficulty))
        #expect(error(of: try header({ $0.mixHash = .bftMixHash })) == .brokenRule(.work))
        let late = try header { header in
            header.timestamp = 2_005
            header.difficulty = rules.difficulty(after: parent.header, at: 2_005)
        }
        #expect(error(of: late) == .futureBlock(until: Instant(unixSeconds: 2_005)))
        #expect(rules.plausibleAuthor(of: right, head: parent, chain: chain) == right.beneficiary)
        #expect(rules.plausibleAuthor(of: try header({ $0.difficulty = 1_000 }), head: parent, chain: chain) == nil)
    }
}
