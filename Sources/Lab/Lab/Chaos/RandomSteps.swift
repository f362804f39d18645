import StarlingFaults
import StarlingSansIO

/// The steps of a `Combination`, as lines of a playbook.
///
/// The faults run one after another while a backlog is mined and validators vote. Then newcomers join. The draws don't
/// depend on the features, so removing a feature keeps the timing of the others.
struct RandomSteps {
    /// Every run lasts this long, and an empty-block period has this long to take effect. It exceeds the minute after
    /// which nodes suspect a stall.
    private static let idleSeconds: Int = 80

    private let network: PrivateNetwork
    private var random: NodeRandom
    private(set) var lines: [String] = []

    init(_ network: PrivateNetwork) {
        self.network = network
        random = NodeRandom(seed: network.combination.seed, stream: 0x6661_756c)
        let first = network.list(0...network.gateway)
        if let relay = network.keylessRelay { lines.append(step("misbehave", [relay], "background: true")) }
        lines.append(until("height(\(first)) >= 5"))
        // A fault shifts the proposers' turns, which can hide a stuck vote. So the first votes run before the faults.
        if network.has(.votes) {
            // Without finality, a reorg can briefly undo a vote that has passed.
            lines += votes(replacing: 4, with: 5) + [step("finish"), until("validators(5) == 1 && validators(4) == 0")]
        }
        lines += backlog + faults()
        if lines.contains(where: { $0.hasSuffix("background: true }") }) { lines.append(step("finish")) }
        // By that height, every node has pruned some blocks. Without one validator, every third block waits for a timeout.
        let pruned = until("height >= \(PrivateNetwork.history + 40) && lag <= 2", within: "20m")
        lines.append(network.has(.pruning) ? pruned : until("lag <= 2"))
        lines += arrival
        lines += [
            until("synced(\(network.list(network.newcomers))) == \(network.newcomers.count)", within: "3m"),
            step("end_load"),
        ]
        let hasLongFault = !network.combination.features.isDisjoint(with: [.pruning, .restores])
        lines += sleep(network.has(.emptyBlockPeriod) ? Self.idleSeconds : hasLongFault ? 0 : Self.idleSeconds * 3 / 4)
        lines += [step("submit"), until("agree && lag <= 1", within: "4m")]
    }

    private func step(_ verb: String, _ keys: String...) -> String {
        "{ " + (["do: \"\(verb)\""] + keys).joined(separator: ", ") + " }"
    }

    private func step(_ verb: String, _ nodes: some Sequence<Int>, _ keys: String...) -> String {
        step(verb, (["nodes: \(network.text(nodes))"] + keys).joined(separator: ", "))
    }

    private func until(_ condition: String, within: String = "10m") -> String {
        step("wait", "until: \"\(condition) within \(within)\"")
    }

    private func sleep(_ seconds: Int) -> [String] { seconds > 0 ? [step("wait", "for: \(seconds)")] : [] }

    /// Waits for new blocks, provided that a quorum is connected.
    private func blocks(_ count: Int = 3) -> String {
        until("blocks(\(network.gateway + 1)) >= \(count) || quorum(\(network.gateway + 1)) == 0")
    }

    /// Starts the newcomers. At first a malicious relay is their only source, because honest copies would usually beat its own.
    private var arrival: [String] {
        let start = [step("start", network.newcomers)]
        guard network.keylessRelay != nil else { return start }
        let sides = "between: [\(network.text(network.newcomers)), \(network.text(0...network.gateway))]"
        return [step("partition", sides)] + start + sleep(30) + [step("heal")]
    }

    private var backlog: [String] {
        let all: [(ChaosFeature, [String])] = [
            (.slowExecution, [step("submit", "kind: \"computation\", count: [24, 3, 3, 3, 3], background: true")]),
            (.largeBlocks, [step("submit", "kind: \"data\", count: 80, background: true")]),
            (.votes, votes(replacing: 5, with: 4)),
        ]
        return all.filter { network.has($0.0) }.flatMap(\.1)
    }

    /// Two simultaneous votes of the smallest majority.
    private func votes(replacing old: Int, with new: Int) -> [String] {
        ["add: \"\(new)\"", "remove: \"\(old)\""].map { step("vote", $0, "by: \"1-3\", background: true") }
    }

