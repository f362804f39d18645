import Foundation
import StarlingBlocks
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import Testing

@testable import StarlingHistory

@Suite("Importing files, directories and mirrors", .timeLimit(.minutes(5)))
struct ArchiveImportTests {
    let seed: HistoryNode
    /// It has pruned the blocks below 20.
    let node: HistoryNode

    init() throws {
        seed = try HistoryNode(LocalSwarm(), blocks: 30)
        node = try HistoryNode(LocalSwarm(), blocks: 26)
        _ = try node.chain.dropHistory(below: 20, limit: 100)
    }

    func load(_ arguments: [String], range: Range<UInt64> = 0 ..< .max) async throws {
        let importer = HistoryImporter(node.chain, length: nil, range: range, mode: .offline(node.importer()))
        _ = try await ArchiveImport(importer, directory: node.context.directory, report: node.context.report)
            .run(ArchiveSource.list(arguments))
    }

    @Test func aPublishersDirectoryRestoresARangeAndThenTheRest() async throws {
        try await seed.seed()
        try await load([seed.context.directory.filesPath], range: 6..<16)
        #expect(
            try node.completeBlocks() == Array(6...15) + Array(20...26) && node.hasReported("importing 2 of 4 files"))
        try await load([seed.context.directory.filesPath])
        #expect(try node.completeBlocks() == Array(1...30) && node.hasReported("importing 3 of 4 files"))
        #expect(try ChainHistory(node.chain).firstCompleteBlock() == 0 && node.chain.verifyState() != nil)
    }

    @Test func aDamagedFileIsRefusedByNameAndChangesNothing() async throws {
        let name = try await seed.seed().manifest.files[0].name
        var bytes = try #require(HistoryDirectory.smallFile(seed.context.directory.path(.files, name)))
        bytes[bytes.count * 2 / 3] ^= 1
        try seed.context.directory.write(bytes, as: name, in: .files)
        let error = await #expect(throws: HistoryError.self) { try await load([seed.context.directory.filesPath]) }
        #expect(error?.description.contains("\(name) is damaged") == true)
        #expect(try node.completeBlocks() == Array(20...26) && node.chain.historyStart() == 20)
    }

    @Test func aMissingFileIsReported() async throws {
        try seed.context.directory.remove(await seed.seed().manifest.files[0].name, in: .files)
        try await load([seed.context.directory.filesPath])
        #expect(try node.completeBlocks() == Array(8...30) && node.hasReported("lacks 1 of the files"))
    }

    @Test func rlpBodiesAreCheckedAndExecutedForTheirReceipts() async throws {
        let blocks = try HistoryNode.blocks.get()
        let directory = seed.context.directory
        try directory.write(Block(header: blocks[0].header, body: blocks[1].body).rlp, as: "wrong", in: .files)
        await #expect(throws: HistoryError.self) { try await load([directory.path(.files, "wrong")]) }
        #expect(try node.chain.body(blocks[0].hash) == nil && node.chain.historyStart() == 20)
        try directory.write(blocks.flatMap(\.rlp), as: "right", in: .files)
        try await load([directory.path(.files, "right")])
        #expect(try node.completeBlocks() == Array(1...30) && node.chain.verifyState() != nil)
    }

    @Test(arguments: [
        #"<a href="../">../</a><a href="a-00002-5ec1ffb8.era1">a-000..&gt;</a> <a href='b.era1.sig'>…b8.era1</a>"#,
        #"<A HREF='https://host/x/a%2D00002-5ec1ffb8.era1?download=1'>"#, #"[{"name":"a-00002-5ec1ffb8.era1"}]"#,
        #"<a href="/about">us</a><script>files = [{"name": "a-00002-5ec1ffb8.era1"}]</script>"#,
        "<Key>era/a-00002-5ec1ffb8.era1</Key>", "..%2F..%2Fa-00002-5ec1ffb8.era1\r\n",
    ])
    func indexPagesOfOtherServersAreRead(page: String) {
        let names = Array(MirrorIndex.archives(onPage: Array(page.utf8)).keys)
        #expect(names == ["a-00002-5ec1ffb8.era1"] && names.map(MirrorIndex.epoch) == [16_384..<24_576])
    }

    @Test func checksumsMayHaveNamesPrefixesAndWindowsLineEndings() throws {
        let text =
            "\u{feff}# list\r\n0x\(Hash32.emptyTrieRoot.hex)\r\n\r\n\(Hash32.emptyCodeHash.hex.uppercased()) *./b c.ere\r\n"
        let index = try MirrorIndex(checksums: Array(text.utf8), at: "list")
        #expect(index.accepts(.emptyTrieRoot, for: "a.ere") && index.accepts(.emptyCodeHash, for: "b c.ere"))
        #expect(!index.accepts(.emptyCodeHash, for: "a.ere") && !index.accepts(.emptyTrieRoot, for: "b c.ere"))
        #expect(throws: HistoryError.self) { try MirrorIndex(checksums: Array("<html>".utf8), at: "list") }
    }
}
