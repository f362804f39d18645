import Foundation
import StarlingArchives
import StarlingBencode
import StarlingBlocks
import StarlingDHT
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTorrent
import Testing

@testable import StarlingCommandSupport
@testable import StarlingHistory

/// The data directories in Tests/Support/Formats/2-history.
@Suite("Senders, incoming state, history files and shards of an earlier release")
struct HistoryFolderTests {
    @Test("a database has its blocks, receipts, senders and states", arguments: ["publisher", "holder"])
    func database(node: String) throws {
        try OldHistory.open(node) { old in
            let chain = old.chain
            try Self.checkBlocks(old)
            try Self.checkState(old)
            for (number, expected) in old.facts.blocks.enumerated() {
                let hash = try #require(Hash32(hex: expected.hash))
                let account = try #require(try chain.state(after: hash).account(old.contract))
                #expect(account.balance == UInt256(expected.balance))
                let senders = try SenderTable(chain).senders(of: BlockID(number: UInt64(number), hash: hash)) ?? []
                #expect(senders.map { "0x" + $0.hex } == expected.transactions.map(\.from), "block \(number)")
            }
        }
    }

    @Test("a publisher keeps its name and reuses its files") func publisher() throws {
        try OldHistory.open("publisher") { old in
            let name = HistoryName(try old.directory.signingKey().publicKey)
            #expect(name.description == old.facts.name)
            let manifest = try Self.manifest(old)
            let recorded = try ExportRecords(directory: old.directory).all.flatMap(\.allFiles).filter {
                try $0.isCanonical(in: old.chain) == true
                    && old.directory.infoHash(of: $0.name, in: .files) == $0.infoHash
            }
            #expect(Set(recorded) == Set(manifest.allFiles))
            try Self.checkFiles(manifest, in: old.directory.filesPath, old.facts)
        }
    }

    @Test("a new holder computes the shards that the manifest lists") func newShards() throws {
        try OldHistory.open("publisher") { old in
            let manifest = try Self.manifest(old)
            let scratch = try old.directory.scratch()
            for file in manifest.allFiles {
                for (index, hash) in file.shards.enumerated() {
                    let name = file.shardName(index)
                    try manifest.layout.code.writeShards(
                        of: old.directory.path(.files, file.name), to: [index: "\(scratch)/\(name)"])
                    #expect(try Metainfo.ofFile(name, in: scratch).infoHash == hash, "\(name)")
                }
            }
        }
    }

    @Test("a holder keeps its shards, and they restore the files") func holder() throws {
        try OldHistory.open("holder") { old in
            let manifest = try Self.manifest(old)
            let node = try KeyFile.read(old.path + "/nodekey").publicKey.nodeID
            let share = try #require(HistoryShare("1/1"))
            #expect(share.indices(of: node, in: manifest.layout) == old.facts.shards)
            let scratch = try old.directory.scratch()
            for file in manifest.allFiles {
                let paths = old.facts.shards.map {
                    old.directory.path(.shards, "\(file.shards[$0].hex)/\(file.shardName($0))")
                }
                try ErasureCode.restore(from: paths, to: "\(scratch)/\(file.name)")
            }
            try Self.checkFiles(manifest, in: scratch, old.facts)
        }
    }

    @Test("a state that was imported before a crash is adopted") func incomingState() throws {
        try OldHistory.open("interrupted") { old in
            #expect(try old.chain.stateHead()?.block.number == 0)
            let incoming = try #require(try IncomingState(of: old.chain))
            // Each step copies one table. The bound only prevents a hang.
            for _ in 0..<100 {
                if try incoming.adopt(maxBytes: 1 << 20) != nil { break }
            }
            #expect(try IncomingState(of: old.chain) == nil)
            try Self.checkBlocks(old)
            try Self.checkState(old)
        }
    }

    @Test("a published state snapshot is imported") func snapshot() throws {
        try OldHistory.open("interrupted") { old in
            let file = try #require(old.facts.cids.keys.first { $0.hasSuffix(".snapshot") })
            let path = OldHistory.source.path + "/publisher/history/files/" + file
            let imported = try StateSnapshot.import(path, into: old.chain)
            #expect(imported != nil)
            try Self.checkState(old)
        }
    }

    private static func manifest(_ old: OldHistory) throws -> HistoryManifest {
        let name = try #require(HistoryName(old.facts.name))
        let manifest = try #require(SignedManifest.stored(name, in: old.directory)).manifest
        #expect(manifest.genesis == Hash32(hex: old.facts.blocks[0].hash))
        #expect(Set(manifest.allFiles.map(\.name)) == Set(old.facts.cids.keys))
        return manifest
    }

    private static func checkFiles(_ manifest: HistoryManifest, in path: String, _ facts: OldHistory.Facts) throws {
        for file in manifest.allFiles {
            let cid = try CID(ofFile: "\(path)/\(file.name)").description
            #expect(cid == facts.cids[file.name])
            #expect(cid == file.cid)
        }
        var blocks: [FiledBlock] = []
        for entry in manifest.files {
            var file = try BlockFile("\(path)/\(entry.name)")
            while let next = try file.next() { blocks.append(next) }
        }
        #expect(blocks.count == facts.blocks.count)
        for (filed, expected) in zip(blocks, facts.blocks) { compare(filed.block, filed.receipts ?? [], expected) }
    }

    private static func checkBlocks(_ old: OldHistory) throws {
        let chain = old.chain
        for (number, expected) in old.facts.blocks.enumerated() {
            let hash = try #require(Hash32(hex: expected.hash))
            #expect(try chain.header(number: UInt64(number))?.hash == hash)
            let block = try #require(try chain.block(hash))
            compare(block, try chain.receipts(hash) ?? [], expected)
            for (index, transaction) in block.transactions.enumerated() {
                let location = try #require(try chain.transactionLocation(transaction.hash))
                #expect(location.blockHash == hash && location.index == index)
            }
        }
    }

    private static func compare(_ block: Block, _ receipts: [Receipt], _ expected: OldHistory.BlockFacts) {
        let hashes: [String] = block.transactions.map { "0x" + $0.hash.hex }
        let topics: [[String]] = receipts.map { receipt in receipt.logs.flatMap(\.topics).map { "0x" + $0.hex } }
        #expect(block.hash == Hash32(hex: expected.hash))
        #expect(hashes == expected.transactions.map(\.hash))
        #expect(receipts.map(\.cumulativeGasUsed) == expected.transactions.map(\.cumulativeGasUsed))
        #expect(topics == expected.transactions.map(\.topics))
    }

    private static func checkState(_ old: OldHistory) throws {
        let expected = try #require(old.facts.blocks.last)
        let head = try #require(try old.chain.head())
        #expect(head.hash == Hash32(hex: expected.hash))
        #expect(try old.chain.stateHead()?.block.hash == head.hash)
        #expect(try old.chain.verifyState() != nil)
        let state = try old.chain.state(after: head.hash)
        let account = try #require(try state.account(old.contract))
        #expect(account.balance == UInt256(expected.balance))
        let code: String = Hex.encode(try state.code(account.codeHash) ?? [])
        #expect("0x" + code == old.facts.code)
        for (index, value) in old.facts.slots.enumerated() {
            let slot = Keccak256.hash([UInt8](repeating: 0, count: 31) + [UInt8(index)])
            #expect(try state.slot(slot, of: old.contract) == [value])
        }
    }
}
