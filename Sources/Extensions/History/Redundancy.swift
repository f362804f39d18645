/// How many holders a history can lose, not counting its publisher.
struct Redundancy: Hashable, Sendable, CustomStringConvertible {
    let holders: Int
    let distinctShards: Int
    let requiredShards: Int
    /// The number of holders that can fail, whichever they are; -1 if the holders can't restore the history now.
    ///
    /// It is exact if each holder has one shard or a whole share, and otherwise a lower bound.
    let spareHolders: Int

    /// - Parameter shares: the shard indices of each holder.
    init(_ shares: [Set<Int>], requiredShards: Int) {
        self.requiredShards = requiredShards
        holders = shares.count
        distinctShards = Set(shares.joined()).count
        // With K required shards, the history is lost if all survivors' shards are among K - 1 indices. If each holder
        // spreads a weight of 1 over its indices, the heaviest K - 1 indices bound the number of those survivors.
        var weights: [Int: Double] = [:]
        for share in shares where share.count < requiredShards {
            for index in share { weights[index, default: 0] += 1 / Double(share.count) }
        }
        let roundingMargin = 1e-6
        let survivors = Int(weights.values.sorted(by: >).prefix(requiredShards - 1).reduce(roundingMargin, +))
        spareHolders = distinctShards < requiredShards ? -1 : max(0, holders - survivors - 1)
    }

    var description: String {
        let verdict =
            spareHolders < 0
            ? "the holders alone can't restore the history"
            : "the history can lose \(spareHolders) more \(spareHolders == 1 ? "holder" : "holders")"
        return "\(verdict) (holders: \(holders), distinct shards: \(distinctShards), required: \(requiredShards))"
            + (spareHolders > 0 ? "" : "; add nodes with --history-share")
    }
}
