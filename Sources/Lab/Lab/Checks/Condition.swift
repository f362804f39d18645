import StarlingFaults

/// A statement about a network at one moment.
indirect enum Condition: Hashable, Sendable {
    /// A comparison that must be true at each of the nodes; nil selects all nodes that should be running.
    case compare(Quantity, of: Set<Int>?, Relation, Int)
    /// No two of the nodes have different blocks at a height that both have.
    case agree(Set<Int>?)
    case not(Condition)
    case all([Condition])
    case any([Condition])

    enum Quantity: String, CaseIterable {
        case height, final, blocks, lag, peers, pool
        // The numbers of nodes that respond, are validators, have the head's state, and reach a quorum.
        case up, validators, synced, quorum
    }

    enum Relation: String, CaseIterable {
        case atLeast = ">="
        case atMost = "<="
        case equal = "=="
        case unequal = "!="
        case above = ">"
        case below = "<"

        func holds(_ left: Int, _ right: Int) -> Bool {
            switch self {
            case .atLeast: left >= right
            case .atMost: left <= right
            case .equal: left == right
            case .unequal: left != right
            case .above: left > right
            case .below: left < right
            }
        }
    }

    struct Finding {
        /// The truth value; nil if it is unknown, for example because a node doesn't respond.
        var holds: Bool?
        /// The observed values that decide the result.
        let text: String
    }

    /// The heights from which `blocks` counts.
    struct Base: Sendable {
        /// The highest block when the assertion began.
        private var highest: UInt64?
        /// The height of each node when it first responded.
        private var own: [Int: UInt64] = [:]

        mutating func note(_ survey: Survey) {
            if !survey.readings.isEmpty { highest = highest ?? survey.highest }
            own.merge(survey.readings.mapValues(\.height)) { first, _ in first }
        }

        /// A lower limit counts only blocks above the highest one, so that catching up doesn't meet it. An upper limit
        /// counts all growth, so that a side that is behind can't hide any.
        func height(of node: Int, forUpperLimit: Bool) -> UInt64 {
            min(highest ?? 0, forUpperLimit ? own[node] ?? 0 : .max)
        }
    }

    var needsDetails: Bool {
        switch self {
        case .compare(let quantity, _, _, _): [.validators, .synced, .quorum].contains(quantity)
        case .agree: false
        case .not(let inner): inner.needsDetails
        case .all(let parts), .any(let parts): parts.contains(where: \.needsDetails)
        }
    }

    /// - Parameter isNegated: whether the assertion needs this condition to be false.
    func finding(in survey: Survey, base: Base, _ roster: Roster, isNegated: Bool = false) -> Finding {
        func find(_ part: Condition) -> Finding { part.finding(in: survey, base: base, roster, isNegated: isNegated) }
        switch self {
        case .compare(let quantity, let nodes, let relation, let bound) where quantity == .up || needsDetails:
            guard let count = Self.count(quantity, of: nodes, in: survey) else {
                return Finding(holds: nil, text: "no node reports the validators")
            }
            return Finding(
                holds: relation.holds(count, bound),
                text: "\(count) \(quantity == .quorum ? "reach a quorum" : quantity.rawValue)")
        case .compare(let quantity, let nodes, let relation, let bound):
            let isUpperLimit = relation.holds(0, bound) != isNegated && relation.holds(.max, bound) == isNegated
            let highest = survey.highest
            return Self.judge(nodes, in: survey, roster) { readings in
                var values: [Int: Int] = [:]
                for (node, reading) in readings {
                    let first = base.height(of: node, forUpperLimit: isUpperLimit)
                    values[node] = Self.value(quantity, reading, base: first, highest: highest)
                }
                let wrong = values.filter { !relation.holds($0.value, bound) }
                let shown = (wrong.isEmpty ? values : wrong).values
                let (least, most) = (shown.min() ?? 0, shown.max() ?? 0)
                let place = wrong.isEmpty ? "" : " at " + roster.text(Set(wrong.keys))
                return Finding(
                    holds: wrong.isEmpty, text: "\(quantity) \(least)\(most > least ? " to \(most)" : "")\(place)")
            }
        case .agree(let nodes):
            guard survey.readings.count != 1 || !survey.hasAbsentNodes else {
                return Finding(holds: nil, text: "only \(roster.text(Set(survey.readings.keys))) to compare")
            }
            return Self.judge(nodes, in: survey, roster) { Self.agreement($0, roster) }
        case .not(let inner):
            var finding = inner.finding(in: survey, base: base, roster, isNegated: !isNegated)
            finding.holds?.toggle()
            return finding
        case .all(let parts):
            return Self.join(parts.map(find), decisive: false)
        case .any(let parts): return Self.join(parts.map(find), decisive: true)
        }
    }

    /// Counts the nodes that have a property; nil if it is unknown.
    private static func count(_ quantity: Quantity, of nodes: Set<Int>?, in survey: Survey) -> Int? {
        let having: Set<Int>? =
            switch quantity {
            case .validators: survey.validators?.nodes
            case .synced: Set(survey.readings.keys.filter(survey.isSynced))
            case .quorum: survey.connected
            default: Set(survey.readings.keys)
            }
        guard let nodes else { return quantity == .validators ? survey.validators?.count : having?.count }
        return having?.intersection(nodes).count
    }

    private static func value(_ quantity: Quantity, _ reading: Survey.Reading, base: UInt64, highest: UInt64) -> Int {
        switch quantity {
        case .height: Int(clamping: reading.height)
        case .final: Int(clamping: reading.final ?? 0)
        case .blocks: Int(clamping: reading.height - min(base, reading.height))
        case .lag: Int(clamping: highest - reading.height)
        case .peers: reading.peers
        case .pool: reading.pool
        case .up, .validators, .synced, .quorum: 1
        }
    }

    /// Applies a test to the nodes that respond. Any of them can make it false, but it is true only if all respond.
    private static func judge(
        _ nodes: Set<Int>?, in survey: Survey, _ roster: Roster, _ test: ([Int: Survey.Reading]) -> Finding
    ) -> Finding {
        let readings = survey.readings.filter { nodes?.contains($0.key) ?? true }
        let missing = nodes?.subtracting(readings.keys) ?? survey.silent
        if !readings.isEmpty {
            let finding = test(readings)
            if finding.holds == false || missing.isEmpty { return finding }
        }
        return Finding(
            holds: nil, text: missing.isEmpty ? "no node is running" : "no response from " + roster.text(missing))
    }

    /// Compares the nodes at the height of each head, so that a node that is behind can't hide a fork above its head.
    private static func agreement(_ readings: [Int: Survey.Reading], _ roster: Roster) -> Finding {
        let heights = Set(readings.values.map(\.height)).sorted()
        var unknown: Finding?
        for height in heights {
            let nodes = readings.filter { $0.value.height >= height }.keys.sorted()
            var branches = Dictionary(grouping: nodes) { readings[$0]?.hashes[height] }
            if let lacking = branches.removeValue(forKey: nil), nodes.count > 1 {
                unknown = unknown ?? Finding(holds: nil, text: "no block \(height) from " + roster.text(Set(lacking)))
            }
            guard branches.count > 1 else { continue }
            let sides = branches.values.sorted { $0[0] < $1[0] }.map { roster.text(Set($0)) }
            return Finding(holds: false, text: "different blocks \(height) at " + sides.joined(separator: " | "))
        }
        if let unknown { return unknown }
        guard let lowest = heights.first, lowest > 0 else {
            return Finding(holds: nil, text: "only the genesis block to compare")
        }
        return Finding(holds: true, text: "the same block \(lowest)")
    }

    /// Combines findings in three-valued logic. `decisive` is the value that short-circuits: true for `||`.
    private static func join(_ findings: [Finding], decisive: Bool) -> Finding {
        let holds = [decisive, nil].first { value in findings.contains { $0.holds == value } } ?? .some(!decisive)
        var seen = Set<String>()
        let texts = findings.filter { $0.holds == holds && seen.insert($0.text).inserted }.map(\.text)
        return Finding(holds: holds, text: texts.joined(separator: "; "))
    }
}
