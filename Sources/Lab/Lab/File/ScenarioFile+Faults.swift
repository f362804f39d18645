import StarlingFaults

extension ScenarioFile {
    /// The keys of a fault, apart from its kind and its start.
    static let faultKeys: [String] = [
        "for", "share", "one_way", "spare_signers", "ppm", "per_hour", "away", "room", "failures", "breakdowns",
        "power_cuts", "nodes", "between", "delay_ms", "jitter_ms", "loss", "bandwidth", "by",
    ]

    static func fault(_ field: ScenarioField, of scenario: Scenario) throws(ScenarioError) -> Scenario.Fault {
        let members = try field.members(["kind", "at"] + faultKeys)
        guard let kind = members["kind"], let at = members["at"] else { throw field.error("needs a 'kind' and 'at'") }
        return try fault(
            kind.choice(Scenario.Fault.Kind.self), at: at.number(0...scenario.seconds), field, members, of: scenario)
    }

    static func fault(
        _ kind: Scenario.Fault.Kind, at: Double, _ field: ScenarioField, _ members: [String: ScenarioField],
        of scenario: Scenario
    ) throws(ScenarioError) -> Scenario.Fault {
        let seconds = scenario.seconds
        var fault = Scenario.Fault(
            kind: kind, at: at, lasts: try members["for"]?.number(0...seconds),
            share: try members.number("share", 0...1, 0.5))
        fault.isOneWay = try members.bool("one_way")
        fault.sparesSigners = try members.bool("spare_signers")
        fault.partsPerMillion = try members.whole("ppm", -100_000...100_000, 200)
        fault.perHour = try members.number("per_hour", 0...3600, 0.2)
        fault.away = try members.number("away", 1...seconds, min(30, seconds))
        fault.room = try members.whole("room", 0...1_000_000_000, 0)
        fault.writes = DiskFaults(
            failedWrite: try members.number("failures", 0...1, 0.05),
            breakdown: try members.number("breakdowns", 0...1, 0.005),
            powerCut: try members.number("power_cuts", 0...1, 0.005), outage: .seconds(fault.away))
        for key in ["delay_ms", "jitter_ms", "loss", "bandwidth"] where fault.kind != .link {
            if let value = members[key] { throw value.error("applies only to the kind 'link'") }
        }
        guard (fault.kind == .skew) == (members["by"] != nil) else {
            throw field.error("needs both the kind 'skew' and 'by', in seconds, or neither")
        }
        let delays = 0...LinkFault.delays.upperBound * 1000
        fault.link = LinkFault(
            delay: try members.number("delay_ms", delays, 0) / 1000,
            jitter: try members.number("jitter_ms", delays, 0) / 1000, loss: try members.number("loss", 0...1, 0),
            bandwidth: try members["bandwidth"]?.number(LinkFault.bandwidths))
        guard fault.kind != .link || fault.link != .sound && members["share"] == nil else {
            throw field.error("needs delay_ms, jitter_ms, loss or bandwidth, and no share")
        }
        fault.skew = try members.number("by", NodeFault.skews, 0)
        fault.groups = try groups(of: fault, members, scenario.roster)
        return fault
    }

    /// The nodes that a fault names: one group with the key `nodes`, or several with `between`.
    private static func groups(
        of fault: Scenario.Fault, _ members: [String: ScenarioField], _ roster: Roster
    ) throws(ScenarioError) -> [Set<Int>] {
        guard let field = members["nodes"] ?? members["between"] else { return [] }
        guard let effect = fault.effect else { throw field.error("doesn't apply to the kind '\(fault.kind)'") }
        let choices = ["nodes", "between"] + (fault.kind == .loss ? [] : ["share"])
        guard choices.count(where: { members[$0] != nil }) == 1 else {
            throw field.error("must be the only one of \(choices.joined(separator: ", "))")
        }
        let texts = try (members["between"]?.list() ?? [field]).map { field throws(ScenarioError) in try field.nodes() }
        return try field.checking { () throws(Misstatement) in try roster.groups(texts, for: effect) }
    }
}
