import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestIO
import StarlingTestVectors
import Testing

@testable import StarlingArchives

@Suite("Archives of blocks: era1")
struct EraFileTests {
    private func withFile<Value>(_ bytes: [UInt8], _ body: (String) throws -> Value) throws -> Value {
        let directory = TemporaryDirectory()
        return try body(directory.write("blocks", bytes))
    }

    private func blocks(_ file: BlockFile) throws -> [FiledBlock] {
        var (file, blocks) = (file, [FiledBlock]())
        while let block = try file.next() { blocks.append(block) }
        return blocks
    }

    private func archive(_ blocks: [(Block, [Receipt])], from total: UInt256 = 0) -> (bytes: [UInt8], root: Hash32) {
        var (writer, bytes, total) = (EraWriter(), [UInt8](), total)
        for (block, receipts) in blocks {
            total = total &+ block.header.difficulty
            bytes += writer.append(block, receipts: receipts, totalDifficulty: total)
        }
        let end = writer.finish()
        return (bytes + end.bytes, end.root)
    }

    /// Computed with Python's hashlib.
    @Test func accumulatorOfThree() {
        func hash(_ byte: UInt8) -> Hash32 { Hash32([UInt8](repeating: byte, count: 32)) ?? .zero }
        var accumulator = HeaderAccumulator()
        accumulator.append(hash(1), totalDifficulty: 5)
        accumulator.append(hash(2), totalDifficulty: UInt256(limbs: (0, 64, 0, 0)))
        accumulator.append(hash(3), totalDifficulty: 7)
        #expect(accumulator.root.hex == "cce1e71714b8d91fe94fd0e1bc2439969208f9535bc2256638a79914b14b7420")
    }

