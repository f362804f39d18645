/// The types of the entries of era1 and ere files (eth-clients/e2store-format-specs, formats/era1.md and ere.md).
enum EraEntry: UInt16 {
    case version = 0x3265
    case header = 0x03
    case body = 0x04
    case receipts = 0x05
    case totalDifficulty = 0x06
    case accumulator = 0x07
    case blockIndex = 0x3266
    case slimReceipts = 0x0a
    case proof = 0x0b
    case dynamicBlockIndex = 0x3267

    /// The size of an entry's *head*, the e2store record header: type, length, and two zero bytes.
    static let headBytes = 8

    /// Whether era1 doesn't define this type.
    var isEreOnly: Bool { [.slimReceipts, .proof, .dynamicBlockIndex].contains(self) }

    /// Returns the head of an entry with `count` bytes of content.
    func head(_ count: Int) -> [UInt8] { rawValue.bytes + UInt32(count).bytes + [0, 0] }
}

/// The head of an entry in a file.
struct EraEntryHead: Sendable {
    /// Nil for an unknown type, which readers skip.
    let type: EraEntry?
    let count: Int

    init?(_ bytes: [UInt8]) {
        guard bytes.count == EraEntry.headBytes, bytes[6] == 0, bytes[7] == 0 else { return nil }
        type = EraEntry(rawValue: UInt16(bytes[0]) | UInt16(bytes[1]) << 8)
        count = (2..<6).reversed().reduce(0) { $0 << 8 | Int(bytes[$1]) }
    }
}

extension FixedWidthInteger {
    /// The little-endian bytes.
    var bytes: [UInt8] { withUnsafeBytes(of: littleEndian) { Array($0) } }
}
