/// A number of transactions and of their 64-byte parts. It measures either what a node lacks of a block, or the repair
/// symbols of a block.
package struct RepairSize: Hashable, Sendable {
    /// The number of transactions, or of symbols of their lengths.
    package var transactions: Int
    /// The number of parts, or of symbols of the parts.
    package var parts: Int

    package init(transactions: Int, parts: Int) {
        self.transactions = transactions
        self.parts = parts
    }
}

/// Estimates how many transactions of a block other nodes lack: about as many as this node itself lacked of the latest
/// blocks. What a pool lacks depends on propagation times and pool sizes, which are similar among neighbours.
package struct RepairDemand: Sendable {
    private let limits: BlockGossipLimits
    /// What this node lacked of each of the latest blocks, the newest last.
    private var lacked: [RepairSize] = []

    package init(limits: BlockGossipLimits) { self.limits = limits }

    /// Records what this node lacked of a block that arrived with short ids.
    package mutating func note(_ lack: RepairSize) {
        lacked.append(lack)
        if lacked.count > max(1, limits.repairMemory) { lacked.removeFirst() }
    }

    /// The demand for a block that is sent over `st.piece/1`; nil if repair symbols can't cover it.
    ///
    /// A proposer may never have received a block, and so know no demand. The symbols therefore take at least as many
    /// bytes as the short IDs, which covers about 3 % of a block of plain transfers.
    package func forPieces(transactions: Int, parts: Int) -> RepairDemand? {
        let floor: Double = Double(ShortIDHash.byteCount * transactions) / 64 / max(1, limits.repairMargin)
        var raised: RepairDemand = self
        raised.lacked.append(
            RepairSize(transactions: Int(floor) * transactions / max(1, parts), parts: Int(floor)))
        guard let size = raised.size(transactions: transactions, parts: parts) else { return nil }
        return raised.lacked.allSatisfy { $0.parts <= size.parts && $0.transactions <= size.transactions }
            ? raised : nil
    }

    /// The numbers of repair symbols for a block: the demand or, if the caps can't cover the demand, the minimum.
    ///
    /// - Parameters:
    ///   - transactions: the number of transactions given only by a short id.
    ///   - parts: the number of their parts.
    /// - Returns: nil if even the minimum would cost receivers too much work, or more bytes than half of the
    ///   transactions.
    package func size(transactions: Int, parts: Int) -> RepairSize? {
        let fewest = Double(limits.minRepaired)
        let average = Double(parts) / Double(max(1, transactions))
        func sums(_ wanted: Int, atLeast least: Double) -> Int {
            Int((max(least, Double(wanted) * limits.repairMargin) + Double(limits.repairSlack)).rounded(.up))
        }
        func size(for wanted: RepairSize) -> RepairSize {
            RepairSize(
                transactions: sums(wanted.transactions, atLeast: fewest),
                parts: sums(wanted.parts, atLeast: fewest * average))
        }
        let wanted = RepairSize(
            transactions: lacked.map(\.transactions).max() ?? 0, parts: lacked.map(\.parts).max() ?? 0)
        return [size(for: wanted), size(for: RepairSize(transactions: 0, parts: 0))].first { size in
            size.transactions <= BlockRepair.maxSums && size.parts <= BlockRepair.maxSums && 2 * size.parts <= parts
                && RepairBands(sums: size.transactions, symbols: transactions).isAffordable
                && RepairBands(sums: size.parts, symbols: parts).isAffordable
        }
    }
}
