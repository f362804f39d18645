/// A set of the blocks of one section of `LogIndex`, by their offsets in it.
struct SectionBlocks {
    /// The number of blocks in a section.
    static let capacity = 4096
    private static let wordCount = capacity / 64

    private var words = [UInt64](repeating: 0, count: wordCount)

    init() {}

    /// The bitmap, or two bytes for each offset where that is shorter. Both are little-endian.
    var encoded: [UInt8] {
        let count = words.reduce(0) { $0 + $1.nonzeroBitCount }
        guard 2 * count < 8 * Self.wordCount else { return words.map(\.littleEndian).withUnsafeBytes { Array($0) } }
        return offsets.map { UInt16($0).littleEndian }.withUnsafeBytes { Array($0) }
    }

    /// Nil for bytes that `encoded` doesn't return.
    init?(encoded: ArraySlice<UInt8>) {
        guard encoded.count != 8 * Self.wordCount else {
            words = encoded.withUnsafeBytes { bytes in (0..<Self.wordCount).map { bytes.word(at: $0) } }
            return
        }
        guard encoded.count.isMultiple(of: 2) else { return nil }
        for at in stride(from: encoded.startIndex, to: encoded.endIndex, by: 2) {
            let offset = Int(encoded[at]) | Int(encoded[at + 1]) << 8
            guard offset < Self.capacity else { return nil }
            insert(offset)
        }
    }

    /// In ascending order.
    var offsets: [Int] {
        var offsets: [Int] = []
        for (index, word) in words.enumerated() { word.forEachBit { offsets.append(64 * index + $0) } }
        return offsets
    }

    mutating func insert(_ offset: Int) { words[offset / 64] |= 1 << UInt64(offset % 64) }

    mutating func formUnion(_ other: SectionBlocks) {
        for index in words.indices { words[index] |= other.words[index] }
    }

    mutating func formIntersection(_ other: SectionBlocks) {
        for index in words.indices { words[index] &= other.words[index] }
    }
}
