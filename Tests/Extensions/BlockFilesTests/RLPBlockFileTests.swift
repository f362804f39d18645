import Foundation
import StarlingBlocks
import StarlingGenesis
import StarlingPrimitives
import StarlingRLP
import StarlingTestIO
import Testing

@testable import StarlingArchives

@Suite("Files of blocks in RLP")
struct RLPBlockFileTests {
    /// Some blocks, which needn't follow each other.
    private static let blocks: [Block] = (1...50 as ClosedRange<UInt64>).map { number in
        var header = NetworkDefinition.devnet().genesis.header(stateRoot: .zero)
        header.number = number
        header.extraData = [UInt8](repeating: UInt8(number), count: Int(number) * 1000)
        return Block(header: header, body: BlockBody())
    }

    private static let bytes = blocks.flatMap(\.rlp)

    private func read(_ bytes: [UInt8]) throws -> (blocks: [Block], error: String?) {
        let directory = TemporaryDirectory()
        return try read(directory.write("blocks", bytes))
    }

    private func read(_ path: String) throws -> (blocks: [Block], error: String?) {
        var blocks: [Block] = []
        do throws(BlockFileError) {
            var file = try BlockFile(path)
            while let next = try file.next() { blocks.append(next.block) }
            return (blocks, nil)
        } catch {
            return (blocks, error.description.replacing(path, with: "FILE"))
        }
    }

    @Test func allBlocksAreRead() throws {
        let whole = try read(Self.bytes)
        #expect(whole.error == nil && whole.blocks == Self.blocks)
    }

    /// A part of a file has a part of the blocks, and says so.
    @Test func whatIsCutOrDamagedSaysWhere() throws {
        let first = Self.blocks[0].rlp.count
        let cut = try read(Self.bytes.dropLast())
        #expect(cut.blocks.count == 49 && cut.error?.contains("FILE ends in the middle of the block at byte") == true)
        let more = try read(Self.blocks[0].rlp + [1, 2, 3])
        #expect(more.blocks.count == 1 && more.error?.hasPrefix("FILE has valid blocks up to byte \(first),") == true)
        let huge = try read([0xfb, 0x7f, 0xff, 0xff, 0xff] + [UInt8](repeating: 0, count: 100))
        #expect(huge.error == "FILE has no valid block at byte 0: its length prefix claims 2147483652 bytes")
        #expect(try read([UInt8](repeating: 0xff, count: 100)).error?.contains("no valid block at byte 0") == true)
        #expect(try read([]).error == "FILE is empty: there are no blocks to read")
        #expect(try read(Array("{}".utf8)).error?.hasPrefix("FILE is not a block file") == true)
    }

    /// Endless input is refused after its first bytes.
    @Test func aDeviceIsNoFileOfBlocks() throws {
        #expect(try read("/dev/zero").error?.hasPrefix("FILE is not a block file") == true)
    }
}
