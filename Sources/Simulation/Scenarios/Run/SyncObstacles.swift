import SansIO
import Simulator

/// Random handicaps for syncing newcomers: an outage, small responses, a slow link and faulty peers.
///
/// The validators stay honest, so the newcomers must still reach the head.
struct SyncObstacles {
    private(set) var outage: PartialOutage?
    /// Nil if the outage never ends.
    private(set) var outageSeconds: Double?
    /// The maximum number of items in an honest node's response.
    let maxItems: Int?
    /// The bandwidth of a newcomer's link, in bytes per second.
    let bandwidth: Double?
    let usesSnap: Bool
    /// The faulty nodes.
    private(set) var roles: [(Int, Scenario.Adversary)] = []

    /// Returns nil unless the scenario asks for obstacles.
    init?(_ scenario: Scenario, seed: UInt64) {
        guard scenario.newcomers?.hasObstacles == true else { return nil }
        var random = NodeRandom(seed: seed, stream: 0x6f62_7374)
        outage = random.one(of: nil, .tcp, .udp, .tooManyPeers)
        outageSeconds = random.one(of: 20, 150, outage == .udp ? nil : 300)
        maxItems = random.one(of: nil, nil, 1, 3, 30)
        bandwidth = random.one(of: nil, nil, 16_000, 64_000)
        usesSnap = Bool.random(using: &random)
        for node in 0..<scenario.nodes where scenario.mayMisbehave(node) && scenario.adversaries.isEmpty {
            let kind: Scenario.Adversary.Kind? = random.one(of: nil, nil, .silent, .withhold, .stateLiar, .gethlighting)
            if let kind { roles.append((node, Scenario.Adversary(kind: kind, share: 0, at: 0, ranges: nil))) }
        }
    }

    /// The drawn obstacles, for the report.
    var summary: String {
        let parts: [String?] = [
            usesSnap ? "snap sync" : "full sync",
            outage.map { "\($0) outage" + (outageSeconds.map { " of \(Int($0)) s" } ?? "") },
            maxItems.map { "response limit \($0)" }, bandwidth.map { "\(Int($0) / 1_000) kB/s" },
        ]
        return (parts.compactMap(\.self) + roles.map { "\($0.1.kind.rawValue) peer" }).joined(separator: ", ")
    }
}
