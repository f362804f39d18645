import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTestIO
import StarlingTrie
import Testing

@testable import StarlingArchives

@Suite("Archives of blocks: ere")
struct EreFileTests {
    private typealias Entry = (type: UInt16, content: [UInt8])

    /// Stores a chain with these difficulties. Its odd blocks have a transaction with a log.
    private func chain(_ difficulties: [UInt256], hasReceipts: Bool = true) throws -> (ChainStore, [FiledBlock]) {
        let key = try PrivateKey([UInt8](repeating: 1, count: 32))
        var (batch, blocks, total) = (WriteBatch(), [FiledBlock](), UInt256(0))
        for (number, difficulty) in zip(UInt64(0)..., difficulties) {
            var (header, body, receipts) = (Header(), BlockBody(), [Receipt]())
            if number % 2 == 1 {
                let transfer = DynamicFeeTransaction(
                    chainID: 1, nonce: number, maxPriorityFeePerGas: 1, maxFeePerGas: 1, gasLimit: 21_000, to: .zero,
                    value: 1)
                body = BlockBody(transactions: [transfer.signed(by: key)])
                let log = Log(address: .zero, topics: [.zero], data: [1])
                receipts = [Receipt(type: 2, status: .succeeded, cumulativeGasUsed: number, logs: [log])]
            }
            (header.number, header.difficulty, header.parentHash) = (
                number, difficulty, blocks.last?.block.hash ?? .zero
            )
            header.ommersHash = Keccak256.hash([0xc0])
            header.transactionsRoot = OrderedTrie.root(of: body.transactions.map(\.encoded))
            header.receiptsRoot = OrderedTrie.root(of: receipts.map(\.consensusEncoding))
            total = total &+ difficulty
            let block = Block(header: header, body: body)
            batch.put(block: block, receipts: hasReceipts ? receipts : nil, totalDifficulty: total)
            batch.putCanonical(block)
            blocks.append(FiledBlock(block: block, receipts: receipts, totalDifficulty: total))
        }
        let store = MemoryStore()
        store.write(batch, durable: false)
        return (ChainStore(store), blocks)
    }

    private func export(_ numbers: ClosedRange<UInt64>, of chain: ChainStore) throws -> ([UInt8], EreWriter) {
        var (writer, bytes) = (try EreWriter(numbers, of: chain), [UInt8]())
        while let chunk = try writer.next() { bytes += chunk }
        return (bytes, writer)
    }

    private func read(_ bytes: [UInt8]) throws -> [FiledBlock] {
        let directory = TemporaryDirectory()
        let path = try directory.write("blocks", bytes)
        var (file, blocks) = (try BlockFile(path), [FiledBlock]())
        while let block = try file.next() { blocks.append(block) }
        return blocks
    }

    /// The entries between the version and the index.
    private func entries(_ bytes: [UInt8]) -> [Entry] {
        var (entries, rest) = ([Entry](), bytes.dropFirst(8))
        while let head = EraEntryHead(Array(rest.prefix(8))), let type = head.type, type != .dynamicBlockIndex {
            entries.append((type.rawValue, Array(rest.dropFirst(8).prefix(head.count))))
            rest = rest.dropFirst(8 + head.count)
        }
        return entries
    }

    /// A file with these entries, and an index that is built from the specification rather than by the writer.
    private func file(_ entries: [Entry], first: UInt64 = 0, slots: [UInt16] = [3, 4, 10, 6, 11]) -> [UInt8] {
        var (bytes, positions) = ([0x65, 0x32, 0, 0, 0, 0, 0, 0] as [UInt8], [UInt16: [Int]]())
        for (type, content) in entries {
            positions[type, default: []].append(bytes.count)
            bytes += type.bytes + UInt32(content.count).bytes + [0, 0] + content
        }
        let columns = slots.compactMap { positions[$0] }
        let count = columns.map(\.count).min() ?? 0
        let offsets = (0..<count).flatMap { block in columns.flatMap { ($0[block] - bytes.count).bytes } }
        let index = first.bytes + offsets + columns.count.bytes + count.bytes
        return bytes + [0x67, 0x32] + UInt32(index.count).bytes + [0, 0] + index
    }

