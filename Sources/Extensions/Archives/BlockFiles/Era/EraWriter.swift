package import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP

/// Produces an era1 file, block by block.
package struct EraWriter: Sendable {
    /// The maximum number of blocks in a file. Files begin at multiples of it.
    package static let capacity = HeaderAccumulator.capacity

    private var accumulator = HeaderAccumulator()
    private var first: UInt64?
    private var positions: [Int] = []
    private var position = 0

    package init() {}

    /// The number of blocks so far.
    package var count: Int { positions.count }

    /// Adds a block, and returns the bytes to append to the file.
    ///
    /// - Parameter totalDifficulty: the chain's total difficulty, including this block.
    package mutating func append(_ block: Block, receipts: [Receipt], totalDifficulty: UInt256) -> [UInt8] {
        precondition(count < Self.capacity, "a file is finished when it is full")
        var bytes = first == nil ? EraEntry.version.head(0) : []
        first = first ?? block.number
        positions.append(position + bytes.count)
        accumulator.append(block.hash, totalDifficulty: totalDifficulty)
        var writer = RLPWriter()
        writer.write(list: receipts)
        let parts: [(EraEntry, [UInt8])] = [
            (.header, SnappyFrames.compress(block.header.rlp)), (.body, SnappyFrames.compress(block.body.rlp)),
            (.receipts, SnappyFrames.compress(writer.bytes)),
            (.totalDifficulty, HeaderAccumulator.littleEndian(totalDifficulty).bytes),
        ]
        for (type, content) in parts { bytes += type.head(content.count) + content }
        position += bytes.count
        return bytes
    }

    /// Returns the file's last bytes, and the accumulator's root for its name.
    package func finish() -> (bytes: [UInt8], root: Hash32) {
        let root = accumulator.root
        var bytes = EraEntry.accumulator.head(32) + root.bytes
        // Each block's position is relative to that of the index.
        let start = position + bytes.count
        let index = [first ?? 0].flatMap(\.bytes) + positions.flatMap { Int64($0 - start).bytes } + UInt64(count).bytes
        bytes += EraEntry.blockIndex.head(index.count) + index
        return (bytes, root)
    }

    /// The name of a finished file, such as `mainnet-00000-5ec1ffb8.era1`.
    package static func name(network: String, first: UInt64, root: Hash32) -> String {
        stem(network: network, first: first, hash: root) + ".era1"
    }

    /// The part of the name that era1 and ere files have in common.
    static func stem(network: String, first: UInt64, hash: Hash32) -> String {
        let epoch = String(first / UInt64(capacity))
        return "\(network)-\(String(repeating: "0", count: max(0, 5 - epoch.count)))\(epoch)-\(hash.hex.prefix(8))"
    }
}
