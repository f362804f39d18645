package import Faults
import SansIO

/// A test case of the chaos profile `configurations`: the features of a private network, and the seed of its keys and timing.
package struct Combination: Hashable, Sendable, CustomStringConvertible {
    /// Seeds 1 to 20 cover every compatible pair of features, as do 21 to 40, and so on.
    private static let batchSize: UInt64 = 20

    package let seed: UInt64
    package private(set) var features: Set<ChaosFeature>

    /// Draws the features. A seed has the same ones in the simulator and on processes, except for unsupported ones.
    package init(seed: UInt64, onProcesses: Bool) {
        let (number, row) = (seed &- 1).quotientAndRemainder(dividingBy: Self.batchSize)
        var random = NodeRandom(seed: number, stream: 0x7061_6972)
        var batch: [Set<ChaosFeature>] = []
        while batch.isEmpty { batch = Self.drawBatch(&random) ?? [] }
        self.seed = seed
        features = batch[Int(row)].intersection(ChaosFeature.available(onProcesses: onProcesses))
    }

    /// Parses a comma-separated list of features.
    package init(seed: UInt64, features text: String, onProcesses: Bool) throws(Misstatement) {
        self.seed = seed
        features = []
        for name in text.split(separator: ",") {
            guard let feature = ChaosFeature(rawValue: String(name)) else {
                throw Misstatement(
                    "'\(name)' is unknown; use " + ChaosFeature.allCases.map(\.rawValue).joined(separator: ", "))
            }
            guard ChaosFeature.available(onProcesses: onProcesses).contains(feature) else {
                throw Misstatement(
                    onProcesses ? "\(name) needs the simulator; remove --processes" : "\(name) needs --processes")
            }
            features.insert(feature)
        }
        if let problem { throw Misstatement(problem) }
    }

    private var problem: String? {
        features.isDisjoint(with: [.clique, .qbft]) ? "include clique or qbft" : ChaosFeature.conflict(in: features)
    }

    package var description: String {
        ChaosFeature.allCases.filter(features.contains).map(\.rawValue).joined(separator: ",")
    }

    /// Draws a batch of feature sets (rows) that covers every compatible pair. It starts with random rows, and adds
    /// each missing pair to one of them. Returns nil if a pair fits into none.
    private static func drawBatch(_ random: inout NodeRandom) -> [Set<ChaosFeature>]? {
        var rows: [Set<ChaosFeature>] = []
        // Every third row has no fault, because some invariants apply only then.
        func allows(_ features: [ChaosFeature], inRow index: Int) -> Bool {
            !index.isMultiple(of: 3) || ChaosFeature.faults.isDisjoint(with: features)
        }
        for index in 0..<Int(batchSize) {
            var row: Set<ChaosFeature> = [random.one(of: .clique, .qbft, .qbft)]
            for feature in ChaosFeature.allCases.shuffled(using: &random) where random.chance(feature.probability) {
                if allows([feature], inRow: index) { row = row.adding([feature]) ?? row }
            }
            rows.append(row)
        }
        for pair in PairCoverage(of: ChaosFeature.allCases).missing
        where !rows.contains(where: { $0.isSuperset(of: pair) }) {
            // A rare feature stays rare if the rows that already have it are preferred.
            let rarer = pair[0].probability < pair[1].probability ? pair[0] : pair[1]
            let order = rows.indices.shuffled(using: &random).filter { allows(pair, inRow: $0) }
            let candidates = order.filter { rows[$0].contains(rarer) } + order
            guard let index = candidates.first(where: { rows[$0].adding(pair) != nil }),
                let row = rows[index].adding(pair)
            else { return nil }
            rows[index] = row
        }
        return rows
    }

    /// Returns a minimal combination for which `fails` is still true, by removing one feature at a time.
    package func minimized(while fails: (Combination) async -> Bool) async -> Combination {
        var best = self
        var tried: Set<Combination> = [self]
        while true {
            let before = best
            for feature in ChaosFeature.allCases.reversed() {
                var trial = best
                trial.features.remove(feature)
                if trial.problem == nil, tried.insert(trial).inserted, await fails(trial) { best = trial }
            }
            if best == before { return best }
        }
    }
}
