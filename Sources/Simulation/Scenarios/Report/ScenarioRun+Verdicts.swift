import Discovery
import EthNode
import Faults
import NodeCore
import NodeRecord
import Primitives
import Simulator
import Storage

// The built-in invariant checks. They observe the run from outside, without the nodes' knowledge.
extension ScenarioRun {
    typealias Verdict = Report.Verdict

    func verdicts(_ report: Report, _ running: [SimulatedNode]) -> [Verdict] {
        let audit = audit()
        return safety(report, running, accepted: audit.accepted) + liveness(report, running) + checks.inclusion(audit)
            + checks.expectations
    }

    private func safety(_ report: Report, _ running: [SimulatedNode], accepted: Int) -> [Verdict] {
        let limits = scenario.limits
        var verdicts = checks.safety + [tables(running), hearsay()]
        if let beacon { verdicts.append(.noRejection(beacon.firstRejection)) }
        let overfull = running.filter { $0.core.status.peerCount > scenario.maxPeers }.count
        verdicts.append(
            .safe(
                "no node exceeds its maximum number of peers", overfull == 0, "\(overfull) of \(running.count) do", "0"
            ).needing(running.count, "running nodes"))
        if let limit = limits.reorganization {
            let depth = report.deepestReorganization
            verdicts.append(
                .safe(
                    "reorganizations are short", depth <= limit, depth == 1 ? "1 block" : "\(depth) blocks", "\(limit)")
            )
        }
        if scenario.faults.contains(where: { $0.kind == .writes }) {
            verdicts += disks(running)
        } else if !scenario.faults.contains(where: { $0.kind == .disk }) {
            verdicts.append(.noFailure(report.failures))
        }
        func atMost(
            _ name: String, _ found: Double, _ limit: Double?, _ text: (Double) -> String,
            among samples: (count: Int, name: String)
        ) {
            guard let limit else { return }
            verdicts.append(.safe(name, found <= limit, text(found), text(limit)).needing(samples.count, samples.name))
        }
        atMost(
            "nodes get few duplicate blocks", report.blockDuplicates, limits.blockDuplicates, Text.copies,
            among: (Int(clamping: report.height), "blocks"))
        atMost(
            "nodes get few duplicate transactions", report.transactionDuplicates, limits.transactionDuplicates,
            Text.copies, among: (accepted, "transactions"))
        atMost(
            "no node exceeds the upload limit", report.bytesPerSecond.most, limits.bytesPerSecond, Text.rate,
            among: (Int(clamping: report.events), "traffic"))
        atMost(
            "no node exceeds the peak upload limit", report.peakBytesPerSecond, limits.peakBytesPerSecond,
            Text.rate, among: (Int(clamping: report.events), "traffic"))
        return verdicts
    }

    /// Checks that nodes restart from their databases after disk faults, and that their states are intact.
    private func disks(_ running: [SimulatedNode]) -> [Verdict] {
        let failures = simulation.startFailures.sorted { $0.key < $1.key }
        let failed = failures.first.map { "\(failures.count) failed, the first: \(Roster.name($0.key)), \($0.value)" }
        let damaged = running.first { (try? ChainStore($0.store).verifyState()) == nil }
        return [
            .safe("nodes start again from their disks", failures.isEmpty, failed ?? "all", "all"),
            .safe(
                "the state of every node is whole", damaged == nil,
                damaged.map { "corrupt at \(Roster.name($0.index))" } ?? "all", "all"),
        ]
    }

    private func liveness(_ report: Report, _ running: [SimulatedNode]) -> [Verdict] {
        let limits = scenario.limits
        var verdicts = checks.liveness
        if let limit = limits.blockSeconds {
            let p95 = report.blocks.p95
            verdicts.append(
                checks.live(
                    "blocks spread fast", least: scenario.leastForBlocks,
                    found: report.blocks.count > 0 ? "p95 \(Text.short(p95)) s" : nil,
                    limit: "\(Text.short(limit)) s"
                ) { p95 <= limit })
        }
        if let limit = limits.reachSeconds {
            let (judged, reached) = reach()
            verdicts.append(
                checks.live(
                    "transactions reach \(Text.percent(limits.reachShare)) of the nodes in \(Text.short(limit)) s",
                    least: scenario.leastForReach, found: judged > 0 ? "\(reached) of \(judged)" : nil, limit: "all"
                ) {
                    reached == judged
                })
        }
        return verdicts + offline() + newcomers(running) + delivered(report)
    }

