/// Tracks which compatible pairs of features have occurred together in a run.
package struct PairCoverage: Sendable {
    private let total: Int
    private(set) var missing: [[ChaosFeature]] = []

    package init(of features: [ChaosFeature]) {
        for (index, first) in features.enumerated() {
            missing += features.dropFirst(index + 1).map { [first, $0] }.filter {
                Set<ChaosFeature>().adding($0) != nil
            }
        }
        total = missing.count
    }

    package mutating func add(_ features: Set<ChaosFeature>) { missing.removeAll(where: features.isSuperset) }

    /// The number of covered pairs, and the first missing ones.
    package var summary: String {
        let counts = "\(total - missing.count) of \(total) compatible pairs of features covered"
        guard !missing.isEmpty else { return counts }
        let names = missing.prefix(Self.maxListed).map { $0.map(\.rawValue).joined(separator: "+") }
        let rest = missing.count - names.count
        return counts + "; missing: " + names.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }

    private static let maxListed: Int = 10
}
