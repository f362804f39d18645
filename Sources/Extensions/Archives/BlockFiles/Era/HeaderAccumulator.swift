import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives

/// The hash of all blocks of an epoch with their total difficulties: the root of the SSZ list
/// `List[HeaderRecord(block_hash: Bytes32, total_difficulty: uint256), 8192]` (ethereum/portal-network-specs, history network).
struct HeaderAccumulator: Sendable {
    /// The maximum number of blocks.
    static let capacity = 8_192
    /// The depth of the Merkle tree: log2 of `capacity`.
    private static let depth = 13

    private var leaves: [Hash32] = []

    /// The number of blocks.
    var count: Int { leaves.count }

    mutating func append(_ hash: Hash32, totalDifficulty: UInt256) {
        leaves.append(Self.hash(hash, Self.littleEndian(totalDifficulty)))
    }

    /// - Complexity: O(blocks).
    var root: Hash32 {
        var level = leaves
        var padding = Hash32.zero
        for _ in 0..<Self.depth {
            if level.count % 2 == 1 { level.append(padding) }
            level = stride(from: 0, to: level.count, by: 2).map { Self.hash(level[$0], level[$0 + 1]) }
            padding = Self.hash(padding, padding)
        }
        return Self.hash(level.first ?? padding, Self.littleEndian(UInt256(UInt64(count))))
    }

    private static func hash(_ left: Hash32, _ right: Hash32) -> Hash32 { SHA256.hash(left.bytes + right.bytes) }

    static func littleEndian(_ value: UInt256) -> Hash32 {
        let limbs = [value.limbs.0, value.limbs.1, value.limbs.2, value.limbs.3]
        return Hash32(filledBy: { bytes in
            for (index, limb) in limbs.enumerated() {
                bytes.storeBytes(of: limb.littleEndian, toByteOffset: 8 * index, as: UInt64.self)
            }
        })
    }
}

/// A block's entry in the accumulator.
struct HeaderRecord: Sendable {
    let hash: Hash32
    let totalDifficulty: UInt256
    let hasDifficulty: Bool

    init(_ header: Header, totalDifficulty: UInt256) {
        (hash, self.totalDifficulty, hasDifficulty) = (header.hash, totalDifficulty, !header.difficulty.isZero)
    }
}

extension HeaderAccumulator {
    /// The accumulator of an ere file, which ends with the last block that has a difficulty.
    init(preMerge records: [HeaderRecord]) {
        for record in records.prefix(records.lastIndex(where: \.hasDifficulty).map { $0 + 1 } ?? 0) {
            append(record.hash, totalDifficulty: record.totalDifficulty)
        }
    }
}

extension UInt256 {
    /// Reads the 32 bytes of an SSZ uint256; nil for another number of bytes.
    init?(littleEndian bytes: some Collection<UInt8>) {
        guard bytes.count == 32 else { return nil }
        let limbs = Array(bytes).withUnsafeBytes { bytes in
            (0..<4).map { UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8 * $0, as: UInt64.self)) }
        }
        self.init(limbs: (limbs[0], limbs[1], limbs[2], limbs[3]))
    }
}