    /// Checks that every newcomer has the state of the head.
    ///
    /// The number that downloaded it is only reported, because a node may execute a short chain before it learns the
    /// chain's length.
    private func newcomers(_ running: [SimulatedNode]) -> [Verdict] {
        guard let newcomers = scenario.newcomers else { return [] }
        let highest = running.map(\.chain.status.head.number).max() ?? 0
        var (complete, fetched) = (0, 0)
        for node in running where scenario.isNewcomer(node.index) {
            let chain = ChainStore(node.store)
            guard let state = (try? chain.stateHead()) ?? nil, state.block.hash == node.chain.status.head.hash,
                state.block.number + UInt64(scenario.limits.lag ?? 2) >= highest,
                ((try? chain.verifyState()) ?? nil) != nil, ((try? chain.stateProgress()) ?? nil) == nil
            else { continue }
            complete += 1
            if state.rowsFrom > 0 { fetched += 1 }
        }
        let least = max(newcomers.at, scenario.livesFrom) + Self.settled
        let found =
            "\(complete) of \(newcomers.nodes), \(fetched) from peers" + (obstacles.map { " (\($0.summary))" } ?? "")
        let verdict = checks.live("newcomers have the state of the head", least: least, found: found, limit: "all") {
            complete == newcomers.nodes
        }
        return [verdict]
    }

    private func offline() -> [Verdict] {
        guard let limit = scenario.limits.offlineSeconds else { return [] }
        let (seconds, node) = tally.longestOffline
        let found = seconds > 0 ? "\(Roster.name(node)) for \(seconds) s" : "none"
        let name = "no node is more than \(scenario.limits.lag ?? 2) blocks behind for long"
        let verdict = checks.live(
            name, least: scenario.leastForLag + limit, found: found, limit: "\(Text.short(limit)) s"
        ) {
            Double(seconds) <= limit
        }
        return [verdict]
    }

    private func delivered(_ report: Report) -> [Verdict] {
        let limits = scenario.limits
        var verdicts: [Verdict] = []
        if let delivery = report.delivery {
            verdicts.append(
                checks.live(
                    delivery.checker, least: scenario.leastForDelivery, found: delivery.pairs > 0 ? delivery.text : nil,
                    limit: Text.percent(limits.deliveryShare)
                ) { delivery.share >= limits.deliveryShare })
        }
        if let flood = report.flood, let limit = limits.includedShare {
            verdicts.append(
                checks.live(
                    "users' transactions get into blocks", least: scenario.leastForDelivery,
                    found: flood.users > 0 ? Text.finePercent(flood.includedShare) : nil, limit: Text.percent(limit)
                ) { flood.includedShare >= limit })
        }
        if let recovery = report.recovery, let limit = limits.recoverySeconds {
            let isLong = recovery.pairs > 0 && Double(recovery.longest) >= limit
            verdicts.append(
                checks.live(
                    "delivery recovers soon after nodes leave or join", least: scenario.leastForRecovery,
                    found: isLong || Double(recovery.seconds) > limit ? recovery.text : nil,
                    limit: "\(Text.short(limit)) s"
                ) { Double(recovery.seconds) <= limit })
        }
        return verdicts
    }

    private func hearsay() -> Verdict {
        let hearsay = tally.hearsay
        return .safe(
            "no hearsay replaces an address where a node was reached", hearsay.count == 0,
            hearsay.first.map { "\(hearsay.count) dials, the first: \($0)" } ?? "none", "0")
    }

    /// Checks that no discovery table contains the node itself, a duplicate, or an overfull bucket.
    private func tables(_ running: [SimulatedNode]) -> Verdict {
        let broken = running.filter { node in
            guard let table = node.core.discoveryTable else { return false }
            let ids = table.entries.map(\.contact.id)
            var buckets: [Int: Int] = [:]
            for id in ids { buckets[max(240, table.localID.logDistance(to: id)), default: 0] += 1 }
            return Set(ids).count != ids.count || ids.contains(table.localID) || ids.count != table.count
                || buckets.values.contains { $0 > KademliaTable.bucketSize }
        }
        let first = broken.first.map { ", the first at \(Roster.name($0.index))" } ?? ""
        return .safe("discovery tables are consistent", broken.isEmpty, "\(broken.count) inconsistent\(first)", "0")
    }
}
