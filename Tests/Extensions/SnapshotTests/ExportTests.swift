import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestIO
import Testing

@testable import StarlingArchives

@Suite("Exporting a state snapshot")
struct ExportTests {
    @Test func theBytesDependOnlyOnTheBlockEvenIfItsStateIsPrunedMeanwhile() throws {
        var source = try TestChain()
        let scratch = TemporaryDirectory()
        let atHead = try scratch.export(source.chain)
        try source.grow(by: 5)
        let chain = source.chain
        let whileImporting = try scratch.export(chain, block: 3) { _, _, _ in
            (try? source.grow(by: source.headers.count < 210 ? 30 : 0)) != nil
        }
        #expect(whileImporting == atHead)
        #expect(refusal { try scratch.export(chain, block: 3) }.hasSuffix("choose a block from 63 to 218"))
    }

    @Test func theDefaultIsTheFinalizedBlockOrElseTheHead() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        #expect(try scratch.export(source.chain) == scratch.export(source.chain, block: 3))
        let behind = try source.follower()
        try scratch.load(try scratch.export(source.chain, block: 1), into: behind)
        var batch = WriteBatch()
        batch.put(.finalized, source.headers[2].hash)
        for chain in [source.chain, behind] { try chain.store.write(batch, durable: false) }
        #expect(try scratch.export(source.chain) == scratch.export(source.chain, block: 2))
        #expect(try scratch.export(behind) == scratch.export(source.chain, block: 1))
        #expect(refusal { try scratch.export(source.chain, block: 4) }.hasSuffix("from 0 to 3"))
    }

    @Test func noFileRemainsAfterAnInterruptionOrFromADamagedDatabase() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        #expect(refusal { try scratch.export(source.chain) { _, share, _ in share < 0.5 } }.hasPrefix("interrupted"))
        var batch = WriteBatch()
        batch.put(slot: [100], at: TestChain.hash("slot 1"), of: TestChain.hash("account 4"))
        try source.chain.store.write(batch, durable: false)
        #expect(refusal { try scratch.export(source.chain) }.contains("the state of block 3 doesn't match its root"))
        batch.deleteState()
        try source.chain.store.write(batch, durable: false)
        #expect(refusal { try scratch.export(source.chain) }.contains("no complete state"))
        #expect(scratch.names.isEmpty)
    }

    @Test func aLargeStorageIsSplitAndSharedBytecodeIsWrittenOnce() throws {
        let source = try TestChain(slots: [1_000, 1, 1, 1, 1, 1, 1], blocks: 1)
        let scratch = TemporaryDirectory()
        let file = try scratch.export(source.chain)
        #expect(try #require(pieces(of: file).map(\.count).max()) < 4_000)
        #expect(file.ranges(of: [UInt8](repeating: 1, count: 40)).count == 1)
    }
}
