import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingFiles
import StarlingGenesis
import StarlingKeyValue
import StarlingLab
import StarlingPrimitives
import StarlingScenarios
import StarlingStorage
import StarlingTestIO
import Testing

@testable import StarlingCommandSupport
@testable import StarlingLabCommands
@testable import StarlingNodeCommands
@testable import StarlingToolCommands

@Suite("Commands keep the data that they don't replace")
final class OverwriteGuardTests {
    private let temporary = TemporaryDirectory()
    private var directory: String { temporary.path + "/" }

    @Test func anEmptyCrawlKeepsAnEarlierOne() throws {
        let crawl = CrawlRun(file: directory + "nodes.json", asksForClients: false)
        for text in ["first", "second"] { try crawl.write([], Array(text.utf8)) }
        #expect(try String(contentsOfFile: crawl.file, encoding: .utf8) == "first")
    }

    @Test func anEditedPlaybookIsKept() throws {
        let playbook = ChaosPlaybook(seed: 7, consensus: ["clique"])
        let path = try ChaosCampaign.save(playbook, prefix: directory)
        try AtomicFile.write("edited".utf8, to: path)
        let copy = directory + "chaos-7-2.json5"
        for _ in 0..<2 { #expect(try ChaosCampaign.save(playbook, prefix: directory) == copy) }
        #expect(try [path, copy].map { try String(contentsOfFile: $0, encoding: .utf8) } == ["edited", playbook.text])
    }

    @Test(arguments: [UInt64.max, 100_000]) func aStateDumpDoesNotReplaceAnArchive(statesKept: UInt64) throws {
        var chain = ChainStore(MemoryStore())
        chain.statesKept = statesKept
        let genesis = try GenesisState.commit(NetworkDefinition.named("devnet").genesis, into: chain)
        var state = try WorldState(after: genesis.hash, in: chain)
        var batch = WriteBatch()
        let executed = BlockID(number: 1, hash: .emptyCodeHash)
        try chain.put(state.commit(), after: executed, parent: genesis.hash, isHead: true, into: &batch)
        try chain.store.write(batch, durable: false)
        var header = Header()
        header.number = 2
        let head = ChainHead(hash: .emptyListHash, header: header, totalDifficulty: 0)
        try AtomicFile.write(#"{"accounts": {}}"#.utf8, to: directory + "state.json")
        let file = try StateFile(directory + "state.json")

        #expect(throws: SetupError.self) { try file.load(into: chain, after: head) }
        #expect(try chain.stateHead()?.block == executed)
        chain.statesKept = StateHead.rowsKept
        try file.load(into: chain, after: head)
        #expect(try chain.stateHead()?.block.number == 2)
    }
}
