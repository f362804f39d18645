import StarlingFaults
import StarlingJSONText

/// Reads the `steps` of a playbook, and refuses those that can't have an effect in their order.
struct StepReader {
    /// The values of `do`, apart from the kinds of faults.
    enum Verb: String, CaseIterable {
        case wait, finish, heal, start, restart, backup, restore, resume, vote, connect, disconnect, ban, unban, submit
        case endLoad = "end_load"
        case misbehave, reorg
        case advanceTime = "advance_time"
        case fund

        var keys: [String] {
            switch self {
            case .wait: ["until", "for"]
            case .finish, .heal, .endLoad: []
            case .start, .restart: ["nodes", "options"]
            case .backup, .resume, .misbehave: ["nodes"]
            case .restore: ["nodes", "from"]
            case .vote: ["add", "remove", "by", "method"]
            case .connect, .disconnect, .ban, .unban: ["nodes", "peers"]
            case .submit: ["kind", "count", "nodes"]
            case .reorg: ["depth", "drop"]
            case .advanceTime: ["by"]
            case .fund: ["address", "ether"]
            }
        }
    }

    private static let maxSteps: Int = 10_000
    /// The faults that are one `Disruption`. The others belong in the `faults` section.
    static let faultKinds: [Scenario.Fault.Kind] = Scenario.Fault.Kind.allCases.filter {
        Scenario.Fault(kind: $0, at: 0, lasts: nil, share: 0).effect != nil
    }

    private let scenario: Scenario
    private let roster: Roster
    private var backedUp: Set<Int> = []
    private(set) var steps: [Step] = []

    init(_ scenario: Scenario) {
        self.scenario = scenario
        roster = scenario.roster
    }

    /// - Parameter place: the step's file and line.
    mutating func read(_ value: JSON, at place: String) throws(ScenarioError) {
        let field = ScenarioField(place: "\(place): step", value: value)
        guard steps.count < Self.maxSteps else { throw field.error("exceeds the limit of \(Self.maxSteps) steps") }
        let name = value["do"]?.string ?? ""
        let kinds: [Step.Kind]
        let members: [String: ScenarioField]
        if let verb = Verb(rawValue: name) {
            members = try field.members(["do", "background"] + verb.keys)
            kinds = try read(verb, field, members)
        } else if let kind = Self.faultKinds.first(where: { $0.rawValue == name }) {
            members = try field.members(["do", "background"] + ScenarioFile.faultKeys)
            kinds = [.fault(try ScenarioFile.fault(kind, at: 0, field, members, of: scenario))]
        } else {
            let names = Verb.allCases.map(\.rawValue) + Self.faultKinds.map(\.rawValue)
            throw field.error("needs 'do', with one of \(names.joined(separator: ", ")); 'crash' stops a node")
        }
        var details: [String] = []
        if case .object(let entries) = value {
            for entry in entries where !["do", "background"].contains(entry.name) {
                details.append("\(entry.name): \(ScenarioField(place: "", value: entry.value).text)")
            }
        }
        let text = name + (details.isEmpty ? "" : " (\(details.joined(separator: "; ")))")
        let isBackground = try members.bool("background")
        for (index, kind) in kinds.enumerated() {
            let isLast = index == kinds.count - 1
            steps.append(
                Step(
                    kind: kind, text: text + (isLast ? "" : ", stop"), place: place,
                    isBackground: isLast && isBackground))
        }
    }

