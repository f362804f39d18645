import StarlingDiscovery
import StarlingFaults
import StarlingJSONText
import StarlingNAT
import StarlingVirtualNetwork

/// Reads scenarios from JSON5 files: JSON with comments and optional quotes.
package enum ScenarioFile {
    private static let networkKeys: [String] = [
        "regions", "delay_ms", "jitter_ms", "loss", "duplication", "reordering", "upload", "download", "queue_bytes",
        "nat_share", "nat_kinds", "job_ms", "measured", "bandwidth",
    ]

    /// Reads a scenario from a document. Errors refer to it as `file`.
    package static func parse(_ document: [UInt8], file: String) throws(ScenarioError) -> Scenario {
        let document: ScenarioDocument = try ScenarioDocument(document, file: file)
        let name = file.split(separator: ".").first.map(String.init) ?? file
        let field = ScenarioField(place: "\(file):", value: document.root.value)
        let members = try field.members([
            "about", "nodes", "seconds", "start_within", "max_peers", "pool_slots", "network", "blocks", "transactions",
            "faults", "adversaries", "heal_at", "limits", "discovery", "newcomers", "expect", "end_early", "reach",
            "topology", "addresses", "timeout_scale", "sponsor_slots", "steps", "checks", "members", "admission",
        ])
        var scenario = try scenario(field, members, name: name)
        scenario.reach = try members["reach"]?.choice(ReachChoice.self).options
        scenario.given = document.keyPaths
        scenario.load = try members["transactions"].map { field throws(ScenarioError) in try scenario.readLoad(field) }
        scenario.endsEarly = try members["end_early"]?.bool() ?? (members["steps"] != nil)
        scenario.checks =
            try members["checks"]?.list().map { field throws(ScenarioError) in try field.choice(Check.self) } ?? []
        if let field = members["members"] {
            scenario.members = try Members(field, scenario.roster, topology: scenario.topology)
        }
        /// The entries of a list, each with the line of its member `key`, or else its own.
        func entries(_ name: String, key: String = "") throws(ScenarioError) -> [(ScenarioField, String)] {
            zip(try members[name]?.list() ?? [], document.root.member { $0 == name }?.elements ?? []).map {
                field, located in
                (field, "\(file):\(document.line(of: located.member { $0 == key } ?? located))")
            }
        }
        for (field, place) in try entries("faults") {
            var fault = try fault(field, of: scenario)
            let isDrawn = fault.groups.isEmpty && ![.partition, .loss, .link, .heal, .restart].contains(fault.kind)
            guard !isDrawn || scenario.signers < scenario.nodes else {
                throw field.error("needs 'nodes': 'share' selects only non-validators, and every node is a validator")
            }
            fault.place = place
            scenario.faults.append(fault)
        }
        for (field, place) in try entries("expect", key: "that") {
            scenario.expectations.append(try expectation(field, at: place, scenario.seconds, scenario.roster))
        }
        var reader = StepReader(scenario)
        for (field, place) in try entries("steps") { try reader.read(field.value, at: place) }
        scenario.steps = reader.steps
        if let field = members["steps"], reader.steps.isEmpty { throw field.error("must not be empty") }
        if let field = members["heal_at"], !reader.steps.isEmpty {
            throw field.error("conflicts with 'steps'; use the step 'heal'")
        }
        if members["expect"] != nil || members["steps"] != nil { scenario.limits.lost = scenario.limits.lost ?? 0 }
        // Without transactions, such a chain has hardly any blocks.
        if scenario.emptyPeriod ?? 0 > 0, !scenario.given.contains("limits.progress") { scenario.limits.progress = nil }
        return scenario
    }

    private static func expectation(
        _ field: ScenarioField, at place: String, _ seconds: Double, _ roster: Roster
    ) throws(ScenarioError) -> Scenario.Expectation {
        let members = try field.members(["at", "that"])
        guard let text = try members["that"]?.string() else {
            throw field.error("needs 'that', such as \"height >= 10 within 30s\"")
        }
        let line = ScenarioField(place: "\(place): the assertion", value: field.value)
        let assertion = try line.checking { () throws(Misstatement) in try Assertion(text, roster) }
        let at = try members.number("at", 0...seconds, 0)
        guard at + assertion.seconds <= seconds else {
            throw line.error("ends after the run; set 'seconds' to \(Text.short(at + assertion.seconds)) or more")
        }
        return Scenario.Expectation(assertion: assertion, at: at, place: place)
    }

    private static func scenario(
        _ field: ScenarioField, _ members: [String: ScenarioField], name: String
    ) throws(ScenarioError) -> Scenario {
        let blocks =
            try members["blocks"]?.members([
                "signers", "period", "consensus", "gas_limit", "fork", "hard_fork", "blobs", "free_gas",
                "separate_keys",
                "empty_period", "round_timeout",
            ]) ?? [:]
        let seconds = try members.number("seconds", 1...1_000_000, members["steps"] == nil ? 120 : 1_800)
        let startWithin = try members.number("start_within", 0...seconds, min(10, seconds))
        var scenario = Scenario(
            name: name, about: try members["about"]?.string() ?? "",
            nodes: try members.whole("nodes", 1...100_000, 100), seconds: seconds, startWithin: startWithin,
            maxPeers: try members.whole("max_peers", 1...1000, 25),
            links: try links(members["network"]),
            signers: try blocks.whole("signers", 1...1000, 5), period: try blocks.whole("period", 1...3600, 2),
            load: nil, faults: [], adversaries: [], healAt: try members["heal_at"]?.number(0...seconds),
            limits: try limits(members["limits"]))
        if let versions = try members["discovery"]?.choice(DiscoveryChoice.self) {
            scenario.discovery = versions.versions
        }
        scenario.bandwidth = try members["network"]?.members(networkKeys)["bandwidth"]?.number(LinkFault.bandwidths)
        try scenario.readNetwork(members)
        try scenario.readChain(blocks)
        scenario.consensusName = try blocks["consensus"]?.string()
        for field in try members["adversaries"]?.list() ?? [] {
            let members = try field.members(["behaviour", "share", "at", "ranges"])
            guard let kind = members["behaviour"] else { throw field.error("needs a 'behaviour'") }
            scenario.adversaries.append(
                Scenario.Adversary(
                    kind: try kind.choice(Scenario.Adversary.Kind.self),
                    share: try members.number("share", 0...0.9, 0.1),
                    at: try members.number("at", 0...seconds, startWithin),
                    ranges: try members["ranges"]?.whole(1...10_000)))
        }
        scenario.newcomers = try members["newcomers"].map { field throws(ScenarioError) in
            let members = try field.members(["nodes", "at", "accounts", "slots", "starling_only", "obstacles"])
            return Scenario.Newcomers(
                nodes: try members.whole("nodes", 1...scenario.nodes, 1),
                at: try members.number("at", startWithin...seconds, startWithin),
                accounts: try members.whole("accounts", 0...100_000, 200),
                slots: try members.whole("slots", 0...100_000, 20), hasOtherClients: try !members.bool("starling_only"),
                hasObstacles: try members.bool("obstacles"))
        }
        guard scenario.adversaries.reduce(0, { $0 + $1.share }) <= 0.9 else {
            throw field.error("leaves less than one honest node in ten")
        }
        return scenario
    }

    private enum ReachChoice: String, CaseIterable {
        case checks, punching, relays

        var options: ReachOptions {
            var options = ReachOptions()
            (options.punchesHoles, options.relays) = (self != .checks, self == .relays)
            return options
        }
    }

    private enum DiscoveryChoice: String, CaseIterable {
        case v4, v5, both

        var versions: DiscoveryVersions {
            switch self {
            case .v4: .v4
            case .v5: .v5
            case .both: .both
            }
        }
    }

    private static func links(_ field: ScenarioField?) throws(ScenarioError) -> LinkModel {
        guard let field else { return LinkModel(regions: .world) }
        let members = try field.members(networkKeys)
        var links = LinkModel(regions: .world)
        if let delays = try members["delay_ms"]?.list() {
            guard delays.count == 2, members["regions"] == nil else {
                throw field.error("needs either 'regions', or 'delay_ms' with the minimum and maximum delay")
            }
            let bounds = (try delays[0].number(0...60_000), try delays[1].number(0...60_000))
            links.distance = .uniform(.seconds(bounds.0 / 1000), .seconds(max(bounds.0, bounds.1) / 1000))
        }
        if let regions = members["regions"], case .array = regions.value {
            let names = try regions.list().map { field throws(ScenarioError) in try field.string() }
            try regions.checking { () throws(Misstatement) in try links.place(in: names) }
        } else if let regions = members["regions"] {
            links.distance = .regions(try table(regions))
        }
        links.jitter = .seconds(try members.number("jitter_ms", 0...10_000, 2) / 1000)
        links.loss = try members.number("loss", 0...0.9, 0)
        links.duplication = try members.number("duplication", 0...1, 0)
        links.reordering = try members.number("reordering", 0...1, 0)
        links.uploadBytesPerSecond = try members.number("upload", 1000...1e12, 30_000_000)
        links.downloadBytesPerSecond = try members.number("download", 1000...1e12, links.uploadBytesPerSecond)
        links.queueBytes = try members.whole("queue_bytes", 1500...1_000_000_000, links.queueBytes)
        links.jobDuration =
            try members["job_ms"].map { field throws(ScenarioError) in
                .seconds(try field.number(0...10_000) / 1000)
            } ?? links.jobDuration
        links.isMeasured = try members.bool("measured")
        guard !links.isMeasured || members["job_ms"] == nil else {
            throw field.error("needs either 'measured', or 'job_ms'")
        }
        links.natShare = try members.number("nat_share", 0...1, 0)
        let kinds = try members["nat_kinds"]?.list().map { field throws(ScenarioError) in try field.choice(NATKind.self)
        }
        if let kinds, !kinds.isEmpty { links.natKinds = kinds }
        return links
    }

    private static func table(_ field: ScenarioField) throws(ScenarioError) -> RegionTable {
        let world = RegionTable.world
        if case .string("world") = field.value { return world }
        var weights: [String: Int] = [:]
        for (name, weight) in try field.members(world.regions.map(\.name)) {
            weights[name] = try weight.whole(0...1_000_000)
        }
        guard let table = world.weighted(weights) else { throw field.error("must give one region a weight") }
        return table
    }

    private static func limits(_ field: ScenarioField?) throws(ScenarioError) -> Scenario.Limits {
        var limits = Scenario.Limits()
        guard let field else { return limits }
        let members = try field.members([
            "reach_share", "reach_seconds", "delivery_share", "delivery_seconds", "recovery_seconds",
            "block_seconds_p95", "block_duplicates", "transaction_duplicates",
            "bytes_per_second", "peak_bytes_per_second", "bans", "lag_blocks", "offline_seconds", "progress",
            "reorg_blocks", "included_share", "lost",
        ])
        limits.reachShare = try members.number("reach_share", 0...1, limits.reachShare)
        limits.reachSeconds = try members["reach_seconds"]?.number(0...1_000_000)
        limits.deliveryShare = try members.number("delivery_share", 0...1, limits.deliveryShare)
        limits.deliverySeconds = try members["delivery_seconds"]?.number(0...1_000_000)
        limits.includedShare = try members["included_share"]?.number(0...1)
        limits.recoverySeconds = try members["recovery_seconds"]?.number(0...1_000_000)
        guard limits.recoverySeconds == nil || limits.deliverySeconds != nil else {
            throw field.error("needs 'delivery_seconds' for 'recovery_seconds'")
        }
        limits.blockSeconds = try members["block_seconds_p95"]?.number(0...1_000_000)
        limits.blockDuplicates = try members["block_duplicates"]?.number(0...1_000_000)
        limits.transactionDuplicates = try members["transaction_duplicates"]?.number(0...1_000_000)
        limits.bytesPerSecond = try members["bytes_per_second"]?.number(0...1e12)
        limits.peakBytesPerSecond = try members["peak_bytes_per_second"]?.number(0...1e12)
        limits.bans = try members.whole("bans", 0...1_000_000, 0)
        limits.lag = try members.whole("lag_blocks", 0...1_000_000, 2)
        limits.offlineSeconds = try members["offline_seconds"]?.number(0...1_000_000)
        limits.progress = try members.number("progress", 0...1, 0.5)
        limits.lost = try members["lost"]?.whole(0...1_000_000_000)
        limits.reorganization = try members["reorg_blocks"]?.whole(0...1_000_000)
        return limits
    }
}
