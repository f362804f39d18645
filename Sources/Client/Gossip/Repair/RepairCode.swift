/// A random linear code over GF(2): a repair symbol is the exclusive or of about half of the source symbols. A receiver
/// that lacks some source symbols recovers them from slightly more repair symbols, whichever are missing: with e extra
/// symbols decoding fails with probability 2^-e (D. MacKay, "Fountain codes", 2005, section 2).
///
/// Reed-Solomon codes need no extra symbols, but tables and one multiplication per byte; this code needs one `xor` per
/// 64 bytes.
struct RepairCode: Sendable {
    /// The seed of the random sums, which must be the same on both sides.
    let seed: UInt64
    let bands: RepairBands

    /// - Parameters:
    ///   - sums: the number of repair symbols.
    ///   - symbols: the number of source symbols.
    init(seed: UInt64, sums: Int, symbols: Int) {
        self.seed = seed
        bands = RepairBands(sums: sums, symbols: symbols)
    }

    /// The repair symbols `64 * group ..< 64 * (group + 1)` of the band that include a source symbol, one bit for each.
    func members(_ source: Int, _ group: Int) -> UInt64 {
        // SplitMix64 (Steele, Lea, Flood 2014). It needn't resist attackers, who can send false symbols anyway.
        var value = seed &+ (UInt64(source) << 8 | UInt64(group)) &* 0x9e37_79b9_7f4a_7c15
        value = (value ^ value >> 30) &* 0xbf58_476d_1ce4_e5b9
        value = (value ^ value >> 27) &* 0x94d0_49bb_1331_11eb
        return value ^ value >> 31
    }

    /// Adds all source symbols to the repair symbols that include them.
    ///
    /// For each eight repair symbols, the source symbols are first summed by their eight bits of membership. That takes
    /// one exclusive or in place of four on average, and no branch (the "method of four Russians").
    func add<Symbol: RepairSymbol>(_ sources: [Symbol], to sums: inout [Symbol]) {
        var table = [Symbol](repeating: .zero, count: 8 * 256)
        table.withUnsafeMutableBufferPointer { table in
            for band in 0..<bands.count {
                let range = bands.range(band)
                for (group, first) in stride(from: range.lowerBound, to: range.upperBound, by: 64).enumerated() {
                    let count = min(64, range.upperBound - first)
                    let octets = (count + 7) / 8
                    for source in stride(from: band, to: sources.count, by: bands.count) {
                        let (bits, symbol) = (members(source, group), sources[source])
                        for octet in 0..<octets {
                            table[octet &<< 8 | Int(UInt8(truncatingIfNeeded: bits &>> UInt64(octet &<< 3)))].add(
                                symbol)
                        }
                    }
                    for row in (0..<8 * octets).reversed() {
                        let sum = Self.takeHighest(bit: row & 7, of: table, from: row / 8 * 256)
                        if row < count { sums[first + row].add(sum) }
                    }
                }
            }
        }
    }

    /// Returns the sum of the entries whose index has `bit`, the highest one left, and moves them to the indices without
    /// it. Entry 0 belongs to no repair symbol, and is never read.
    private static func takeHighest<Symbol: RepairSymbol>(
        bit: Int, of table: UnsafeMutableBufferPointer<Symbol>, from start: Int
    ) -> Symbol {
        var sum = Symbol.zero
        for low in start..<start + 1 << bit {
            let high = low + 1 << bit
            sum.add(table[high])
            table[low].add(table[high])
            table[high] = .zero
        }
        return sum
    }

    /// Recovers the source symbols at some indices. All other source symbols must have been added to `sums` a second
    /// time, which cancels them.
    ///
    /// - Returns: nil if the equations don't determine the symbols, or contradict each other.
    /// - Complexity: O(sums of a band · indices) exclusive ors of symbols.
    func solve<Symbol: RepairSymbol>(_ sums: [Symbol], for indices: [Int]) -> [Symbol]? {
        guard indices.count <= sums.count else { return nil }
        var solved = [Symbol](repeating: .zero, count: indices.count)
        var columns = [[Int]](repeating: [], count: bands.count)
        for (column, index) in indices.enumerated() { columns[bands.band(of: index)].append(column) }
        for band in columns.indices {
            let found = solve(sums[bands.range(band)], for: columns[band].map { indices[$0] })
            guard let found else { return nil }
            for (column, symbol) in zip(columns[band], found) { solved[column] = symbol }
        }
        return solved
    }

    /// Solves one band.
    private func solve<Symbol: RepairSymbol>(_ sums: ArraySlice<Symbol>, for indices: [Int]) -> [Symbol]? {
        guard indices.count <= sums.count, indices.count <= Equation<Symbol>.maxMembers else { return nil }
        var rows = sums.map { Equation(sum: $0) }
        for (column, index) in indices.enumerated() {
            for group in 0..<(sums.count + 63) / 64 {
                let bits = members(index, group)
                for row in group * 64..<min(sums.count, group * 64 + 64) where bits >> UInt64(row & 63) & 1 == 1 {
                    rows[row].setMember(column)
                }
            }
        }
        for column in indices.indices {
            guard let pivot = rows[column...].firstIndex(where: { $0.hasMember(column) }) else { return nil }
            rows.swapAt(column, pivot)
            let equation = rows[column]
            for row in rows.indices where row != column && rows[row].hasMember(column) { rows[row].add(equation) }
        }
        // The remaining equations show whether the symbols belong to this block.
        guard rows[indices.count...].allSatisfy({ $0.sum == .zero }) else { return nil }
        return rows.prefix(indices.count).map(\.sum)
    }
}

/// A symbol of a code: a fixed number of bytes with exclusive or as addition.
protocol RepairSymbol: Equatable, Sendable {
    static var zero: Self { get }
    mutating func add(_ other: Self)
}

extension UInt32: RepairSymbol {
    mutating func add(_ other: Self) { self ^= other }
}

/// 64 bytes. `SIMD64<UInt8>` would add them one by one, which takes hundreds of times as long.
extension SIMD8: RepairSymbol where Scalar == UInt64 {
    mutating func add(_ other: Self) { self ^= other }
}

/// A linear equation: the sum of the unknown symbols whose bits are set.
private struct Equation<Symbol: RepairSymbol> {
    static var maxMembers: Int { 512 }

    private var members = SIMD8<UInt64>()
    private(set) var sum: Symbol

    init(sum: Symbol) { self.sum = sum }

    func hasMember(_ column: Int) -> Bool { members[column >> 6] >> UInt64(column & 63) & 1 == 1 }

    mutating func setMember(_ column: Int) { members[column >> 6] |= 1 << UInt64(column & 63) }

    mutating func add(_ other: Self) {
        members ^= other.members
        sum.add(other.sum)
    }
}
