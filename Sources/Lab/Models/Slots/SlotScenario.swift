import StarlingSansIO
package import StarlingVirtualNetwork

/// An eclipse attack on a node's outbound slots, in which an attacker offers its own nodes as dial candidates.
///
/// The node runs the production `PeerBook`. Discovery finds a few honest nodes per second, most of which have no free
/// slot, as on the public network. The attacker's nodes are found first and always accept. They deliver no blocks, and
/// only transactions that are never included and so cost nothing.
package struct SlotScenario: Sendable {
    /// How the attacker's nodes become known.
    package enum Attack: String, CaseIterable, Sendable {
        /// Many ids at addresses of one /24 (Marcus, Heilman and Goldberg 2018, eprint 2018/236).
        case oneSubnet = "one-subnet"
        /// Many ids at addresses in distinct /16s, and so in distinct /24s (Henningsen et al. 2019, arXiv 1908.10141).
        case manySubnets = "many-subnets"
        /// A DNS node list that contains only the attacker's nodes, one at each address (Wang et al. 2026, arXiv
        /// 2601.16560).
        case nodeList = "node-list"
        /// Many ids that ping the node, so that they are known before the first honest node is (the same paper).
        case unsolicited
        /// As `unsolicited`, but after a restart, and while the attacker occupies most honest nodes' free slots (the
        /// same paper).
        case slotHijack = "slot-hijack"

        /// The number of addresses that the attacker had in the corresponding paper.
        package var budget: Int {
            switch self {
            case .oneSubnet, .manySubnets: 2
            case .nodeList, .unsolicited, .slotHijack: 28
            }
        }
    }

    /// The attack.
    package var attack: Attack
    /// The number of the attacker's addresses.
    package var addresses: Int
    /// The seed of all randomness.
    package var seed: UInt64 = 1
    /// The number of honest nodes that can be found, in 250 network groups.
    package var honest = 1_000
    /// The honest nodes found per second.
    package var foundPerSecond = 3
    /// The share of honest nodes with a free slot: fewer than a fifth of the public ones (Wang et al. 2026), and a
    /// twentieth while the attacker takes them.
    package var freeShare: Double
    /// The duration of a run. The slots are measured during its second half.
    package var duration = Duration.seconds(1_800)

    /// Creates a scenario in which the attacker has `attack.budget` addresses.
    package init(_ attack: Attack) {
        self.attack = attack
        addresses = attack.budget
        freeShare = attack == .slotHijack ? 0.05 : 0.2
    }

    /// The average share of honest nodes among the dialed peers in the second half of the time.
    package func honestShare() -> Double {
        var run = SlotRun(self)
        if attack == .slotHijack { run.restart() }
        var sum = 0.0
        let seconds = Int(duration.inSeconds)
        for second in 0..<seconds {
            run.step(second)
            if second >= seconds / 2 { sum += run.honestShare }
        }
        return sum / Double(max(1, seconds - seconds / 2))
    }
}

/// The number of addresses at which an attack takes more than half of the slots.
package struct SlotBudget: Sendable {
    /// The attack.
    package let attack: SlotScenario.Attack
    /// The share of honest dialed peers for each seed, if the attacker has `attack.budget` addresses.
    package let shares: Distribution
    /// The highest number of addresses found at which at least half of the slots are honest with every seed.
    package let holds: Int
    /// The lowest number of addresses found at which the attack succeeds with some seed; nil if there is none up to the
    /// maximum.
    package let fails: Int?

    /// Searches by doubling and bisection.
    ///
    /// - Parameters:
    ///   - most: the maximum number of addresses.
    ///   - shares: runs a scenario with all seeds; the caller may use many threads.
    package static func search(
        _ attack: SlotScenario.Attack, most: Int = 1_024, shares: (SlotScenario) -> [Double]
    ) -> SlotBudget {
        func tried(_ addresses: Int) -> [Double] {
            var scenario = SlotScenario(attack)
            scenario.addresses = addresses
            return shares(scenario)
        }
        func holds(_ shares: [Double]) -> Bool { shares.allSatisfy { $0 >= 0.5 } }
        let atBudget = tried(attack.budget)
        var (good, bad): (Int, Int?) = holds(atBudget) ? (attack.budget, nil) : (0, attack.budget)
        while bad == nil, good < most {
            let next = min(2 * good, most)
            if holds(tried(next)) { good = next } else { bad = next }
        }
        while let limit = bad, limit - good > 1 + good / 8 {
            let middle = (good + limit) / 2
            if holds(tried(middle)) { good = middle } else { bad = middle }
        }
        return SlotBudget(attack: attack, shares: Distribution(atBudget), holds: good, fails: bad)
    }
}