    /// Clique, QBFT, across the merge, after it, and a genesis block without difficulty on a chain with difficulties.
    @Test(arguments: [[1, 2, 1, 2], [1, 1, 1, 1], [9, 9, 0, 0], [0, 0, 0, 0], [0, 2, 2, 2]] as [[UInt256]])
    func everyRangeRoundTrips(_ difficulties: [UInt256]) throws {
        let (store, blocks) = try chain(difficulties)
        for (first, last) in (0...3).flatMap({ first in (first...3).map { (first, $0) } }) {
            let (bytes, writer) = try export(UInt64(first)...UInt64(last), of: store)
            let (found, expected) = (try read(bytes), blocks[first...last])
            let hasTotals = difficulties[first...last].contains { !$0.isZero }
            #expect(found.map(\.block) == expected.map(\.block) && found.map(\.receipts) == expected.map(\.receipts))
            #expect(found.map(\.totalDifficulty) == expected.map { hasTotals ? $0.totalDifficulty : nil })
            #expect(bytes == file(entries(bytes), first: UInt64(first)))
            #expect(writer.checksum == SHA256.hash(bytes))
            #expect(writer.name(network: "a") == "a-00000-\(blocks[last].block.hash.hex.prefix(8))-noproofs.ere")
        }
    }

    @Test func theAccumulatorEndsAtTheMerge() throws {
        let (store, blocks) = try chain([9, 9, 0])
        var expected = HeaderAccumulator()
        expected.append(blocks[0].block.hash, totalDifficulty: 9)
        expected.append(blocks[1].block.hash, totalDifficulty: 18)
        let found = entries(try export(0...2, of: store).0)
        #expect(found.map(\.type) == [3, 3, 3, 4, 4, 4, 10, 10, 10, 6, 6, 6, 7])
        #expect(found.last?.content == expected.root.bytes)
    }

    @Test(arguments: [0, 2] as [UInt64])
    func otherProfilesAreRead(_ last: UInt64) throws {
        let (store, blocks) = try chain([9, 9, 0])
        let whole = entries(try export(0...last, of: store).0)
        let expected = blocks.prefix(Int(last) + 1).map(\.block)
        for omitted in [[10], [7], [6, 7], [10, 6, 7]] as [[UInt16]] {
            let found = try read(file(whole.filter { !omitted.contains($0.type) }))
            #expect(found.map(\.block) == expected && (found[0].receipts == nil) == omitted.contains(10))
        }
        var extended = whole
        extended.insert(contentsOf: expected.map { _ in (11, [1]) } + [(0x1234, [2])], at: 3 * expected.count)
        #expect(try read(file(extended, slots: [3, 4, 10, 11, 6])).map(\.block) == expected)
    }

    @Test func eachKindOfDamageIsReported() throws {
        let bytes = try export(0...3, of: chain([9, 9, 9, 0]).0).0
        let whole = entries(bytes)
        func expect(_ text: String, _ bytes: [UInt8]) {
            let error = #expect(throws: BlockFileError.self) { try read(bytes) }
            #expect(error?.description.contains(text) == true, "\(text)")
        }
        func changed(_ change: (inout [Entry]) -> Void) -> [UInt8] {
            var entries = whole
            change(&entries)
            return file(entries)
        }
        expect("truncated or damaged", bytes.dropLast())
        expect("but the file has", bytes + [0])
        expect("doesn't follow the previous block", changed { $0.swapAt(1, 2) })
        let other = entries(try export(0...3, of: chain([8, 9, 9, 0]).0).0)
        expect("block 1 doesn't follow", file(([other[0]] + whole[1..<12])))
        expect("block 3 doesn't follow", changed { $0[15].content[0] += 1 })
        expect("total difficulty of block 0 is malformed", changed { $0[12].content.removeLast() })
        expect("block 1 is damaged: broken rule", changed { $0[5] = $0[7] })
        expect("don't match the receipts root", changed { $0[9] = $0[11] })
        expect("block 0 is malformed", changed { $0[8] = $0[9] })
        expect("accumulator doesn't match", changed { $0[16].content[0] ^= 1 })
        expect("4 headers, but 3 entries of type body", changed { $0.remove(at: 4) })
        expect("out of place", changed { $0.append($0[16]) })
        expect("more than 8192 blocks", file(Array(repeating: (3, []), count: 8_193)))
        expect("index doesn't match", file(whole, first: 1))
        expect("index doesn't match", file(whole, slots: [3, 4, 4, 6]))
        // The last block's last offset.
        var moved = bytes
        moved[moved.count - 24] ^= 8
        expect("index doesn't match", moved)
    }

    @Test func incompleteHistoryIsRefused() throws {
        let (store, _) = try chain([1, 1], hasReceipts: false)
        #expect(try read(export(0...0, of: store).0).first?.receipts == [])
        for (last, text) in [(1, "receipts of block 1"), (2, "header of block 2"), (.max, "limit is 8192")]
            as [(UInt64, String)]
        {
            let error = #expect(throws: BlockFileError.self) { try export(0...last, of: store) }
            #expect(error?.description.contains(text) == true)
        }
    }
}
