import StarlingSansIO

/// An attack on the propagation of blocks: a small network of honest nodes, with the attacker's nodes among them.
///
/// All nodes exist from the start, and dial in rounds. Honest nodes dial random nodes, so the attacker gets a share of
/// these connections in proportion to its nodes. The attacker's nodes dial only honest ones, until those have no free
/// slot.
package struct AttackScenario: Sendable {
    /// The kinds of attack.
    package enum Kind: String, CaseIterable, Sendable {
        /// The attacker's nodes first relay as they should, then all stop at once.
        case covertFlash = "covert-flash"
        /// The attacker's nodes join the meshes from the start, and relay nothing.
        case coldBoot = "cold-boot"
        /// Like a cold boot, but the attacker's nodes also announce each block at once to all their peers, and never
        /// deliver it.
        case falseAnnouncements = "false-announcements"
    }

    /// The kind of attack.
    package var kind = Kind.coldBoot
    /// The number of honest nodes.
    package var honest = 300
    /// The number of the attacker's nodes.
    package var sybils = 0
    /// The seed of all randomness.
    package var seed: UInt64 = 1
    /// The time within which a block should arrive.
    package var within = Duration.seconds(4)
    /// The number of nodes that each of the attacker's nodes dials.
    package var sybilDials = PeerGraph.maxPeers
    /// The number of blocks before a covert flash, which begins half a second before the first measured block.
    package var earlierBlocks = 5
    /// The number of measured blocks, which honest nodes produce.
    package var measuredBlocks = 3
    /// The network. Its number of nodes and its seed are ignored.
    package var network = PropagationScenario()

    package init() {
        network.interval = .seconds(5)
        network.warmUp = .seconds(5)
    }

    /// Runs the attack, and returns the share of (honest node, measured block) pairs for which the block arrived in
    /// time.
    package func share(_ policy: RelayPolicy) -> Double {
        var scenario = network
        scenario.seed = seed
        scenario.nodes = honest + sybils
        scenario.blocks = (kind == .covertFlash ? earlierBlocks : 0) + measuredBlocks
        let form = scenario.form ?? policy.usualForm
        return share(policy.relay(form), form, scenario)
    }

    private func share<Node: Relay>(_ node: Node.Type, _ form: BlockForm, _ scenario: PropagationScenario) -> Double {
        let publishers = scenario.publishers(among: honest)
        var swarm = RelaySwarm<Node>(scenario, form: form, graph: graph(scenario), publishers: publishers)
        let first = publishers.count - measuredBlocks
        let silence = Instant(nanoseconds: scenario.moment(of: first).nanoseconds - 500_000_000)
        swarm.adversary = Adversary(kind, firstNode: honest, silentFrom: silence)
        swarm.run()
        var inTime = 0
        for block in first..<publishers.count {
            let end = scenario.moment(of: block) + within
            inTime += (0..<honest).count { swarm.record.arrival(of: block, at: $0) ?? .distantFuture <= end }
        }
        return Double(inTime) / Double(max(1, honest * measuredBlocks))
    }

    func graph(_ scenario: PropagationScenario) -> PeerGraph {
        var random = NodeRandom(seed: seed, stream: 0x6772_6170_68)
        let all = honest + sybils
        var graph = PeerGraph(nodes: all)
        for turn in 0..<max(scenario.dials, sybils > 0 ? sybilDials : 0) {
            if turn < scenario.dials {
                graph.dial(from: 0..<honest, to: 0..<all, maxPeers: scenario.maxPeers, random: &random)
            }
            if turn < sybilDials {
                graph.dial(from: honest..<all, to: 0..<honest, maxPeers: scenario.maxPeers, random: &random)
            }
        }
        return graph
    }
}

/// The strength of an attack that a policy withstands.
package struct AttackBudget: Sendable {
    /// The policy.
    package let policy: RelayPolicy
    /// The kind of attack.
    package let kind: AttackScenario.Kind
    /// The number of seeds per attempt.
    package let seeds: Int
    /// The attempts in order: the number of the attacker's nodes per honest one, and the share of blocks that arrived
    /// in time, over all seeds.
    package let tried: [(ratio: Double, share: Double)]
    /// The highest ratio found at which the delivery goal is met; nil if there is none within the bounds.
    package let holds: Double?
    /// The lowest ratio found at which the goal is missed; nil if there is none within the bounds.
    package let fails: Double?

    /// Searches by bisection, to a precision of an eighth of the honest nodes.
    ///
    /// - Parameters:
    ///   - goal: the share of pairs of a block and an honest node that must be delivered in time, over all seeds.
    ///   - mostRatio: the upper bound, in the attacker's nodes per honest one.
    ///   - share: runs a scenario with all seeds; the caller may use many threads.
    package static func search(
        _ policy: RelayPolicy, _ scenario: AttackScenario, seeds: Int, goal: Double = 0.99, mostRatio: Double = 8,
        share: (AttackScenario) -> Double
    ) -> AttackBudget {
        var tried: [(ratio: Double, share: Double)] = []
        func holds(_ ratio: Double) -> Bool {
            var attempt = scenario
            attempt.sybils = Int((Double(scenario.honest) * ratio).rounded())
            let result = share(attempt)
            tried.append((ratio, result))
            return result >= goal
        }
        var (low, high): (Double?, Double?) = (nil, nil)
        if !holds(0) {
            high = 0
        } else if holds(mostRatio) {
            low = mostRatio
        } else {
            var (good, bad) = (0.0, mostRatio)
            while bad - good > 0.125 {
                let middle = (good + bad) / 2
                if holds(middle) { good = middle } else { bad = middle }
            }
            (low, high) = (good, bad)
        }
        return AttackBudget(
            policy: policy, kind: scenario.kind, seeds: seeds, tried: tried, holds: low, fails: high)
    }
}
