import StarlingModels
import StarlingVirtualNetwork

/// The results of one policy, or of one variant of it. Times are in milliseconds.
struct PropagationRow: Codable {
    struct Percentiles: Codable {
        let p50: Double
        let p95: Double
        let p99: Double
        let most: Double

        init(_ delays: Distribution) {
            p50 = delays.milliseconds(0.5)
            p95 = delays.milliseconds(0.95)
            p99 = delays.milliseconds(0.99)
            most = delays.milliseconds(1)
        }
    }

    let policy: String
    /// The name of an `Ablation`; nil for the policy as it is.
    let variant: String?
    let form: String
    let nodes: Int
    let blocks: Int
    let p50: Double
    let p95: Double
    let p99: Double
    let most: Double
    let limit: Percentiles
    let validatedLimit: Percentiles
    let p95OverLimit: Double
    let reached: Double
    let bytesPerNode: Double
    let duplicatesPerNode: Double
    let messagesPerNode: Double
    let events: Int
    /// Real seconds per simulated second.
    let pace: Double
    /// The share of blocks that arrive in time, by the name of an attack; nil if none was run.
    var inTime: [String: Double]?

    init(_ result: Propagation, variant: String?, took: Duration) {
        policy = result.policy.rawValue
        self.variant = variant
        form = result.form.rawValue
        nodes = result.nodes
        blocks = result.blocks
        let delays = Percentiles(result.delays)
        (p50, p95, p99, most) = (delays.p50, delays.p95, delays.p99, delays.most)
        limit = Percentiles(result.limit)
        validatedLimit = Percentiles(result.validatedLimit)
        p95OverLimit = limit.p95 > 0 ? p95 / limit.p95 : 0
        reached = result.reached
        bytesPerNode = result.bytesPerNode
        duplicatesPerNode = result.duplicatesPerNode
        messagesPerNode = result.messagesPerNode
        events = result.events
        pace = took / .seconds(1) / result.simulatedSeconds
    }

    var name: String { variant ?? policy }

    static func titles(of rows: [PropagationRow]) -> [String] { rows.first?.cells(against: rows).map(\.title) ?? [] }

    func cells(against rows: [PropagationRow]) -> [(title: String, text: String)] {
        func ratio(to name: RelayPolicy, _ value: (PropagationRow) -> Double) -> String {
            rows.first { $0.policy == name.rawValue }.map { (value(self) / value($0)).text(2) } ?? "-"
        }
        func time(_ delay: Double, _ limit: Double) -> String { "\(delay.text(0)) (\(limit.text(0)))" }
        let times = [
            ("p50 ms", time(p50, limit.p50)), ("p95 ms", time(p95, limit.p95)), ("p99 ms", time(p99, limit.p99)),
            ("max ms", time(most, limit.most)), ("p95 / limit", p95OverLimit.text(2)),
        ]
        let delivery = [("reached %", (100 * reached).text(2)), ("kB/node/block", (bytesPerNode / 1_000).text(1))]
        let counts = [("duplicates", duplicatesPerNode.text(2)), ("messages", messagesPerNode.text(1))]
        let attacks = AttackScenario.Kind.allCases.compactMap { attack in
            inTime?[attack.rawValue].map { ("\(attack.rawValue) %", (100 * $0).text(1)) }
        }
        let groups: [[(String, String)]] =
            variant != nil
            ? [[("variant", name)], times, delivery, counts, attacks]
            : [
                [("policy", policy), ("form", form)], times, [("p95 / flooding", ratio(to: .flooding) { $0.p95 })],
                delivery, [("kB / gossipsub", ratio(to: .gossipsub) { $0.bytesPerNode })], counts,
                [("real s/s", pace.text(4))],
            ]
        return groups.joined().map { (title: $0, text: $1) }
    }
}

extension Distribution {
    /// A quantile of values in seconds, in milliseconds; 0 without values.
    func milliseconds(_ share: Double) -> Double { (quantile(share) ?? 0) * 1_000 }
}
