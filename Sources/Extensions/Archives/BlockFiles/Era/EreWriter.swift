import CLibCrypto
import StarlingBlocks
import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP
package import StarlingStorage

/// Produces an ere file from a range of canonical blocks, chunk by chunk, in go-ethereum's `noproofs` profile.
///
///     var writer = try EreWriter(0...8191, of: chain)
///     while let bytes = try writer.next() { try file.write(bytes) }
///     try file.finish(as: writer.name(network: "sepolia"))
///
/// The format groups entries by type, so the writer makes one pass over the blocks for each type. The same blocks give the same
/// bytes with the same version of libsnappy.
package struct EreWriter: Sendable {
    /// The maximum number of blocks in a file. Files begin at multiples of it.
    package static let capacity: Int = HeaderAccumulator.capacity
    private static let passes: [EraEntry] = [.header, .body, .slimReceipts]
    private static let chunkBytes: Int = 256 << 10

    private let chain: ChainStore
    private let first: UInt64
    private let count: Int
    /// The blocks of the first pass. Later passes read by hash, so a reorg can't mix two branches.
    private var records: [HeaderRecord] = []
    private var layout: EreLayout = EreLayout()
    /// The number of entries of all passes so far.
    private var step: Int = 0
    private var pending: [UInt8] = EraEntry.version.head(0)
    private var digest: SHA256_CTX = SHA256_CTX()
    /// The number of bytes returned so far.
    private var size: Int = 0

    /// - Throws: If the range has more than `capacity` blocks.
    package init(_ numbers: ClosedRange<UInt64>, of chain: ChainStore) throws(BlockFileError) {
        guard numbers.upperBound - numbers.lowerBound < Self.capacity else {
            throw BlockFileError("blocks \(numbers) don't fit into an ere file: the limit is \(Self.capacity) blocks")
        }
        (self.chain, first, count) = (chain, numbers.lowerBound, numbers.count)
        starling_sha256_init(&digest)
    }

    /// The completed fraction of the work, from 0 to 1.
    package var progress: Double { Double(step) / Double(Self.passes.count * count) }

    /// The SHA-256 of the file, once `next()` has returned nil.
    package var checksum: Hash32 {
        var context: SHA256_CTX = digest
        return Hash32(filledBy: { starling_sha256_final(&context, $0.baseAddress?.assumingMemoryBound(to: UInt8.self)) }
        )
    }

    /// The name of the file, such as `mainnet-00000-4bb7de2e-noproofs.ere`, once `next()` has returned nil.
    package func name(network: String) -> String {
        EraWriter.stem(network: network, first: first, hash: records.last?.hash ?? .zero) + "-noproofs.ere"
    }

    /// Returns the next chunk of the file, or nil at its end.
    ///
    /// - Throws: If the database lacks a part of a block, or can't be read.
    package mutating func next() throws(BlockFileError) -> [UInt8]? {
        let end: Int = Self.passes.count * count
        guard step < end else { return nil }
        while step < end, pending.count < Self.chunkBytes {
            let type: EraEntry = Self.passes[step / count]
            append(type, SnappyFrames.compress(try type == .header ? nextHeader() : content(type, step % count)))
            step += 1
        }
        if step == end { appendTrailer() }
        starling_sha256_update(&digest, pending, pending.count)
        size += pending.count
        defer { pending = [] }
        return pending
    }

    private mutating func append(_ type: EraEntry, _ content: [UInt8]) {
        layout.add(type, at: size + pending.count)
        pending += type.head(content.count) + content
    }

    private mutating func appendTrailer() {
        // A file across the merge repeats the final total difficulty; a file after it has none.
        if records.contains(where: \.hasDifficulty) {
            for record in records {
                append(.totalDifficulty, HeaderAccumulator.littleEndian(record.totalDifficulty).bytes)
            }
            append(.accumulator, HeaderAccumulator(preMerge: records).root.bytes)
        }
        append(.dynamicBlockIndex, layout.index(first: first, at: size + pending.count))
    }

    private mutating func nextHeader() throws(BlockFileError) -> [UInt8] {
        let number: UInt64 = first + UInt64(records.count)
        let header: Header = try load("header", number) { () throws(StorageError) in try chain.header(number: number) }
        guard records.last.map({ $0.hash == header.parentHash }) ?? true else {
            throw BlockFileError("a reorg replaced block \(number - 1) during the export: export it again")
        }
        // A node that synced from a post-merge checkpoint may not know the total difficulty, and doesn't need it here.
        let total: UInt256 = try load("total difficulty", number) { () throws(StorageError) in
            header.difficulty.isZero ? records.last?.totalDifficulty ?? 0 : try chain.totalDifficulty(header.hash)
        }
        records.append(HeaderRecord(header, totalDifficulty: total))
        return header.rlp
    }

    /// The encoded body or receipts of a block.
    private func content(_ type: EraEntry, _ index: Int) throws(BlockFileError) -> [UInt8] {
        let (number, hash): (UInt64, Hash32) = (first + UInt64(index), records[index].hash)
        if type == .body { return try load("body", number) { () throws(StorageError) in try chain.body(hash) }.rlp }
        let receipts: [Receipt] = try load("receipts", number) { () throws(StorageError) in
            if let stored = try chain.receipts(hash) { return stored }
            return try chain.body(hash)?.transactions.isEmpty == true ? [] : nil
        }
        var writer: RLPWriter = RLPWriter()
        writer.list { list in
            for receipt in receipts { receipt.encodeWithoutBloom(to: &list) }
        }
        return writer.bytes
    }

    private func load<Value>(
        _ part: String, _ number: UInt64, _ read: () throws(StorageError) -> Value?
    ) throws(BlockFileError) -> Value {
        do throws(StorageError) { if let value = try read() { return value } } catch {
            throw BlockFileError("\(error)")
        }
        throw BlockFileError(
            "the database lacks the \(part) of block \(number): export from a node that has the full history")
    }
}
