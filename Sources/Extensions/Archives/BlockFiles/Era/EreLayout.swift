/// The positions of an ere file's entries, which its index lists.
struct EreLayout: Sendable {
    /// The entry types that each block may have, in the order of their slots in the index.
    private static let components: [EraEntry] = [.header, .body, .slimReceipts, .totalDifficulty, .proof]

    private var positions: [EraEntry: [Int]] = [:]

    /// The positions of all entries of a type.
    subscript(type: EraEntry) -> [Int] { positions[type] ?? [] }

    mutating func add(_ type: EraEntry, at position: Int) { positions[type, default: []].append(position) }

    /// The content of the index: the first block's number, each block's offsets relative to the index, and two counts.
    ///
    /// - Parameter slots: The entry types in the order of their slots, or nil for the specification's order.
    func index(first: UInt64, at start: Int, slots: [EraEntry]? = nil) -> [UInt8] {
        let columns: [[Int]] = (slots ?? present).map { self[$0] }
        var bytes: [UInt8] = first.bytes
        for block in self[.header].indices {
            for column in columns { bytes += Int64(column[block] - start).bytes }
        }
        return bytes + UInt64(columns.count).bytes + UInt64(self[.header].count).bytes
    }

    private var present: [EraEntry] { Self.components.filter { !self[$0].isEmpty } }
}

extension EreLayout {
    /// Finds the entries of a file, and checks that each block has the same components.
    init(scanning file: FileBytes) throws(BlockFileError) {
        var reader: EraReader = EraReader(file: file, position: EraEntry.headBytes)
        while self[.dynamicBlockIndex].isEmpty {
            let head: EraEntryHead = try reader.head()
            if let type = head.type {
                let isComponent: Bool = Self.components.contains(type)
                guard isComponent || [.accumulator, .dynamicBlockIndex].contains(type) && self[type].isEmpty else {
                    throw reader.error("the entry at byte \(reader.position) is out of place")
                }
                guard self[type].count < HeaderAccumulator.capacity else {
                    throw reader.error("it has more than \(HeaderAccumulator.capacity) blocks")
                }
                add(type, at: reader.position)
            }
            reader.position += EraEntry.headBytes + head.count
        }
        guard reader.position == file.size else {
            throw reader.error("its index ends at byte \(reader.position), but the file has \(file.size) bytes")
        }
        let count: Int = self[.header].count
        for type in [.body] + present where self[type].count != count {
            throw reader.error("it has \(count) headers, but \(self[type].count) entries of type \(type)")
        }
    }

    /// Checks that the index lists exactly these entries. Other clients read only through the index, and must get the same blocks.
    func checkIndex(of file: FileBytes, first: UInt64) throws(BlockFileError) {
        let start: Int = self[.dynamicBlockIndex][0]
        var reader: EraReader = EraReader(file: file, position: start)
        let limit: Int = 8 * (3 + Self.components.count * HeaderAccumulator.capacity)
        let found: [UInt8] = try reader.read(.dynamicBlockIndex, limit: limit)
        // Like go-ethereum, accept the slots in any order: the first block's offsets show which is which.
        let slots: [EraEntry] = (1...present.count).compactMap { slot in
            present.first { found.dropFirst(8 * slot).starts(with: Int64(self[$0][0] - start).bytes) }
        }
        guard Set(slots) == Set(present), found == index(first: first, at: start, slots: slots) else {
            throw reader.error("its index doesn't match its blocks")
        }
    }
}