    @Test func framesAndChecksums() throws {
        // RFC 3720, appendix B.4, and the usual check value.
        #expect([UInt8](repeating: 0, count: 32).withUnsafeBytes(CRC32C.sum) == 0x8a91_36aa)
        #expect(Array("123456789".utf8).withUnsafeBytes(CRC32C.sum) == 0xe306_9283)
        var random = NodeRandom(seed: 1)
        for content in [[], [1, 2, 3], [UInt8](repeating: 7, count: 200_000), random.bytes(70_000)] {
            var stream = SnappyFrames.compress(content)
            #expect(try SnappyFrames.decompress(stream[...], limit: 1 << 20) == content)
            guard !content.isEmpty else { continue }
            #expect(throws: SnappyFrames.Failure.tooLarge(limit: 2)) {
                try SnappyFrames.decompress(stream[...], limit: 2)
            }
            #expect(throws: SnappyFrames.Failure.malformed) {
                try SnappyFrames.decompress(stream.dropLast(), limit: 1 << 20)
            }
            stream[15] ^= 1
            #expect(throws: SnappyFrames.Failure.wrongChecksum) {
                try SnappyFrames.decompress(stream[...], limit: 1 << 20)
            }
        }
    }

    @Test(
        "mainnet's first blocks go into an archive, and from there into a chain",
        .enabled(if: TestVectors.isPresent, "no vectors"))
    func mainnet() throws {
        var headers = RLPReader(try TestVectors.data("05-mainnet-samples/mainnet-headers-0-6143.rlp.gz"))
        var bodies = RLPReader(try TestVectors.data("05-mainnet-samples/mainnet-bodies-0-6143.rlp.gz"))
        var blocks: [(Block, [Receipt])] = []
        while !headers.isAtEnd {
            blocks.append((Block(header: try Header(from: &headers), body: try BlockBody(from: &bodies)), []))
        }
        let (bytes, root) = archive(blocks)
        let read = try withFile(bytes) { path in
            let file = try BlockFile(path)
            guard case .era(let era) = file else { throw BlockFileError("no archive") }
            #expect(era.first == 0 && era.count == blocks.count && era.root == root)
            return try self.blocks(file)
        }
        #expect(read.map(\.block) == blocks.map(\.0))
        let packed = try withFile(bytes) { path in
            _ = try TestProcess.run(["gzip", "-1", path])
            return try self.blocks(BlockFile(path + ".gz"))
        }
        #expect(packed.map(\.block) == read.map(\.block))
        let genesis = try NetworkDefinition.named("mainnet").genesis
        let store = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: store)
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: nil)
        let outcome = importer.importBlocks(
            read.dropFirst().map(\.block), known: .checkedBodies, now: Instant(unixSeconds: 2_000_000_000))
        #expect(outcome.failure == nil && outcome.newHead?.number == 6_143)
        #expect(outcome.newHead?.totalDifficulty == read.last?.totalDifficulty)
    }

    /// Real Sepolia blocks, with transactions and receipts.
    private func sepolia() throws -> [(Block, [Receipt])] {
        var headers = RLPReader(try TestVectors.data("05-mainnet-samples/sepolia-172032-174079-headers.rlp.gz"))
        let full = try TestVectors.json("05-mainnet-samples/sepolia-172032-174079-blocks-with-tx.json.gz")
        let found = Dictionary(uniqueKeysWithValues: (full.array ?? []).map { ($0["number"]?.uint64, $0) })
        var blocks: [(Block, [Receipt])] = []
        while !headers.isAtEnd {
            let header = try Header(from: &headers)
            guard header.number >= 174_000 else { continue }
            guard let entry = found[header.number] else {
                blocks.append((Block(header: header, body: BlockBody()), []))
                continue
            }
            var receipts = RLPReader(try #require(entry["receipts"]?.bytes))
            let body = try BlockBody(rlp: try #require(entry["body"]?.bytes))
            blocks.append((Block(header: header, body: body), try receipts.readList(of: Receipt.self)))
        }
        return blocks
    }

    @Test("each kind of damage has its sentence", .enabled(if: TestVectors.isPresent, "no vectors"))
    func damage() throws {
        let blocks = try sepolia()
        func failure(_ bytes: [UInt8]) throws -> String? {
            try withFile(bytes) { path in
                do throws(BlockFileError) {
                    var file = try BlockFile(path)
                    var count = 0
                    while try file.next() != nil { count += 1 }
                    return count == blocks.count ? nil : "\(count) blocks"
                } catch {
                    return error.description
                }
            }
        }
        let whole = archive(blocks, from: 1_000).bytes
        #expect(try failure(whole) == nil)
        #expect(try failure(Array(whole.dropLast(whole.count / 2)))?.contains("it is truncated or damaged") == true)
        var other = whole
        other[60] ^= 1
        #expect(try failure(other) != nil)
        var changed = blocks
        changed[10] = (Block(header: blocks[10].0.header, body: BlockBody(ommers: [blocks[0].0.header])), blocks[10].1)
        #expect(try failure(archive(changed).bytes)?.contains("block 174010 is damaged") == true)
        changed = blocks
        changed[10].1 = []
        #expect(try failure(archive(changed).bytes)?.contains("don't match the receipts root") == true)
        changed = blocks
        changed.remove(at: 5)
        #expect(try failure(archive(changed).bytes)?.contains("doesn't follow the previous block") == true)
    }

    private static let archives = ProcessInfo.processInfo.environment["TEST_STARLING_ERA1"]

    @Test(
        "real archives are whole",
        .enabled(if: archives != nil, "only with TEST_STARLING_ERA1, a directory of era1 files"))
    func realArchives() throws {
        let folder = try #require(Self.archives)
        for name in try FileManager.default.contentsOfDirectory(atPath: folder) where name.hasSuffix(".era1") {
            let file = try BlockFile(folder + "/" + name)
            guard case .era(let era) = file else { throw BlockFileError("no archive") }
            #expect(name.hasSuffix("-\(era.root.hex.prefix(8)).era1"))
            #expect(try blocks(file).count == era.count)
        }
    }
}
