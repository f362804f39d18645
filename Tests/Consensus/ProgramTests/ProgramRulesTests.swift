import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Synchronization
import Testing

@testable import StarlingEngines

@Suite("The rules and the fork choice of consensus programs")
struct ProgramRulesTests {
    private static let solo = Committee.genesis(ProgramConsensus<AuthorSealing>.self)

    /// Counts the recoveries of keys, and finds the first validator in each.
    private final class Recoveries: SignatureStandIn {
        let count = Mutex(0)

        func signature(of hash: Hash32, by key: PublicKey) -> Signature { Signature(r: hash, s: .zero, recoveryID: 0) }

        func signer(of hash: Hash32, _ signature: Signature) -> PublicKey? {
            count.withLock { $0 += 1 }
            return Committee.keys[0].publicKey
        }
    }

    /// A block of the first validator on the genesis.
    private func block(_ desk: Desk, _ change: (inout BlockDraft) -> Void = { _ in }) throws -> Block {
        var draft = desk.rules.draft(
            on: desk.head.hash, timestamp: Committee.start + 1, author: Committee.accounts[0], content: [])
        change(&draft)
        return try desk.builder.build(on: desk.head, transactions: [], draft: draft).block
    }

    private func isValid(
        _ genesis: Genesis, sealers: [Int], _ change: (inout BlockDraft) -> Void = { _ in }
    ) throws -> Bool {
        let desk = try Desk(genesis: genesis)
        let block = try block(desk, change)
        let seals = try sealers.map { try desk.rules.seal(block.header, round: 1, by: Committee.keys[$0]) }
        let header = block.sealed(round: 1, seals).header
        return (try? desk.rules.verify(header, parent: desk.head, chain: desk.chain, now: desk.now)) != nil
    }

    @Test func aQuorumIsCountedByWeight() throws {
        var genesis = Committee.genesis()
        GenesisValidators.setWeights([Committee.accounts[3]: 6], in: &genesis, title: "program")
        #expect(try isValid(genesis, sealers: [3]) && !isValid(genesis, sealers: [0, 1, 2]))
        #expect(try Desk(genesis: genesis).events().first?["quorum"] as? Int == 6)
        GenesisValidators.setWeights([Committee.accounts[3]: 1 << 53], in: &genesis, title: "program")
        #expect(ProgramConsensus<QuorumSealing>(genesis: genesis, key: nil) == nil)
    }

    @Test func aSoloBlockHasTheSealOfItsAuthorAlone() throws {
        #expect(
            try [[0], [1], [0, 1], []].map { try isValid(Self.solo, sealers: $0) } == [true, false, false, false])
    }

    @Test func sealsDoNotExcuseAWrongHeader() throws {
        let changes: [(inout BlockDraft) -> Void] = [
            { $0.beneficiary = DevAccounts.signer(9) }, { $0.difficulty = 2 }, { $0.timestamp -= 1 },
            { $0.extraData = BFTExtraData(content: Array(repeating: 0x20, count: 1025)).rlp },
        ]
        #expect(try isValid(Committee.genesis(), sealers: [1, 2, 3]))
        for change in changes { #expect(try !isValid(Committee.genesis(), sealers: [1, 2, 3], change)) }
    }

    @Test func aHeaderWithAThousandSealsCostsNoRecoveries() throws {
        for plugin in [External.self, ProgramConsensus<QuorumSealing>.self, ProgramConsensus<AuthorSealing>.self]
            as [any ConsensusPlugin.Type]
        {
            let desk = try Desk()
            let driver = plugin.init(genesis: Committee.genesis(plugin), key: nil)
            let rules = try #require(driver).rules
            let block = try block(desk)
            let header = block.sealed(Array(repeating: Committee.keys[0].sign(block.hash), count: 1000)).header
            let recoveries = Recoveries()
            Signature.standIn.withValue(recoveries) {
                #expect(throws: ConsensusError.self) {
                    try rules.verify(header, parent: desk.head, chain: desk.chain, now: desk.now)
                }
            }
            #expect(recoveries.count.withLock { $0 } == 0, "\(plugin.title)")
        }
    }

    @Test func theProgramsDecisionsHoldAgainstALongerBranch() throws {
        let desk = try Desk(genesis: Self.solo)
        func add(on parent: String, after seconds: UInt64) throws -> String {
            let hash = try desk.build(on: parent, after: seconds)
            #expect(try desk.ask(["request": "commit", "block": hash]).names.last == "done")
            return hash
        }
        let genesis = "\(desk.head.hash)"
        let short = try add(on: genesis, after: 1)
        try desk.ask(["request": "set_head", "block": short])
        let long = try add(on: add(on: genesis, after: 2), after: 3)
        #expect("\(desk.head.hash)" == short)

        let events = try desk.ask(["request": "choose_head", "votes": [long: 2, short: 1]])
        #expect("\(desk.head.hash)" == long && events.last?["request"] as? String == "choose_head")
        try desk.ask(["request": "choose_head", "votes": [long: 1, short: 2]])
        _ = try add(on: long, after: 4)
        #expect("\(desk.head.hash)" == short)
    }
}
