/// Divides the repair symbols of a block into bands if there are many, or if the block is large. Each band is a code of
/// its own over every n-th source symbol, so the work per source symbol is that of one band, however many repair
/// symbols there are. Up to 512 repair symbols of a block of usual size form a single band, which needs the fewest
/// extra symbols.
///
/// Both sides derive the same bands from the numbers of repair and source symbols.
struct RepairBands: Hashable, Sendable {
    /// The maximum number of repair symbols in a band, if there are several. Missing source symbols are spread unevenly
    /// over the bands. With 256 repair symbols per band and a margin of 25% over the average need, one block in 1,000
    /// has a band with too few.
    private static let bandSums = 256
    /// The maximum number of repair symbols of a single band, and its maximum work.
    private static let singleSums = 512
    private static let singleWork = 1 << 21
    /// The maximum work, which covers any demand for blocks of up to 3 MB.
    private static let maxWork = 1 << 24
    /// The maximum number of source symbols: 16 MiB of parts, more than any message has.
    private static let maxSymbols = 1 << 18

    /// The number of repair symbols, each of which is a sum (XOR) of source symbols.
    let sums: Int
    /// The number of source symbols.
    let symbols: Int
    /// The number of bands.
    let count: Int

    init(sums: Int, symbols: Int) {
        self.sums = sums
        self.symbols = symbols
        let isSingle = sums <= Self.singleSums && sums * symbols <= Self.singleWork
        count = isSingle ? 1 : max(1, (sums + Self.bandSums - 1) / Self.bandSums)
    }

    func band(of symbol: Int) -> Int { symbol % count }

    /// The repair symbols of a band.
    func range(_ band: Int) -> Range<Int> { band * sums / count..<(band + 1) * sums / count }

    /// Whether encoding and decoding are within the limits. Their work is the repair symbols of a band times all source
    /// symbols, and takes an eighth as many exclusive ors.
    var isAffordable: Bool { symbols <= Self.maxSymbols && (sums + count - 1) / count * symbols <= Self.maxWork }
}

extension RepairSize {
    /// Estimates how many repair symbols are left over in the tightest band, for a node that lacks some transactions.
    /// All transactions are assumed to have the same size.
    ///
    /// - Parameters:
    ///   - indices: the indices of the missing transactions, among the `count` that the symbols cover.
    ///   - count: the number of transactions that the symbols cover.
    ///   - partsEach: the number of parts of each transaction.
    package func spare(lacking indices: some Collection<Int>, of count: Int, partsEach: Int) -> Int {
        let lengths = RepairBands(sums: transactions, symbols: count)
        let parts = RepairBands(sums: self.parts, symbols: count * partsEach)
        let symbols = indices.lazy.flatMap { index in (0..<partsEach).map { index * partsEach + $0 } }
        return min(lengths.spare(lacking: indices), parts.spare(lacking: symbols))
    }
}

extension RepairBands {
    fileprivate func spare(lacking symbols: some Sequence<Int>) -> Int {
        var left = (0..<count).map { range($0).count }
        for symbol in symbols { left[band(of: symbol)] -= 1 }
        return left.min() ?? 0
    }
}