    private mutating func faults() -> [String] {
        // The first validator is the hub of a star.
        let victims = (1..<network.validatorCount).shuffled(using: &random)
        let delay: Int = .random(in: 0...10, using: &random)
        // The longest outage is one that `/health` must report.
        let outage = sleep(random.one(of: 3, 20, 100))
        let lost = [victims[0], victims[1], network.firstRelay]
        // Each breaks the quorum, then leaves exactly a quorum available, and finally ends.
        let remainder = sleep(10) + [blocks(1)]
        let crashes =
            [step("crash", lost)] + outage + [step("start", [victims[1]])] + remainder + [
                step("start", [victims[0], network.firstRelay])
            ]
        let sides = victims.map { network.text([$0]) }.joined(separator: ", ")
        let partitions =
            [step("partition", lost)] + outage + [step("heal"), step("partition", "between: [\(sides)]")] + remainder
            + [step("heal")]
        let all: [(feature: ChaosFeature, steps: [String])] = [
            (.crashes, crashes + sleep(5)), (.partitions, partitions + sleep(5)),
            (.peerReset, resetPeers(of: victims[2])),
            (.restores, restores()),
            (.endlessTransaction, [step("submit", "kind: \"endless\"")] + sleep(10) + [blocks()]),
        ]
        // The faulty validator comes last, because it never recovers, and the votes need it. It isn't the star's hub.
        let faulty: Int = random.one(of: 1, 2)
        let misbehaviour =
            (network.has(.votes) ? [step("finish")] : [])
            + [step("misbehave", [faulty]), blocks(16), step("crash", [faulty]), blocks()]
        return sleep(delay) + all.shuffled(using: &random).filter { network.has($0.feature) }.flatMap(\.steps)
            + (network.has(.faultyValidator) ? misbehaviour : [])
    }

    private func resetPeers(of node: Int) -> [String] {
        let wiring = network.wiring[node]
        let peers = "peers: " + network.text(wiring.sentries ?? wiring.staticPeers + (wiring.bootnodes ?? []))
        // A node refuses to ban its sentries.
        let bans = wiring.sentries == nil
        return [step("disconnect", [node], peers)] + (bans ? [step("ban", [node], peers)] : []) + sleep(1)
            + (bans ? [step("unban", [node], peers)] : []) + [step("connect", [node], peers)]
    }

    /// Backs up and restores a random set of validators, and restarts them in random order. At first they may be able to
    /// reach only each other.
    private mutating func restores() -> [String] {
        var order = (0..<network.validatorCount).shuffled(using: &random)
        let count: Int = random.one(of: 1, 2, 3, 3, 4, 4)
        // All traffic of a star passes its hub, so the hub moves up by one place and is restored more often.
        if network.has(.star), order.firstIndex(of: 0) == count { order.swapAt(count - 1, count) }
        let nodes = order.prefix(count)
        let isApart = random.chance(0.6)
        var lines: [String] = []
        for node in nodes { lines += [step("backup", [node])] + sleep(random.one(of: 0, 3)) }
        // The gateway must have every block, or a restore might delete the only copy of one.
        lines += [blocks(), until("lag(\(network.gateway + 1)) == 0"), step("crash", nodes)] + sleep(4)
        for node in nodes {
            let source: Step.Restoration = random.one(of: .backup, .empty, .backupElsewhere)
            lines.append(step("restore", [node], "from: \"\(source.rawValue)\""))
        }
        if isApart { lines.append(step("partition", nodes)) }
        for node in nodes { lines += [step("start", [node])] + sleep(node == nodes.last ? 50 : random.one(of: 0, 4)) }
        // If only one validator is restored, and it isn't the hub, the others continue the chain in every topology.
        let chainContinues = count == 1 && order[0] != 0
        if isApart { lines += chainContinues ? restartWhileWaiting(order[0]) : [step("heal")] }
        return lines + [step("resume", nodes), blocks()]
    }

    /// Restarts a restored validator that is still apart, and halts the chain by stopping another. The blocks from before
    /// the restart must then suffice as evidence that it is current.
    private func restartWhileWaiting(_ node: Int) -> [String] {
        let other = node == 1 ? 2 : 1
        let halt = [blocks(), step("crash", [node, other]), step("heal")] + sleep(15)
        return halt + [step("start", [node])] + sleep(10) + [blocks(1), step("start", [other])]
    }
}
