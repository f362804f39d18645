import StarlingConsensusAPI
import StarlingFaults
import StarlingSansIO
import StarlingVirtualNetwork

/// The nodes and the settings of a `Combination`, as lines of a playbook.
///
/// The nodes are, in order: the validators, a validator candidate (with `votes`), the nodes without a validator key, a
/// malicious relay (with `keylessRelay`), and the newcomers, which start late and must sync.
struct PrivateNetwork {
    /// The number of blocks that a pruning node keeps.
    static let history: Int = 128
    /// The bandwidth of the `slowLinks` feature: 10 Mbit/s, in bytes per second.
    private static let slowBandwidth: Int = 1_250_000

    let combination: Combination
    /// Enough to tolerate exactly one fault.
    let validatorCount: Int
    /// The first node without a validator key.
    let firstRelay: Int
    /// The node that users submit to. It never crashes.
    let gateway: Int
    let newcomers: Range<Int>
    private(set) var wiring: [Wiring]
    /// The block period in seconds.
    private let period: Int

    init(_ combination: Combination) {
        var random = NodeRandom(seed: combination.seed, stream: 0x7065_7269)
        self.combination = combination
        let drawnPeriod: Int = random.one(of: 2, 2, 4)
        // Both features need a short period: pruning to get many blocks, and slow execution to outlast the period.
        period = combination.features.isDisjoint(with: [.pruning, .slowExecution]) ? drawnPeriod : 1
        validatorCount = combination.faultBound.testValidators
        firstRelay = validatorCount + (combination.has(.votes) ? 1 : 0)
        gateway = firstRelay + (combination.has(.sentries) ? 3 : 1)
        let firstNewcomer = gateway + (combination.has(.keylessRelay) ? 2 : 1)
        newcomers = firstNewcomer..<firstNewcomer + (combination.has(.newcomers) ? 3 : 1)
        wiring = Array(repeating: Wiring(), count: newcomers.upperBound)
        connect()
    }

    private mutating func connect() {
        let plan = has(.sentries) ? try? SentryPlan(nodes: gateway + 1, validators: firstRelay) : nil
        for node in wiring.indices {
            if let sentries = plan?.sentries(of: node) {
                wiring.hide(node, behind: sentries)
            } else if has(.star) {
                wiring[node].staticPeers = node == 0 ? [] : [0]
                wiring[node].usesDiscovery = false
            } else {
                wiring[node].bootnodes = [firstRelay, gateway].filter { $0 != node }
            }
            // Newcomers meet each other before they have synced.
            wiring[node].staticPeers += newcomers.filter { $0 < node }
        }
        guard let keylessRelay else { return }
        wiring[keylessRelay].staticPeers = (0...gateway).filter { wiring[$0].sentries == nil }
        for node in newcomers { wiring[node].staticPeers.append(keylessRelay) }
    }

    func has(_ feature: ChaosFeature) -> Bool { combination.has(feature) }

    /// The node that alters relayed messages. No other node depends on it.
    var keylessRelay: Int? { has(.keylessRelay) ? gateway + 1 : nil }

    /// Formats nodes for a condition.
    func list(_ nodes: some Sequence<Int>) -> String {
        Roster(nodes: wiring.count, signers: 0).text(Set(nodes)).filter { !$0.isLetter }
    }

    /// Formats nodes as a value of the file.
    func text(_ nodes: some Sequence<Int>) -> String { "\"\(list(nodes))\"" }

    /// The top-level keys, apart from `members` and `steps`.
    var lines: [String] {
        let isSimulated = combination.driver == .simulator
        let slow = "delay_ms: [20, 60], \(isSimulated ? "upload" : "bandwidth"): \(Self.slowBandwidth)"
        let admission = [ChaosFeature.allowlist, .invitations].first(where: has).map { ", admission: \"\($0)\"" } ?? ""
        // Sparse transfers let pools run empty, so that one stuck transaction halts a chain with an empty-block period.
        // Each block of such a chain needs a transfer, which would make a run on processes too long.
        let rate = 1 / Double(has(.emptyBlockPeriod) && !isSimulated ? period : 4)
        return [
            "about: \"The seed \(combination.seed), with the features \(combination).\"",
            "nodes: \(wiring.count), start_within: 0, addresses: \"\(combination.hasPublicAddresses ? "public" : "private")\""
                + (isSimulated ? ", reach: \"punching\"" : "") + admission,
            "blocks: { \(blocks.joined(separator: ", ")) }",
            "network: { \(has(.slowLinks) ? slow : "delay_ms: [1, 30]") }",
            "transactions: { mix: \"uniform\", per_second: \(rate), accounts: 1, nodes: \(text([gateway])), from: 0 }",
            "limits: { progress: 0 }", "checks: [\(checks.map { "\"\($0)\"" }.joined(separator: ", "))]",
        ]
    }

    private var blocks: [String] {
        let timeout = has(.slowExecution) ? 10 : max(4, 2 * period)
        let optional: [(Bool, String)] = [
            (has(.qbft), "round_timeout: \(timeout)"), (has(.emptyBlockPeriod), "empty_period: 600"),
            (has(.freeGas), "free_gas: true"),
            // Enough for 4 MB of call data.
            (has(.largeBlocks) && !has(.freeGas), "gas_limit: 65000000"),
        ]
        return [
            "consensus: \"\(combination.consensus)\", signers: \(validatorCount), period: \(period)",
            "fork: \"london\", separate_keys: \(has(.validatorKeys))",
        ] + optional.filter(\.0).map(\.1)
    }

    /// The checks that can observe something in this run.
    private var checks: [Check] {
        Check.allCases.filter { check in
            switch check {
            case .quorum, .health: true
            case .padding: has(.qbft)
            case .warnings: !has(.keylessRelay)
            case .rounds:
                has(.qbft) && (has(.largeBlocks) || has(.slowExecution))
                    && combination.features.isDisjoint(with: ChaosFeature.faults)
            }
        }
    }

    var members: [String] {
        let options: [(ChaosFeature, String)] = [
            (.snapSync, "sync: \"snap\""), (.pruning, "history: \(Self.history)"),
            (.uploadLimit, "max_upload: 1000000"),
        ]
        let shared = options.filter { has($0.0) }.map(\.1).joined(separator: ", ")
        let own = wiring.enumerated().map { node, wiring in
            var keys = ["nodes: \(text([node]))"]
            if let sentries = wiring.sentries { keys.append("sentries: \(text(sentries))") }
            if !wiring.staticPeers.isEmpty { keys.append("peers: \(text(wiring.staticPeers))") }
            if let bootnodes = wiring.bootnodes { keys.append("bootnodes: \(text(bootnodes))") }
            if has(.star) { keys.append("discovery: false") }
            // A third of the nodes have only TCP, so that transports are mixed.
            if has(.quic), wiring.sentries == nil, node % 3 != 2 { keys.append("quic: true") }
            if newcomers.contains(node) { keys.append("late: true") }
            return "{ \(keys.joined(separator: ", ")) }"
        }
        return (shared.isEmpty ? [] : ["{ nodes: \"all\", options: { \(shared) } }"]) + own
    }
}
