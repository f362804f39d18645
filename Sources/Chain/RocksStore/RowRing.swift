import StarlingLibC

/// A fixed-size cache of rows. Rows are appended to a ring buffer, where they overwrite the oldest ones, and are found
/// through a set-associative index. There is no allocation or reference count per row. The index grows as the buffer
/// fills, so an unused cache takes almost no memory.
struct RowRing: ~Copyable {
    /// Identifies a row.
    struct Key {
        /// Identifies the table and the number of times that it was invalidated, so that older rows no longer match.
        let generation: UInt32
        let bytes: [UInt8]
        let hash: UInt64

        /// The hash needs no secret seed, because a collision only costs a cache miss.
        init(_ bytes: [UInt8], generation: UInt32) {
            func mixed(_ hash: UInt64, _ word: UInt64) -> UInt64 {
                let product = (hash ^ word).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
                return product.high ^ product.low
            }
            self.generation = generation
            self.bytes = bytes
            hash = bytes.withUnsafeBytes { bytes in
                var hash = mixed(UInt64(generation) << 32, UInt64(bytes.count))
                for start in stride(from: 0, through: bytes.count - 8, by: 8) {
                    hash = mixed(hash, bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self))
                }
                return mixed(hash, bytes.suffix(bytes.count % 8).reduce(0) { $0 << 8 | UInt64($1) })
            }
        }
    }

    /// Precedes the key and the value of a row.
    private struct Header {
        /// The first version of the table that has this value.
        var since: UInt64
        let generation: UInt32
        let keyCount: UInt16
        /// Negative if the table lacks the key.
        let valueCount: Int16

        var rowBytes: Int { (MemoryLayout<Header>.size + Int(keyCount) + max(0, Int(valueCount)) + 7) & ~7 }
    }

    /// The maximum size of a key with its value.
    static let maxRowBytes: Int = 1_024
    /// The number of index entries per set. They fill one cache line.
    private static let ways: Int = 8
    /// An index entry has a row's position in its upper bits, and this many bits of its hash.
    private static let tagBits: UInt64 = 10
    /// The bytes of rows per set. The index takes a tenth of the memory, which suits rows of 72 bytes or more.
    private static let rowBytesPerSet: Int = 576
    private static let minSetCount: Int = 256
    /// Readers wait while the index grows. Beyond this many sets it takes its full size at once, which bounds that wait.
    private static let maxPartialSetCount: Int = 1 << 16

    private let rows: UnsafeMutableRawBufferPointer
    private var index: UnsafeMutablePointer<UInt64>
    private(set) var setCount: Int
    /// How often the index may still double.
    private var doublingsLeft: Int
    /// The position of the next row. Positions only grow, and are taken modulo the buffer's size. The initial value
    /// makes position 0, which empty index entries have, count as overwritten.
    private var end: Int

    init(bytes: Int) {
        let maxSetCount = max(bytes, 8 * Self.maxRowBytes) / (Self.rowBytesPerSet + 8 * Self.ways)
        rows = .allocate(byteCount: maxSetCount * Self.rowBytesPerSet, alignment: 8)
        doublingsLeft = max(0, Self.minSetCount.leadingZeroBitCount - maxSetCount.leadingZeroBitCount)
        setCount = maxSetCount >> doublingsLeft
        index = Self.emptyIndex(setCount: setCount)
        end = 2 * rows.count
    }

    private static func emptyIndex(setCount: Int) -> UnsafeMutablePointer<UInt64> {
        let index = UnsafeMutablePointer<UInt64>.allocate(capacity: setCount * ways)
        index.initialize(repeating: 0, count: setCount * ways)
        return index
    }

    deinit {
        rows.deallocate()
        index.deallocate()
    }

    /// Returns nil unless a value of this version is cached, and `.some(nil)` if the table is known to lack the key.
    mutating func value(of key: Key, at version: UInt64) -> [UInt8]?? {
        guard let (entry, position) = find(key), case let header = header(at: position), header.since <= version else {
            return nil
        }
        let value = header.valueCount < 0 ? nil : Array(valueBytes(at: position))
        // Re-append a row that is about to be overwritten, which approximates LRU eviction.
        if end - position > rows.count / 4 * 3 { append(value, for: key, since: header.since, as: entry) }
        return .some(value)
    }

    /// Adds a row unless it is cached.
    mutating func insert(_ value: [UInt8]?, for key: Key, since version: UInt64) {
        guard find(key) == nil else { return }
        // At half of the full load, few rows have lost their entries.
        if doublingsLeft > 0, end - 2 * rows.count > setCount * Self.rowBytesPerSet / 2 { growIndex() }
        append(value, for: key, since: version, as: oldestEntry(for: key))
    }

    /// Replaces the value of a row if it is cached.
    mutating func update(_ value: [UInt8]?, for key: Key, since version: UInt64) {
        guard let (entry, position) = find(key) else { return }
        guard let value, value.count == header(at: position).valueCount else {
            index[entry] = 0
            return append(value, for: key, since: version, as: entry)
        }
        start(of: position).assumingMemoryBound(to: Header.self).pointee.since = version
        value.withUnsafeBytes { valueBytes(at: position).copyMemory(from: $0) }
    }

    private mutating func growIndex() {
        let old = UnsafeMutableBufferPointer(start: index, count: setCount * Self.ways)
        defer { old.deallocate() }
        doublingsLeft = 2 * setCount > Self.maxPartialSetCount ? 0 : doublingsLeft - 1
        setCount = (rows.count / Self.rowBytesPerSet) >> doublingsLeft
        index = Self.emptyIndex(setCount: setCount)
        for entry in old {
            let position = Int(entry >> Self.tagBits)
            if end - position <= rows.count { index[oldestEntry(for: key(at: position))] = entry }
        }
    }

    private func oldestEntry(for key: Key) -> Int { entries(for: key).min { index[$0] < index[$1] } ?? 0 }

    private func entries(for key: Key) -> Range<Int> {
        let set = Int(key.hash.multipliedFullWidth(by: UInt64(setCount)).high)
        return set * Self.ways..<(set + 1) * Self.ways
    }

    private func tag(_ bits: UInt64) -> UInt64 { bits & (1 << Self.tagBits - 1) }

    private func find(_ key: Key) -> (entry: Int, position: Int)? {
        for entry in entries(for: key) where tag(index[entry]) == tag(key.hash) {
            let position = Int(index[entry] >> Self.tagBits)
            guard end - position <= rows.count, case let header = header(at: position),
                header.generation == key.generation, header.keyCount == key.bytes.count
            else { continue }
            let stored = start(of: position) + MemoryLayout<Header>.size
            if memcmp(stored, key.bytes, key.bytes.count) == 0 { return (entry, position) }
        }
        return nil
    }

    private mutating func append(_ value: [UInt8]?, for key: Key, since: UInt64, as entry: Int) {
        guard key.bytes.count + (value?.count ?? 0) <= Self.maxRowBytes else { return }
        let header = Header(
            since: since, generation: key.generation, keyCount: UInt16(key.bytes.count),
            valueCount: Int16(value?.count ?? -1))
        // A row never wraps around.
        if case let room = rows.count - end % rows.count, room < header.rowBytes { end += room }
        start(of: end).initializeMemory(as: Header.self, to: header)
        UnsafeMutableRawBufferPointer(start: start(of: end) + MemoryLayout<Header>.size, count: key.bytes.count)
            .copyBytes(from: key.bytes)
        value?.withUnsafeBytes { valueBytes(at: end).copyMemory(from: $0) }
        index[entry] = UInt64(end) << Self.tagBits | tag(key.hash)
        end += header.rowBytes
    }

    private func start(of position: Int) -> UnsafeMutableRawPointer {
        rows.baseAddress.unsafelyUnwrapped + position % rows.count
    }

    private func header(at position: Int) -> Header { start(of: position).load(as: Header.self) }

    private func key(at position: Int) -> Key {
        let header = header(at: position)
        let bytes = UnsafeRawBufferPointer(
            start: start(of: position) + MemoryLayout<Header>.size, count: Int(header.keyCount))
        return Key(Array(bytes), generation: header.generation)
    }

    private func valueBytes(at position: Int) -> UnsafeMutableRawBufferPointer {
        let header = header(at: position)
        return UnsafeMutableRawBufferPointer(
            start: start(of: position) + MemoryLayout<Header>.size + Int(header.keyCount), count: Int(header.valueCount)
        )
    }
}
