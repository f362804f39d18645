import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingRocksStore
import StarlingStorage
import Testing

@testable import StarlingCommandSupport
@testable import StarlingNodeCommands
@testable import StarlingQBFT

/// Data folders of earlier releases: Tests/Support/Formats/README.md.
@Suite("What an earlier release has stored opens whole")
struct FolderTests {
    static let names = ["1-clique", "2-clique", "2-qbft", "2-indexes", "2-signing", "2-former-key"]

    private static func folder(_ old: OldFolder, _ say: @escaping (String) -> Void = { _ in }) -> ChainFolder {
        ChainFolder(path: old.path + "/chain", columns: NodeCore.columns + EthConfiguration.columns, say: say)
    }

    private static func open(_ old: OldFolder) throws -> RocksStore {
        try #require(try folder(old).open(isStopped: { false }))
    }

    @Test("with its blocks, balances, receipts, votes and peers", arguments: names) func contents(name: String) throws {
        let old = try OldFolder(name)
        // The second time, there is nothing to take over.
        for _ in 0..<2 {
            let store = try Self.open(old)
            defer { store.close() }
            let chain = ChainStore(store)
            try GenesisState.commit(old.genesis, into: chain)
            let head = try #require(try chain.head())
            #expect(head.hash == Hash32(hex: old.facts.head) && head.number == old.facts.number)
            try Self.checkAccounts(chain, head, old.facts)
            try Self.checkReceipts(chain, old.facts)
            try Self.checkBranches(chain)
            _ = try #require(try chain.verifyState())
            try Self.checkConsensus(chain, head, old.genesis, name: name)
            var peers = 0
            try store.scan(Column("peers")) { _, _ in
                peers += 1
                return true
            }
            #expect(peers > 0)
        }
    }

    private static func account(_ address: String) throws -> Hash32 {
        Keccak256.hash(try #require(Address(hex: address)).bytes)
    }

    private static func checkAccounts(_ chain: ChainStore, _ head: ChainHead, _ facts: OldFolder.Facts) throws {
        let state = try chain.state(after: head.hash)
        for (address, values) in facts.accounts {
            let account = try #require(try state.account(try account(address)))
            #expect(
                account.balance == UInt256(values[0]) && account.nonce == UInt64(values[1].dropFirst(2), radix: 16)
            )
        }
        let contract = try account(facts.contract)
        #expect(
            try Hex.encode(state.code(try #require(try state.account(contract)).codeHash) ?? [])
                == facts.code.dropFirst(2))
        #expect(try state.slot(Keccak256.hash([UInt8](repeating: 0, count: 31) + [1]), of: contract) == [7])
        let second = try account("0x844ebad609b3149be7faeec49343ff5be9df12a1")
        for (number, balance) in facts.earlier {
            let hash = try #require(try chain.canonicalHash(UInt64(number) ?? .max))
            #expect(try chain.state(after: hash).account(second)?.balance == UInt256(balance))
        }
    }

    private static func checkReceipts(_ chain: ChainStore, _ facts: OldFolder.Facts) throws {
        #expect(facts.receipts.count > 2)
        for (transaction, expected) in facts.receipts {
            let hash = try #require(Hash32(hex: transaction))
            let location = try #require(try chain.transactionLocation(hash))
            #expect(
                location.blockHash == Hash32(hex: expected[0])
                    && location.index == Int(expected[1].dropFirst(2), radix: 16))
            let receipt = try #require(try chain.receipts(location.blockHash))[location.index]
            #expect(receipt.cumulativeGasUsed == UInt64(expected[2].dropFirst(2), radix: 16))
            #expect(try chain.block(location.blockHash)?.transactions[location.index].hash == hash)
        }
    }

    /// The state of each block can be read and proved, on side branches too. So each of them can still become the chain.
    private static func checkBranches(_ chain: ChainStore) throws {
        var hashes: [Hash32] = []
        try chain.store.scan(.headers) { key, _ in
            hashes += [Hash32(key[8...])].compactMap(\.self)
            return true
        }
        for hash in hashes {
            var tries = try StateTries(try chain.state(after: hash), rebuilding: true)
            #expect(try tries.rootHash() == chain.header(hash)?.stateRoot)
        }
    }

    private static func checkConsensus(_ chain: ChainStore, _ head: ChainHead, _ genesis: Genesis, name: String) throws
    {
        let candidate = try #require(Address(hex: "0x" + String(repeating: "ab", count: 20)))
        if let rules = QBFTRules(genesis) {
            #expect(try rules.validators(after: head, chain: chain).all.count == 2)
            // What this validator must not contradict.
            let records = Records(chain.store, owner: QBFT.name.name)
            let record = try VotingRecord(rlp: try #require(try records.get(VotingRecord.name)))
            #expect(record.height == head.number + 1)
            // Both were in round 1. The older release stored the round that it had entered, the newer one the round that it had left.
            #expect(name == "2-qbft" ? record.round > 0 : record.round == 0)
            let tally = try #require(try chain.store.get(head.hash.bytes, in: .consensus))
            #expect(try ValidatorTally(rlp: tally).votes.map(\.subject) == [candidate])
        } else {
            let rules = try #require(CliqueRules(chainConfig: genesis.config))
            let snapshot = try rules.snapshot(at: head, chain: chain)
            #expect(snapshot.signers.count == 3 && snapshot.hash == head.hash && !snapshot.recents.isEmpty)
            // The program that wrote format 1 could not vote.
            #expect(snapshot.votes.map(\.subject) == (name == "1-clique" ? [] : [candidate]))
        }
    }

    @Test("and stays as it was if the user stops it, or the disk fails") func interruption() throws {
        let old = try OldFolder("1-clique")
        let before = try RocksStore.tables(in: old.path + "/chain")
        var lines: [String] = []
        #expect(try Self.folder(old) { lines.append($0) }.open(isStopped: { true }) == nil)
        #expect(lines.count == 2 && lines[1].contains("the database is unchanged"))
        #expect(try RocksStore.tables(in: old.path + "/chain") == before)
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: old.path).filter { $0.hasPrefix("chain") } == ["chain"])
        let store = try Self.open(old)
        defer { store.close() }
        #expect(try ChainStore(store).head()?.number == old.facts.number)
    }

    @Test("but one of a later release is refused, with the version to run") func laterFormat() throws {
        let old = try OldFolder("2-clique")
        let path = old.path + "/chain"
        let store = try RocksStore.open(
            path: path, columns: NodeCore.columns + EthConfiguration.columns + [Column("moons")])
        var batch = WriteBatch()
        batch.put(.metadata, Array("identity".utf8), [0xc3, 3, 1, 2])
        batch.put(.metadata, Array("program".utf8), Array("0.7.1".utf8))
        try store.write(batch, durable: true)
        store.close()
        let error = #expect(throws: SetupError.self) { try Self.folder(old).open(isStopped: { false }) }
        let text = "\(error.map { "\($0)" } ?? "")"
        #expect(text.contains("run Starling 0.7.1 or later") && !text.contains("remove"))
    }
}
