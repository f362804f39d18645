import StarlingLab
import StarlingSansIO
import StarlingSimulator

/// Random handicaps for syncing newcomers: an outage, small responses, a slow link, slow or late honest peers, and faulty ones.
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
    /// How long honest nodes take to respond, and how long they are out of reach at first, in seconds.
    let honestDelay: Double
    let honestAbsence: Double
    /// Whether honest nodes serve a state.
    let servesState: Bool
    /// The faulty nodes whose behaviour has no `Scenario.Adversary.Kind`.
    private(set) var servers: [Int: UnreliableServer] = [:]
    /// A faulty node that sends 2 kB/s once a newcomer has started.
    private(set) var throttled: Int?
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
        usesSnap = random.one(of: true, true, false)
        let delay: Double = random.one(of: 0, 1, 4)
        // With slow responses of a few items, no node could keep up with the chain.
        honestDelay = maxItems ?? 30 < 30 ? 0 : delay
        honestAbsence = random.one(of: 0, 5, 15, 60)
        servesState = random.one(of: true, true, true, false)
        // The same for all faulty peers, or one would serve what another withholds.
        let requests: UnreliableServer.Requests =
            usesSnap ? random.one(of: .all, .state, .state, .receipts) : random.one(of: .all, .headers, .bodies)
        for node in 0..<scenario.nodes where scenario.mayMisbehave(node) && scenario.adversaries.isEmpty {
            var kind: Scenario.Adversary.Kind? = random.one(of: nil, .silent, .withhold, .stateLiar, .gethlighting)
            if random.one(of: true, true, false) {
                servers[node] = UnreliableServer(requests, random: &random)
                kind = .silent
            }
            if let kind { roles.append((node, Scenario.Adversary(kind: kind, share: 0, at: 0, ranges: nil))) }
        }
        throttled = random.one(of: nil, nil, servers.keys.min())
    }

    /// Returns the behaviour of an honest node that imitates a client, or none.
    func honestBehaviour(of client: ClientProfile?) -> (any Behaviour)? {
        guard client != nil || maxItems != nil || honestDelay > 0 || !servesState else { return nil }
        var profile = client ?? .geth
        if let maxItems { profile = profile.limited(toItems: maxItems) }
        if !servesState { profile.snap = .emptyResponses }
        return honestDelay > 0 ? SlowServer(profile, delay: .seconds(honestDelay)) : ClientBehaviour(profile)
    }

    /// The drawn obstacles, for the report.
    var summary: String {
        let parts: [String?] = [
            usesSnap ? "snap sync" : "full sync",
            outage.map { "\($0) outage" + (outageSeconds.map { " of \(Int($0)) s" } ?? "") },
            maxItems.map { "response limit \($0)" }, bandwidth.map { "\(Int($0) / 1_000) kB/s" },
            honestDelay > 0 ? "honest peers take \(Int(honestDelay)) s" : nil,
            honestAbsence > 0 ? "honest peers come after \(Int(honestAbsence)) s" : nil,
            throttled.map { _ in "one peer sends 2 kB/s" },
            servesState ? nil : "honest peers serve no state",
        ]
        let peers = roles.map { servers[$0.0]?.description ?? "\($0.1.kind.rawValue) peer" }
        return (parts.compactMap(\.self) + peers).joined(separator: ", ")
    }
}