    private mutating func read(_ verb: Verb, _ field: ScenarioField, _ members: [String: ScenarioField])
        throws(ScenarioError) -> [Step.Kind]
    {
        let roster = roster
        func nodes(_ key: String = "nodes") throws(ScenarioError) -> Set<Int> {
            guard let nodes = try members[key]?.selection(roster) else { throw field.error("needs '\(key)'") }
            return nodes
        }
        switch verb {
        case .wait: return [try wait(field, members)]
        case .finish:
            guard steps.contains(where: \.isBackground), members["background"] == nil else {
                throw field.error("needs an earlier step with 'background', and can't have that itself")
            }
            return [.finish]
        case .heal: return [.heal]
        case .start, .restart:
            let options = try members["options"].map { field throws(ScenarioError) in try MemberOptions(field) }
            var stop = Scenario.Fault(kind: .crash, at: 0, lasts: nil, share: 0)
            stop.groups = [try nodes()]
            return (verb == .restart ? [.fault(stop)] : []) + [.start(try nodes(), options)]
        case .backup:
            backedUp.formUnion(try nodes())
            return [.backUp(try nodes())]
        case .restore:
            let source = try members["from"]?.choice(Step.Restoration.self) ?? .backup
            let lacking = source == .empty ? [] : try nodes().subtracting(backedUp)
            guard lacking.isEmpty else { throw field.error("needs an earlier 'backup' of \(roster.text(lacking))") }
            return [.restore(try nodes(), source)]
        case .resume: return [.resume(try nodes())]
        case .vote:
            let adds = members["add"] != nil
            guard adds != (members["remove"] != nil) else { throw field.error("needs either 'add' or 'remove'") }
            let ballot = Step.Ballot(
                subjects: try nodes(adds ? "add" : "remove"), adds: adds, voters: try members["by"]?.selection(roster),
                method: try members["method"]?.string())
            return [.vote(ballot)]
        case .connect, .disconnect, .ban, .unban:
            let (own, peers) = (try nodes(), try nodes("peers"))
            guard own.isDisjoint(with: peers) else { throw field.error("has a node in both 'nodes' and 'peers'") }
            return verb == .ban || verb == .unban
                ? [.ban(own, peers: peers, bans: verb == .ban)] : [.connect(own, peers: peers, adds: verb == .connect)]
        case .submit: return [.submit(try submission(members))]
        case .endLoad:
            guard scenario.load != nil else { throw field.error("needs a 'transactions' section") }
            return [.endLoad]
        case .misbehave: return [.misbehave(try nodes())]
        case .reorg, .advanceTime, .fund: return [.control(try control(verb, field, members))]
        }
    }

    private func control(_ verb: Verb, _ field: ScenarioField, _ members: [String: ScenarioField])
        throws(ScenarioError) -> ChainControl
    {
        guard let main = members[verb.keys[0]] else { throw field.error("needs '\(verb.keys[0])'") }
        guard verb == .reorg else {
            let ether = members["ether"]?.text ?? ChainControl.defaultEther
            return try (verb == .fund ? field : main).checking { () throws(Misstatement) in
                verb == .fund ? try .fund(main.text, ether: ether) : try .advanceTime(by: main.text)
            }
        }
        let drops = try members.bool("drop")
        guard !drops || scenario.load == nil else {
            throw field.error("can't drop transactions beside a 'transactions' section, which checks that none is lost")
        }
        return .reorganize(depth: UInt64(try main.whole(ChainControl.depths)), drops: drops)
    }

    private func wait(_ field: ScenarioField, _ members: [String: ScenarioField]) throws(ScenarioError) -> Step.Kind {
        guard (members["until"] == nil) != (members["for"] == nil) else {
            throw field.error("needs either 'until' with a condition, or 'for' with seconds")
        }
        guard let until = members["until"] else {
            return .sleep(seconds: try members.number("for", 0...scenario.seconds, 0))
        }
        let text = try until.string()
        let assertion = try until.checking { () throws(Misstatement) in try Assertion(text, roster) }
        return .wait(assertion.seconds > 0 ? assertion : assertion.within(Double(Liveness.longPatience)))
    }

    private func submission(_ members: [String: ScenarioField]) throws(ScenarioError) -> Step.Submission {
        let sizes = try members["count"].map { field throws(ScenarioError) in
            field.value.array == nil ? [field] : try field.list()
        }
        let counts = try sizes?.map { field throws(ScenarioError) in try field.whole(1...1_000) } ?? [1]
        if counts.isEmpty, let field = members["count"] { throw field.error("must not be empty") }
        let nodes = try members["nodes"]?.selection(roster) ?? [scenario.gateways[0]]
        if nodes.count > 1, let field = members["nodes"] { throw field.error("must be a single node") }
        return Step.Submission(
            kind: try members["kind"]?.choice(Submitter.Kind.self) ?? .transfer, counts: counts, node: nodes.min() ?? 0)
    }
}
