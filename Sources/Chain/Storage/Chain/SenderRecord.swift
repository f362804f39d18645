import StarlingPrimitives

/// The encoding of a block's senders: 20 bytes for each transaction, then an 8-byte checksum.
///
/// No root in the header commits to the senders, so the checksum covers the block hash too. It detects a damaged record, and one that
/// belongs to another block. It isn't cryptographic: only the node itself writes these records.
enum SenderRecord {
    private static let checksumBytes: Int = 8
    /// An odd constant (2^64 divided by the golden ratio), so that multiplying by it loses no bits.
    private static let multiplier: UInt64 = 0x9e37_79b9_7f4a_7c15

    static func encode(_ senders: [Address], of block: Hash32) -> [UInt8] {
        var record: [UInt8] = []
        record.reserveCapacity(senders.count * Address.byteCount + checksumBytes)
        for sender in senders { sender.withUnsafeBytes { record.append(contentsOf: $0) } }
        let sum: UInt64 = record.withUnsafeBytes { checksum($0, of: block) }
        withUnsafeBytes(of: sum.littleEndian) { record.append(contentsOf: $0) }
        return record
    }

    /// Returns nil if the record's length or checksum is wrong.
    static func decode(_ record: [UInt8], of block: Hash32) -> [Address]? {
        let size: Int = record.count - checksumBytes
        guard size >= 0, size.isMultiple(of: Address.byteCount) else { return nil }
        return record.withUnsafeBytes { bytes in
            let stored: UInt64 = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: size, as: UInt64.self))
            guard stored == checksum(UnsafeRawBufferPointer(rebasing: bytes[..<size]), of: block) else { return nil }
            return (0..<size / Address.byteCount).map {
                bytes.loadUnaligned(fromByteOffset: $0 * Address.byteCount, as: Address.self)
            }
        }
    }

    /// Each step is a bijection, so a change within one 4-byte word always changes the result.
    private static func checksum(_ addresses: UnsafeRawBufferPointer, of block: Hash32) -> UInt64 {
        var sum: UInt64 = block.prefix64 ^ UInt64(addresses.count)
        for offset in stride(from: 0, to: addresses.count, by: 4) {
            let word: UInt32 = UInt32(littleEndian: addresses.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
            sum = (sum ^ UInt64(word)) &* multiplier
            sum ^= sum >> 32
        }
        return sum
    }
}
