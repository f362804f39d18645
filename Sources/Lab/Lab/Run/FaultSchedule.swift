package import StarlingFaults
package import StarlingSansIO

/// Converts a scenario's faults into the list of active `Disruption` values over time, for the simulator and clusters.
package struct FaultSchedule: Sendable {
    /// A scheduled change of the active faults. The first value is an index into `Scenario.faults`.
    package enum Event: Sendable {
        case begin(Int)
        case end(Int)
        /// Restarts a node that churn has stopped.
        case comeBack(Int, node: Int)
        case heal
    }

    /// The scenario, with the faults that steps have begun.
    var scenario: Scenario
    private let hostile: Set<Int>
    private var random: NodeRandom
    private var active: [(fault: Int, disruption: Disruption)] = []
    /// The nodes whose writes fail at random, which only simulated disks do.
    private var failing: [(fault: Int, nodes: Set<Int>)] = []

    /// The late nodes that no step has started yet.
    private(set) var absent: Set<Int>
    /// The number of faults in the `faults` section.
    private let plannedCount: Int
    /// The faults that have begun, each with the nodes that it has affected.
    private var affected: [Int: Set<Int>] = [:]

    package init(_ scenario: Scenario, hostile: Set<Int>, random: NodeRandom) {
        (self.scenario, self.hostile, self.random) = (scenario, hostile, random)
        absent = scenario.members.late
        plannedCount = scenario.faults.count
    }

    /// For a scenario without adversaries. It draws the same nodes as the simulator does with this seed.
    package init(_ scenario: Scenario, seed: UInt64) { self.init(scenario, hostile: [], random: Self.random(seed)) }

    package static func random(_ seed: UInt64) -> NodeRandom { NodeRandom(seed: seed, stream: 0x7363_656e) }

    package var disruptions: [Disruption] {
        let limit = scenario.bandwidth.map {
            Disruption("bandwidth", .link(LinkFault(bandwidth: $0)), [Set(0..<scenario.nodes)])
        }
        return active.map(\.disruption) + (limit.map { [$0] } ?? [])
            + (absent.isEmpty ? [] : [Disruption("late", .crash, [absent])])
    }

    /// Whether a fault degrades links, clocks or disks, instead of separating or stopping nodes.
    var isImpairing: Bool {
        !failing.isEmpty
            || active.map(\.disruption.effect).contains { $0.life == .running && $0 != .partition && $0 != .isolate }
    }

    /// A verdict for each entry of `faults`. It hasn't run unless it has begun and found a node to affect.
    func verdicts(_ roster: Roster) -> [Report.Verdict] {
        scenario.faults.prefix(plannedCount).enumerated().map { index, fault in
            let name = "the fault '\(fault.kind)' at \(Text.short(fault.at)) s"
            guard let nodes = affected[index] else {
                return .notRun(name, because: "the run ended before it", place: fault.place)
            }
            let isRemedy = fault.kind == .heal || fault.kind == .restart
            guard isRemedy || !nodes.isEmpty else {
                return .notRun(name, because: "it affected no node", place: fault.place)
            }
            let found = isRemedy ? "done" : nodes.count > 8 ? "\(nodes.count) nodes" : roster.text(nodes)
            return Report.Verdict(
                name: name, kind: .liveness, outcome: .holds, found: found, limit: "", place: fault.place)
        }
    }

    /// Whether an event also restarts the nodes that a disk failure has crashed.
    func restartsAll(_ event: Event) -> Bool {
        switch event {
        case .heal: true
        case .begin(let index): scenario.faults[index].kind == .restart
        case .end, .comeBack: false
        }
    }

    // MARK: Steps

    /// Begins a step's fault, and returns its index; nil if it affects no node.
    mutating func begin(_ fault: Scenario.Fault, at now: Double, running: [Bool]) -> Int? {
        let index = scenario.faults.count
        scenario.faults.append(fault)
        scenario.faults[index].at = now
        _ = begin(index, now, running)
        return affected[index]?.isEmpty == false ? index : nil
    }

    /// Exempts nodes from all faults that keep them stopped.
    mutating func release(_ nodes: Set<Int>) {
        absent.subtract(nodes)
        active = active.compactMap { fault, old in
            guard old.effect.life.isDown else { return (fault, old) }
            let rest = old.groups[0].subtracting(nodes)
            return rest.isEmpty ? nil : (fault, Disruption(old.name, old.effect, [rest]))
        }
    }

    /// Returns whether a fault has ended.
    mutating func healAllButStopped() -> Bool {
        let count = active.count + failing.count
        active.removeAll { !$0.disruption.effect.life.isDown }
        failing = []
        return active.count < count
    }

    /// Records that a step has changed the faults, and the end of those that it has ended.
    mutating func settle(at now: Double) {
        let remaining = Set(active.map(\.fault) + failing.map(\.fault))
        scenario.settledAt = now
        for index in affected.keys where scenario.faults[index].kind != .churn {
            let fault = scenario.faults[index]
            if !remaining.contains(index) {
                scenario.faults[index].lasts = min(fault.lasts ?? .infinity, now - fault.at)
            }
            if let lasts = scenario.faults[index].lasts {
                scenario.settledAt = max(scenario.settledAt, fault.at + lasts)
            }
        }
    }

    // MARK: Events

    func writes(of node: Int) -> DiskFaults {
        failing.last { $0.nodes.contains(node) }.map { scenario.faults[$0.fault].writes } ?? DiskFaults()
    }

    /// The events that are known from the start.
    package var events: [(Double, Event)] {
        var events: [(Double, Event)] = []
        for (index, fault) in scenario.faults.enumerated() {
            events.append((fault.at, .begin(index)))
            if let lasts = fault.lasts, fault.kind != .churn { events.append((fault.at + lasts, .end(index))) }
        }
        return events + (scenario.healAt.map { [($0, .heal)] } ?? [])
    }

    /// Applies an event to `disruptions`.
    ///
    /// - Parameter running: whether each node that has started so far is running.
    /// - Returns: further events to schedule, with their times.
    package mutating func follow(_ event: Event, at now: Double, running: [Bool]) -> [(Double, Event)] {
        switch event {
        case .begin(let index): return begin(index, now, running)
        case .end(let index):
            active.removeAll { $0.fault == index }
            failing.removeAll { $0.fault == index }
        case .comeBack(let index, let node): active.removeAll { $0.fault == index && $0.disruption.hits(node) }
        case .heal: (active, failing) = ([], [])
        }
        return []
    }

    private mutating func begin(_ index: Int, _ now: Double, _ running: [Bool]) -> [(Double, Event)] {
        let (faults, fault) = (scenario.faults, scenario.faults[index])
        affected[index] = affected[index] ?? []
        switch fault.kind {
        case .restart, .heal: active.removeAll { faults[$0.fault].kind.remedy == fault.kind }
        case .churn: return leave(index, now, running)
        case .writes:
            failing.append((index, victims(fault, running)))
            affected[index] = failing.last?.nodes
        case .drift where fault.groups.isEmpty:
            for node in victims(fault, running).sorted() {
                add(index, .drift((Bool.random(using: &random) ? 1 : -1) * fault.partsPerMillion), [[node]])
            }
        case .partition where fault.groups.isEmpty:
            // Signers, gateways and nodes that haven't started yet are on both sides.
            var near = Set((0..<scenario.nodes).filter { _ in Double.random(in: 0..<1, using: &random) >= fault.share })
            // By chance, one side may be empty.
            if near.count.isMultiple(of: scenario.nodes), 0 < fault.share, fault.share < 1 {
                near.formSymmetricDifference([.random(in: 0..<scenario.nodes, using: &random)])
            }
            if near.count < scenario.nodes { add(index, .partition, [near]) }
        case .loss, .link: add(index, fault.effect, fault.groups.isEmpty ? [Set(0..<scenario.nodes)] : fault.groups)
        case .partition: add(index, fault.effect, fault.groups)
        case .crash, .power, .wipe, .pause, .isolate, .skew, .drift, .disk:
            add(index, fault.effect, [victims(fault, running)])
        }
        return []
    }

    private mutating func add(_ index: Int, _ effect: Disruption.Effect?, _ groups: [Set<Int>]) {
        guard let effect, ![.link(.sound), .skew(0), .drift(0)].contains(effect), groups.first?.isEmpty == false else {
            return
        }
        let fault = scenario.faults[index]
        // Only stopping a node has an effect in no time.
        if fault.lasts != 0 || effect.life.isDown { affected[index, default: []].formUnion(groups.joined()) }
        active.append((index, Disruption("\(fault.kind)\(index + 1)", effect, groups, isOneWay: fault.isOneWay)))
    }

    /// The nodes that a fault names, or a random share of the honest nodes that may be stopped.
    private mutating func victims(_ fault: Scenario.Fault, _ running: [Bool]) -> Set<Int> {
        if let named = fault.groups.first { return named }
        let honest = running.indices.filter { !hostile.contains($0) }
        var candidates = honest.filter {
            running[$0] && !scenario.isGateway($0) && !(fault.sparesSigners && scenario.isSigner($0))
        }
        let wanted = fault.kind == .churn ? 1 : Int((fault.share * Double(honest.count)).rounded())
        let count = min(wanted, candidates.count)
        return Set((0..<count).map { _ in candidates.remove(at: .random(in: 0..<candidates.count, using: &random)) })
    }

    /// Stops one node for churn, and returns the events for its restart and for the next departure.
    /// Departures come at random intervals, at an average rate of `perHour` per node.
    private mutating func leave(_ index: Int, _ now: Double, _ running: [Bool]) -> [(Double, Event)] {
        let fault = scenario.faults[index]
        let end = fault.lasts.map { fault.at + $0 } ?? scenario.healAt ?? scenario.seconds
        guard now < end, fault.perHour > 0 else { return [] }
        let perSecond = fault.perHour * Double(scenario.nodes) / 3600
        // Uniform around the mean: it only matters that the intervals are irregular.
        let next = (now + Double.random(in: 0.2..<1.8, using: &random) / perSecond, Event.begin(index))
        guard let node = victims(fault, running).min() else { return [next] }
        add(index, .crash, [[node]])
        return [next, (now + Double.random(in: 0.5..<1.5, using: &random) * fault.away, .comeBack(index, node: node))]
    }
}

extension Scenario.Fault {
    /// The effect on nodes or links; nil for kinds that don't correspond to a single `Disruption`.
    var effect: Disruption.Effect? {
        switch kind {
        case .crash: .crash
        case .power: .power
        case .wipe: .wipe
        case .pause: .pause
        case .partition: .partition
        case .isolate: .isolate
        case .loss: .link(LinkFault(loss: share))
        case .link: .link(link)
        case .skew: .skew(skew)
        case .drift: .drift(partsPerMillion)
        case .disk: .disk(room: room)
        case .restart, .heal, .writes, .churn: nil
        }
    }
}
