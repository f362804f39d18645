import StarlingBlocks
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite struct OmittedBodyTests {
    @Test(arguments: [nil, [0xc0], [0x80]] as [[UInt8]?])
    func bothDownloadersMatchBodiesByTheirRoots(placeholder: [UInt8]?) throws {
        let blocks = Array(TestChain(length: 12).blocks.filter { BlockQueue.emptyBody($0.header) == nil }.prefix(3))
        let response = EncodedList<BlockBody>(
            encoded: [blocks[0].body.rlp, placeholder, blocks[2].body.rlp].compactMap { $0 })
        let chain = ChainStore(MemoryStore())
        var batch = WriteBatch()
        for block in blocks { batch.put(header: block.header, hash: block.hash, totalDifficulty: 1) }
        batch.put(canonical: blocks[0].hash, number: blocks[0].number, [])
        batch.put(canonical: .zero, number: blocks[2].number, [])
        try chain.store.write(batch, durable: false)

        let ids = blocks.map { BlockID(number: $0.number, hash: $0.hash) }
        let checked = try RecordCheck.run(.bodies(response), RecordDownloader.Request(blocks: ids), chain)
        #expect(checked.isValid && checked.rest == [ids[1]])
        #expect(try chain.body(blocks[2].hash) == blocks[2].body)
        // Only canonical blocks are indexed.
        #expect(
            try blocks.map { try chain.transactionLocation($0.transactions[0].hash)?.number } == [
                blocks[0].number, nil, nil,
            ])

        let task = DownloadTask(id: 1, work: .bodies(response, blocks.map(\.header)))
        guard case .blocks(let found, areAllValid: true) = task.run(on: chain).outcome else {
            Issue.record("the response was refused")
            return
        }
        #expect(found.map(\.0) == [blocks[0], blocks[2]])
    }
}
