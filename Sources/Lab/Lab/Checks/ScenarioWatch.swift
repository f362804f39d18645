package import StarlingBlocks
package import StarlingFaults
import StarlingGenesis
import StarlingPeerBook

/// Checks a run against the limits and assertions of its scenario file, and decides for its `NetworkInvariants` when
/// progress is due.
package struct ScenarioWatch: Sendable {
    package typealias Verdict = Report.Verdict

    static let inclusionName: String = "no acknowledged transaction is lost"

    private var scenario: Scenario
    package var invariants: NetworkInvariants
    private var watches: [AssertionWatch]
    /// The highest block at the start of the liveness phase.
    private var heightWhenHealed: UInt64?
    private var last: Survey = .init()
    private var elapsed: Double = 0
    private var faultTimes: [ClosedRange<Double>]
    private var history: NodeHistories = .init()
    private let config: ChainConfig
    /// The verdict on the hard fork; empty if the scenario has none.
    private(set) var fork: [Verdict]

    /// - Parameter roster: the names of all nodes, including those of other execution clients that take part.
    package init(_ scenario: Scenario, _ roster: Roster, config: ChainConfig) {
        self.scenario = scenario
        self.config = config
        // With proof of stake, any block that isn't finalized can be reorganized.
        invariants = NetworkInvariants(roster, depth: scenario.isProofOfStake ? .max : scenario.finalDepth)
        invariants.liveness.scale = scenario.patienceScale
        faultTimes = scenario.windows.map(\.time)
        watches = scenario.expectations.map { AssertionWatch($0.assertion, roster, from: $0.at, place: $0.place) }
        fork =
            scenario.hardFork.map {
                [.notRun("the hard fork to \($0.fork.name) activates", because: "no block has followed it")]
            } ?? []
    }

    /// Adopts the faults and the end of the load that steps have caused.
    mutating func update(_ record: Scenario) {
        if record.settledAt != scenario.settledAt {
            heightWhenHealed = nil
            faultTimes = record.windows.map(\.time)
        }
        scenario = record
    }

    /// Evaluates a poll of the honest nodes. Call it about once a second.
    package mutating func observe(_ survey: Survey, at second: Double) {
        last = survey
        elapsed = second
        if heightWhenHealed == nil, second >= scenario.livesFrom, !survey.readings.isEmpty {
            heightWhenHealed = survey.highest
        }
        let isDue =
            second >= scenario.livesFrom && scenario.adversaries.isEmpty && !faultTimes.contains { $0.contains(second) }
        let highest = survey.highest
        invariants.liveness.observeChain(
            height: highest, isDue: isDue && scenario.limits.progress ?? 0 > 0, at: Int(second))
        for node in 0..<scenario.nodes where !scenario.isNewcomer(node) {
            let height = survey.readings[node]?.height
            let lag = Int(clamping: highest - (height ?? highest))
            invariants.liveness.observe(
                node: node, height: height, lag: lag, isDue: isDue && lag > scenario.limits.lag ?? .max, at: Int(second)
            )
        }
        for index in watches.indices { watches[index].observe(survey, at: second) }
        history.observe(survey, at: second, maxLag: scenario.limits.lag ?? 2)
        guard let next = scenario.hardFork?.fork, fork.first?.holds == false else { return }
        let past = survey.readings.values.count { config.fork(number: $0.height, time: $0.timestamp) >= next }
        if past > 0 {
            fork[0].found = "\(past) of \(survey.readings.count) nodes have a later block, at \(Int(second)) s"
        }
        if past > 0, past == survey.readings.count, survey.silent.isEmpty { fork[0].outcome = .holds }
    }

    /// All verdicts but those on transactions.
    var verdicts: [Verdict] { safety + liveness + expectations + fork }

    package var expectations: [Verdict] { watches.map(\.verdict) }

    package var safety: [Verdict] {
        let least = scenario.leastForAgreement
        let excuse = elapsed < least ? "too short: needs at least \(Text.short(least.rounded(.up))) s" : nil
        var verdicts =
            [invariants.oneChain(among: last.readings.keys.sorted(), excuse: excuse)] + invariants.noPenalties
        if let limit = scenario.limits.bans {
            let count = invariants.penalties.banned.count
            verdicts.append(
                .safe("no honest node is banned", count <= limit, "\(count) banned", "\(limit)").enforcing("bans"))
        }
        return verdicts + upload
    }

    package var liveness: [Verdict] {
        var verdicts: [Verdict] = []
        if let limit = scenario.limits.progress {
            let made = Double(last.highest) - Double(heightWhenHealed ?? 0)
            let share = made * Double(scenario.period) / max(1, elapsed - scenario.livesFrom)
            let stall = invariants.liveness.violations[.progress]
            verdicts.append(
                live(
                    "blocks are produced", least: scenario.leastForProgress,
                    found: stall ?? Text.percent(share) + " of the slots, \(Int(made)) blocks",
                    limit: Text.percent(limit)
                ) { stall == nil && share >= limit }.enforcing("progress"))
        }
        if let limit = scenario.limits.lag {
            let lag = last.highest - last.lowest
            let stall = invariants.liveness.violations[.following]
            let found =
                "\(lag) blocks behind among \(last.readings.count) nodes"
                + (last.silent.isEmpty ? "" : ", \(last.silent.count) don't respond")
            verdicts.append(
                live("every node keeps up", least: scenario.leastForLag, found: stall ?? found, limit: "\(limit)") {
                    stall == nil && lag <= limit && last.silent.isEmpty && !last.readings.isEmpty
                }.enforcing("lag_blocks"))
        }
        return verdicts + finality + offline
    }

    private var upload: [Verdict] {
        let limits: [(name: String, key: String, found: Double?, limit: Double?)] = [
            (
                "no node exceeds the upload limit", "bytes_per_second", history.mostBytes.map { $0 / max(1, elapsed) },
                scenario.limits.bytesPerSecond
            ),
            (
                "no node exceeds the peak upload limit", "peak_bytes_per_second", history.peakBytesPerSecond,
                scenario.limits.peakBytesPerSecond
            ),
        ]
        return limits.compactMap { name, key, found, limit in
            limit.map {
                Verdict.safe(name, found ?? 0 <= $0, Text.rate(found ?? 0), Text.rate($0))
                    .needing(found ?? 0 > 0 ? 1 : 0, "traffic").enforcing(key)
            }
        }
    }

    private var offline: [Verdict] {
        guard let limit = scenario.limits.offlineSeconds else { return [] }
        let (seconds, node) = history.longestOffline
        let found = seconds > 0 ? "\(Roster.name(node)) for \(seconds) s" : "none"
        let name = "no node is more than \(scenario.limits.lag ?? 2) blocks behind for long"
        let verdict = live(name, least: scenario.leastForLag + limit, found: found, limit: "\(Text.short(limit)) s") {
            Double(seconds) <= limit
        }
        return [verdict.enforcing("offline_seconds")]
    }

    /// With proof of stake, every node must finalize a block from after the last fault.
    private var finality: [Verdict] {
        guard scenario.isProofOfStake, scenario.windows.allSatisfy({ $0.time.upperBound <= scenario.livesFrom }) else {
            return []
        }
        let wanted = (heightWhenHealed ?? last.highest) + 1
        let lowest = last.readings.values.map { $0.final ?? 0 }.min() ?? 0
        let least =
            lowest >= wanted ? 0 : scenario.livesFrom + Double(6 * Int(SlotSchedule.slotsPerEpoch) * scenario.period)
        return [
            live("every node finalizes new blocks", least: least, found: "block \(lowest)", limit: "\(wanted)") {
                lowest >= wanted
            }
        ]
    }

    /// Checks the outcomes of the accepted transactions.
    ///
    /// In every run, none may vanish or be dropped for a false reason. With the limit `lost`, all that weren't dropped
    /// must also be mined or replaced by the end. See also `DrainPeriod`.
    package func inclusion(_ audit: TransactionAudit) -> [Verdict] {
        guard scenario.load != nil else { return [] }
        let vanished: String? = audit.vanished.first.map {
            "\(audit.vanished.count) are unknown to their nodes, the first: \($0)"
        }
        let untrue: String? = audit.falseReasons.first.map {
            "\(audit.falseReasons.count) have an incorrect drop reason, the first: \($0)"
        }
        let honest: Verdict = .safe(
            "no accepted transaction is dropped without a valid reason", vanished == nil && untrue == nil,
            vanished ?? untrue ?? "\(audit.dropped) of \(audit.accepted) were dropped", "0"
        ).needing(audit.accepted, "accepted transactions")
        guard let limit = scenario.limits.lost else { return [honest] }

        let least: Double = scenario.leastForInclusion
        return [
            honest,
            live(Self.inclusionName, least: least, found: audit.summary, limit: "\(limit)") {
                audit.mined > 0 && audit.unmined.count <= limit
            }.enforcing("lost"),
        ]
    }

    /// Returns a liveness verdict, which is inconclusive if the run was too short.
    ///
    /// - Parameters:
    ///   - least: the minimum duration of the run; nil if no duration would be enough.
    ///   - found: the measured value; nil if there were no samples.
    package func live(_ name: String, least: Double?, found: String?, limit: String, _ holds: () -> Bool) -> Verdict {
        if let found, elapsed >= least ?? 0 {
            return Verdict(
                name: name, kind: .liveness, outcome: holds() ? .holds : .fails, found: found, limit: limit)
        }
        if let least, elapsed >= least {
            return Verdict(name: name, kind: .liveness, outcome: .fails, found: "no samples", limit: limit)
        }
        let why = least.map { "too short: needs at least \(Text.short($0.rounded(.up))) s" }
        return Verdict(
            name: name, kind: .liveness, outcome: .inconclusive, found: why ?? "no samples outside the fault windows",
            limit: limit)
    }
}
