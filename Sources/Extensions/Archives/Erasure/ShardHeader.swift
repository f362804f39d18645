package import StarlingPrimitives

/// The start of a shard file, which identifies the shard and the file that it belongs to.
///
///     "STSHARD1" | k (1 byte) | n (1) | index (1) | file size (8, big-endian) | file SHA-256 (32) | cells | shard SHA-256 (32)
///
/// The file is cut into stripes of k cells of 64 KiB, and a shard has one cell for each stripe. The last stripe has smaller cells,
/// and is padded with fewer than k zeros. The final checksum covers all bytes before it.
package struct ShardHeader: Hashable, Sendable {
    static let byteCount: Int = 51
    static let checksumBytes: Int = 32
    private static let magic: [UInt8] = Array("STSHARD1".utf8)
    private static let cellBytes: Int = 64 << 10

    package let code: ErasureCode
    package let index: Int
    /// The size of the original file in bytes.
    package let fileSize: Int
    /// The SHA-256 of the original file.
    package let fileHash: Hash32

    var bytes: [UInt8] {
        let numbers: [UInt8] = [code.dataShards, code.totalShards, index].map { UInt8($0) }
        return Self.magic + numbers + withUnsafeBytes(of: UInt64(fileSize).bigEndian) { Array($0) } + fileHash.bytes
    }

    /// Calls `body` for each stripe, with the number of the file's bytes in it and the size of its cells.
    func forEachStripe(_ body: (_ size: Int, _ cellSize: Int) throws(ArchiveError) -> Void) throws(ArchiveError) {
        let stripeBytes: Int = code.dataShards * Self.cellBytes
        for start in stride(from: 0, to: fileSize, by: stripeBytes) {
            let size: Int = min(stripeBytes, fileSize - start)
            try body(size, (size + code.dataShards - 1) / code.dataShards)
        }
    }
}

extension ShardHeader {
    init(of file: RawFile) throws(ArchiveError) {
        let size: Int = try file.rewind()
        let bytes: [UInt8] = try file.read(Self.byteCount)
        guard bytes.count == Self.byteCount, bytes.starts(with: Self.magic),
            let code = try? ErasureCode(dataShards: Int(bytes[8]), totalShards: Int(bytes[9])), bytes[10] < bytes[9],
            // Sizes from 2^56 on are refused, so that no calculation with them overflows.
            bytes[11] == 0, let hash = Hash32(bytes[19...])
        else { throw .notAShard(path: file.path) }
        let fileSize = Int(bigEndianBytes: bytes[11..<19])
        self.init(code: code, index: Int(bytes[10]), fileSize: fileSize, fileHash: hash)
        let expected: Int = code.shardSize(forFileSize: fileSize)
        guard size == expected else { throw .wrongShardSize(path: file.path, size: size, expected: expected) }
    }
}
