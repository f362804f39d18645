import StarlingClique
package import StarlingConsensusAPI
package import StarlingFaults
import StarlingQBFT
import StarlingSansIO

/// A test case of the chaos profile `configurations`: the features of a private network, and the seed of its keys and timing.
package struct Combination: RandomPlaybook, CustomStringConvertible {
    /// Seeds 1 to 20 cover every compatible pair of features, as do 21 to 40, and so on.
    private static let batchSize: UInt64 = 20

    package let seed: UInt64
    package private(set) var features: Set<ChaosFeature>
    let driver: Driver
    /// The name of a consensus that isn't among the features.
    private let customConsensus: String?
    /// Whether the nodes have public addresses.
    package var hasPublicAddresses: Bool = true
    /// The fault bound of the consensus, which sets the number of validators.
    package var faultBound: FaultBound = .third

    /// Draws the features. A seed has the same ones everywhere, except for those that the driver or the consensus lacks.
    ///
    /// - Parameter consensus: nil to draw Clique or QBFT.
    package init(seed: UInt64, driver: Driver, consensus: (any ConsensusPlugin.Type)? = nil) {
        let (number, row) = (seed &- 1).quotientAndRemainder(dividingBy: Self.batchSize)
        var random = NodeRandom(seed: number, stream: 0x7061_6972)
        var batch: [Set<ChaosFeature>] = []
        while batch.isEmpty { batch = Self.drawBatch(&random) ?? [] }
        let drawn = batch[Int(row)].intersection(ChaosFeature.available(on: driver))
        self.init(seed, drawn.filter { feature in consensus.flatMap(feature.obstacle) == nil }, driver, consensus)
    }

    /// Parses a comma-separated list of features.
    package init(seed: UInt64, features text: String, driver: Driver, consensus: (any ConsensusPlugin.Type)? = nil)
        throws(Misstatement)
    {
        var features: Set<ChaosFeature> = []
        for name in text.split(separator: ",") {
            guard let feature = ChaosFeature(rawValue: String(name)) else {
                throw Misstatement(
                    "'\(name)' is unknown; use " + ChaosFeature.allCases.map(\.rawValue).joined(separator: ", "))
            }
            guard ChaosFeature.available(on: driver).contains(feature) else {
                throw Misstatement(
                    driver == .processes
                        ? "\(name) needs the simulator; remove --processes" : "\(name) needs --processes")
            }
            if let consensus, let obstacle = feature.obstacle(with: consensus) {
                throw Misstatement("\(name) doesn't apply to \(consensus.title): \(obstacle)")
            }
            features.insert(feature)
        }
        self.init(seed, features, driver, consensus)
        if let problem { throw Misstatement(problem) }
    }

    private init(
        _ seed: UInt64, _ features: Set<ChaosFeature>, _ driver: Driver, _ consensus: (any ConsensusPlugin.Type)?
    ) {
        let builtIn = [ChaosFeature.clique, .qbft].filter { $0.rawValue == consensus?.title }
        self.seed = seed
        self.features = features.union(builtIn)
        self.driver = driver
        customConsensus = builtIn.isEmpty ? consensus?.title : nil
    }

    private var problem: String? {
        customConsensus == nil && features.isDisjoint(with: [.clique, .qbft])
            ? "include clique or qbft" : ChaosFeature.conflict(in: features)
    }

    var consensus: String { customConsensus ?? (has(.qbft) ? QBFT.title : Clique.title) }
    func has(_ feature: ChaosFeature) -> Bool { features.contains(feature) }

    private var removable: [ChaosFeature] { ChaosFeature.allCases.filter { has($0) && $0 != .clique && $0 != .qbft } }
    package var parts: [String] { removable.map(\.rawValue) }
    package var isHeavy: Bool { has(.slowExecution) }

    package func removing(_ range: Range<Int>) -> Combination? {
        var smaller = self
        smaller.features.subtract(removable[range])
        return smaller.problem == nil ? smaller : nil
    }

    package var text: String {
        let network = PrivateNetwork(self)
        let lists = [Self.list("members", network.members), Self.list("steps", RandomSteps(network).lines)]
        return Self.document(network.lines + lists)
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
}
