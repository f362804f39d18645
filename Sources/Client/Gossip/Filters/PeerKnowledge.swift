import StarlingPrimitives

/// Records which peers know which transactions: one row per transaction, with two bits per peer.
///
/// Rows are meant for transactions that the node has, so a peer can't displace them by announcing random hashes. `sweep`
/// removes all other rows, which keeps the table proportional to the pool.
struct PeerKnowledge: Sendable {
    /// A peer's knowledge of a transaction.
    enum State: UInt64, Sendable {
        case unknown = 0
        /// This node has announced the transaction, and doesn't know whether the peer has fetched it.
        case announced = 1
        /// The transaction was sent to the peer, or the peer has sent or announced it.
        case held = 3
    }

    /// A peer's position in each row.
    struct Column: Sendable {
        fileprivate let index: Int
        fileprivate var word: Int { index / PeerKnowledge.columnsPerWord }
        fileprivate var shift: UInt64 { UInt64(2 * (index % PeerKnowledge.columnsPerWord)) }
    }

    private static let columnsPerWord: Int = 32
    private static let minSweepCount: Int = 256
    /// Differs between processes, so that no peer can choose hashes that collide in `cells`.
    private static let secret: UInt64 = UInt64(truncatingIfNeeded: 0.hashValue)

    /// The hash of each row.
    private var hashes: [Hash32] = []
    /// The rows, `width` words each.
    private var words: [UInt64] = []
    private var width: Int = 1
    /// An open-addressing index of the rows, at most half full. -1 marks a free cell. A `Dictionary` would run SipHash
    /// several times per transaction and peer.
    private var cells: [Int32] = [-1]
    private var columnCount: Int = 0
    private var freeColumns: [Column] = []
    private var sweepCount: Int = Self.minSweepCount

    /// The number of rows.
    var count: Int { hashes.count }

    subscript(_ hash: Hash32, column: Column) -> State {
        let row: Int = Int(cells[cell(of: hash)])
        guard row >= 0 else { return .unknown }
        return State(rawValue: words[row * width + column.word] >> column.shift & 3) ?? .unknown
    }

    /// Raises a peer's knowledge to `state`. Returns false if it was at least that already.
    @discardableResult
    mutating func insert(_ hash: Hash32, _ column: Column, as state: State = .held) -> Bool {
        let index: Int = row(for: hash) * width + column.word
        let previous: UInt64 = words[index]
        words[index] = previous | state.rawValue << column.shift
        return words[index] != previous
    }

    /// Returns the column for a new peer.
    mutating func addColumn() -> Column {
        if let column = freeColumns.popLast() { return column }
        if columnCount == width * Self.columnsPerWord { rebuild(width: 2 * width) { _ in true } }
        columnCount += 1
        return Column(index: columnCount - 1)
    }

    /// Clears the column of a peer that has left.
    ///
    /// - Complexity: O(rows).
    mutating func removeColumn(_ column: Column) {
        for row in hashes.indices { words[row * width + column.word] &= ~(3 << column.shift) }
        freeColumns.append(column)
    }

    /// Removes the rows that aren't needed, if the table has doubled since the last sweep.
    ///
    /// - Complexity: amortized O(1) per row.
    mutating func sweep(keeping isNeeded: (Hash32) -> Bool) {
        guard count >= sweepCount else { return }
        rebuild(width: width, keeping: isNeeded)
        sweepCount = max(Self.minSweepCount, 2 * count)
    }

    /// Returns the row of a hash, adding it if necessary.
    private mutating func row(for hash: Hash32) -> Int {
        let existing: Int32 = cells[cell(of: hash)]
        if existing >= 0 { return Int(existing) }
        hashes.append(hash)
        words.append(contentsOf: repeatElement(0, count: width))
        if 2 * count > cells.count { reindex() } else { cells[cell(of: hash)] = Int32(count - 1) }
        return count - 1
    }

    private mutating func rebuild(width newWidth: Int, keeping isNeeded: (Hash32) -> Bool) {
        let kept: [Int] = hashes.indices.filter { isNeeded(hashes[$0]) }
        var newWords: [UInt64] = Array(repeating: 0, count: kept.count * newWidth)
        for (new, old) in kept.enumerated() {
            for word in 0..<width { newWords[new * newWidth + word] = words[old * width + word] }
        }
        (hashes, words, width) = (kept.map { hashes[$0] }, newWords, newWidth)
        reindex()
    }

    private mutating func reindex() {
        cells = Array(repeating: -1, count: 2 << (Int.bitWidth - count.leadingZeroBitCount))
        for row in hashes.indices { cells[cell(of: hashes[row])] = Int32(row) }
    }

    /// Returns the cell that refers to a hash, or the free cell for it.
    private func cell(of hash: Hash32) -> Int {
        // SplitMix64's finalizer.
        var mixed: UInt64 = hash.prefix64 ^ Self.secret
        mixed = (mixed ^ mixed >> 30) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
        let mask: Int = cells.count - 1
        var cell: Int = Int(truncatingIfNeeded: mixed ^ mixed >> 31) & mask
        while cells[cell] >= 0, hashes[Int(cells[cell])] != hash { cell = (cell + 1) & mask }
        return cell
    }
}
