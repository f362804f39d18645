import StarlingBlocks
import StarlingPrimitives

/// Computes short transaction ids: SipHash-2-4 with a key made of the block's hash and the sender's nonce, truncated to
/// 48 bits.
///
/// The author of a transaction doesn't know the key, so nobody can create two transactions that collide in somebody
/// else's block. By chance, one of a pool of 16,384 transactions collides with one of a thousand in a block once in 17
/// million blocks (as in BIP 152).
struct ShortIDHash: Sendable {
    static let byteCount = 6

    private let hash: SipHash

    init(block: Hash32, nonce: UInt64) {
        let words = block.withUnsafeBytes { bytes in
            (
                UInt64(littleEndian: bytes.loadUnaligned(as: UInt64.self)),
                UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
            )
        }
        hash = SipHash(key: (words.0, words.1 ^ nonce))
    }

    func id(of transaction: Hash32) -> UInt64 { hash.hash(transaction) & 0xffff_ffff_ffff }

    /// Returns the concatenated ids, big-endian.
    func packedIDs(of transactions: [Transaction]) -> [UInt8] {
        var ids: [UInt8] = []
        ids.reserveCapacity(Self.byteCount * transactions.count)
        for transaction in transactions {
            let id = id(of: transaction.hash)
            for byte in 0..<Self.byteCount { ids.append(UInt8(truncatingIfNeeded: id >> UInt64(40 - 8 * byte))) }
        }
        return ids
    }

    /// Reads one of `packedIDs`.
    static func id(at index: Int, in ids: ArraySlice<UInt8>) -> UInt64 {
        let start = ids.startIndex + byteCount * index
        return UInt64(bigEndianBytes: ids[start..<start + byteCount])
    }
}
