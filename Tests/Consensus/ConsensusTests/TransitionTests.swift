import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingQBFT

@Suite("Transitions of Clique and QBFT")
struct TransitionTests {
    private func replacing(with validator: Address) -> ConfigSection {
        ConfigSection(others: ["validators": "[\"\(validator)\"]"])
    }

    @Test func qbftChangesItsValidatorsAndPeriod() throws {
        let new = try QBFTFixture.key(9)
        let address = new.publicKey.address
        let fixture = try QBFTFixture(
            validators: 4,
            sections: [
                "qbft@1": ["requesttimeoutseconds": 7], "qbft@2": replacing(with: address),
                "qbft@3": ["blockperiodseconds": 5],
            ])
        let genesis = try fixture.head()
        let first = try fixture.block(by: fixture.address(0), vote: .init(recipient: address, adds: true))
        #expect(fixture.add(try fixture.sealed(first, by: fixture.keys)) == nil)
        #expect(try fixture.rules.tally(after: fixture.head(), chain: fixture.chain) == .init(validators: [address]))
        let second = try fixture.sealed(fixture.block(by: address), by: [new])
        #expect(fixture.add(try fixture.sealed(second, by: fixture.keys)) == .header(.brokenRule(.qbftSeals)))
        #expect(fixture.add(second) == nil)
        #expect(fixture.rules.plausibleAuthor(of: second.header, head: genesis, chain: fixture.chain) == address)
        #expect(fixture.rules.settings(after: try fixture.head()).requestTimeout == 7)
        #expect(fixture.rules.blockInterval(after: try fixture.head(), hasTransactions: true) == 5)
        let third = try fixture.block(by: address)
        #expect(fixture.add(try fixture.sealed(third, by: [new])) == .header(.brokenRule(.timestamp)))
        var header = third.header
        header.timestamp += 4
        #expect(fixture.add(try fixture.sealed(Block(header: header, body: third.body), by: [new])) == nil)
    }

    @Test func aLockIsDroppedOnlyIfATransitionInvalidatesItsBlock() throws {
        let old = try QBFTFixture(validators: 4)
        let lock = PreparedBlock(round: 0, block: try old.block(by: old.address(0)), prepares: [])
        let records = Records(old.chain.store, owner: "istanbul")
        try records.put(VotingRecord.name, VotingRecord(height: 1, round: 2, lock: lock).rlp)
        let cases: [(ConfigSection, Bool)] = [
            (["requesttimeoutseconds": 9], true), (["blockperiodseconds": 9], false),
            (replacing(with: old.address(0)), false),
        ]
        for (section, isKept) in cases {
            let rules = try QBFTFixture(validators: 4, sections: ["qbft@1": section]).rules
            let state = try Opening(after: old.head(), old.chain, records, rules, isVoting: true).result.get()
            #expect(state.record.round == 2 && (state.record.lock != nil) == isKept)
        }
    }

    @Test func cliqueChangesItsSignersAndPeriod() throws {
        let store = MemoryStore()
        let first = try CliqueFixture(signers: "ABCD", store: store).grow(by: "A")
        let sections = ["clique@2": replacing(with: CliqueFixture.address("E")), "clique@3": ["blockperiodseconds": 5]]
        let node = try CliqueFixture(signers: "ABCD", store: store, sections: sections)
        func reason(by signer: Character) throws -> ImportError.Reason? {
            node.importer.importBlocks([try node.block(on: node.head(), by: signer)], now: node.now).failure?.error
                .reason
        }
        #expect(try reason(by: "B") == .header(.brokenRule(.unauthorizedSigner)))
        let second = try node.grow(by: "E")
        #expect(try reason(by: "E") == .header(.brokenRule(.timestamp)))
        let third = try node.grow(by: "E")
        #expect(third.header.timestamp == second.header.timestamp + 5)
        try CliqueFixture(signers: "ABCD", sections: sections).add(first, second, third)
        // Old snapshots are deleted, and then computed from the headers.
        var batch = WriteBatch()
        for block in [first, second, third] { batch.delete(.consensus, block.hash.bytes) }
        store.write(batch, durable: false)
        try node.grow(by: "E")
    }
}
