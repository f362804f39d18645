import StarlingBlocks
import StarlingDiscovery
import StarlingEthNode
import StarlingFaults
import StarlingLab
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSimulator
import StarlingStorage

// The built-in invariant checks. They observe the run from outside, without the nodes' knowledge.
extension ScenarioRun {
    typealias Verdict = Report.Verdict

    func verdicts(_ report: Report, _ running: [SimulatedNode]) -> [Verdict] {
        let audit = audit()
        let measured = safety(report, running, accepted: audit.accepted) + liveness(report, running)
        return machine.verdicts(audit, measured: measured)
    }

    private func safety(_ report: Report, _ running: [SimulatedNode], accepted: Int) -> [Verdict] {
        let limits = scenario.limits
        var verdicts = [tables(running), addresses()]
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
                    "reorganizations are short", depth <= limit, depth == 1 ? "1 block" : "\(depth) blocks", "\(limit)"
                ).enforcing("reorg_blocks")
            )
        }
        if scenario.faults.contains(where: { $0.kind == .writes }) {
            verdicts += disks(running)
        } else if !scenario.hasDiskFaults {
            verdicts.append(.noFailure(report.failures))
        }
        let duplicates: [(subject: String, key: String, found: Double, limit: Double?, count: Int)] = [
            (
                "blocks", "block_duplicates", report.blockDuplicates, limits.blockDuplicates,
                Int(clamping: report.height)
            ),
            (
                "transactions", "transaction_duplicates", report.transactionDuplicates, limits.transactionDuplicates,
                accepted
            ),
        ]
        for case (let subject, let key, let found, let limit?, let count) in duplicates {
            verdicts.append(
                .safe("nodes get few duplicate \(subject)", found <= limit, Text.copies(found), Text.copies(limit))
                    .needing(count, subject).enforcing(key))
        }
        return verdicts
    }

    /// Checks that nodes restart from their databases after disk faults, and that their states are intact.
    private func disks(_ running: [SimulatedNode]) -> [Verdict] {
        let failures = simulation.startFailures.sorted { $0.key < $1.key }
        let failed = failures.first.map { "\(failures.count) failed, the first: \(Roster.name($0.key)), \($0.value)" }
        let damaged = running.first { (try? ChainStore($0.store).verifyState()) == nil }
        return [
            .safe("nodes restart from their databases", failures.isEmpty, failed ?? "all", "all"),
            .safe(
                "every node's state is intact", damaged == nil,
                damaged.map { "corrupt at \(Roster.name($0.index))" } ?? "all", "all"),
        ]
    }

    private func liveness(_ report: Report, _ running: [SimulatedNode]) -> [Verdict] {
        let limits = scenario.limits
        var verdicts: [Verdict] = []
        if let limit = limits.blockSeconds {
            let p95 = report.blocks.p95
            verdicts.append(
                machine.watch.live(
                    "blocks propagate in time", least: scenario.leastForBlocks,
                    found: report.blocks.count > 0 ? "p95 \(Text.short(p95)) s" : nil,
                    limit: "\(Text.short(limit)) s"
                ) { p95 <= limit }.enforcing("block_seconds_p95"))
        }
        if let limit = limits.reachSeconds {
            let (judged, reached) = reach()
            verdicts.append(
                machine.watch.live(
                    "transactions reach \(Text.percent(limits.reachShare)) of the nodes in \(Text.short(limit)) s",
                    least: scenario.leastForReach, found: judged > 0 ? "\(reached) of \(judged)" : nil, limit: "all"
                ) {
                    reached == judged
                }.enforcing("reach_seconds", "reach_share"))
        }
        return verdicts + newcomers(running) + delivered(report)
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
        let least = max(newcomers.at, scenario.livesFrom) + Scenario.settled
        let found =
            "\(complete) of \(newcomers.nodes), \(fetched) from peers" + (obstacles.map { " (\($0.summary))" } ?? "")
        let verdict = machine.watch.live("late joiners sync the head state", least: least, found: found, limit: "all") {
            complete == newcomers.nodes
        }
        return [verdict]
    }

    private func delivered(_ report: Report) -> [Verdict] {
        let limits = scenario.limits
        var verdicts: [Verdict] = []
        if let delivery = report.delivery {
            verdicts.append(
                machine.watch.live(
                    delivery.checker, least: scenario.leastForDelivery, found: delivery.pairs > 0 ? delivery.text : nil,
                    limit: Text.percent(limits.deliveryShare)
                ) { delivery.share >= limits.deliveryShare }.enforcing("delivery_seconds", "delivery_share"))
        }
        if let flood = report.flood, let limit = limits.includedShare {
            verdicts.append(
                machine.watch.live(
                    "honest transactions are mined", least: scenario.leastForDelivery,
                    found: flood.users > 0 ? Text.finePercent(flood.includedShare) : nil, limit: Text.percent(limit)
                ) { flood.includedShare >= limit }.enforcing("included_share"))
        }
        if let recovery = report.recovery, let limit = limits.recoverySeconds {
            let isLong = recovery.pairs > 0 && Double(recovery.longest) >= limit
            verdicts.append(
                machine.watch.live(
                    "delivery recovers soon after nodes leave or join", least: scenario.leastForRecovery,
                    found: isLong || Double(recovery.seconds) > limit ? recovery.text : nil,
                    limit: "\(Text.short(limit)) s"
                ) { Double(recovery.seconds) <= limit }.enforcing("recovery_seconds"))
        }
        return verdicts
    }

    private func addresses() -> Verdict {
        let addressCheck = tally.addressCheck
        return .safe(
            "no unverified peer address replaces a verified one", addressCheck.count == 0,
            addressCheck.first.map { "\(addressCheck.count) dials, the first: \($0)" } ?? "none", "0")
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
