import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingLab
import StarlingNodeCore
import StarlingSimulator
import StarlingStorage

/// When a newcomer first had an honest peer, and when it first had the state of the head and all receipts, in seconds since the start.
struct SyncTime {
    var connectedAt: Double?
    var syncedAt: Double?

    /// The time of the sync with an honest peer, so far if it isn't over at `now`.
    func seconds(now: Double) -> Double { max(0, (syncedAt ?? now) - (connectedAt ?? now)) }
}

// Checks that faulty peers cost a newcomer little: it may take twice as long as without them, plus half a minute.
extension ScenarioRun {
    private static let allowance: Double = 30

    /// Applies the obstacles that keep a newcomer from other nodes: honest ones that come late, and in the run for
    /// comparison the faulty ones.
    func separateNewcomers(areHonestAway: Bool) {
        // The scenario's own faults use the sides too.
        guard scenario.faults.isEmpty else { return }
        simulation.heal()
        let newcomers = 2
        for node in simulation.nodes {
            simulation.setSide(scenario.isNewcomer(node.index) ? newcomers : isHonest(node.index) ? 0 : 1, of: node)
        }
        for side in (areHonestAway ? [0] : []) + (isForComparison ? [1] : []) {
            simulation.block(from: newcomers, to: side)
            simulation.block(from: side, to: newcomers)
        }
    }

    /// Updates `syncTime` for the last newcomer.
    func noteSyncTime(highest: UInt64) {
        guard obstacles != nil, syncTime.syncedAt == nil, let node = simulation.nodes.last,
            scenario.isNewcomer(node.index), node.isRunning
        else { return }
        let honest = (0..<scenario.nodes).filter(isHonest).map { network.keys[$0].publicKey }
        // During that outage, a peer is connected for a moment before it refuses.
        if syncTime.connectedAt == nil, node.outage != .tooManyPeers,
            node.core.peerStatuses.contains(where: { honest.contains($0.peer.publicKey) })
        {
            syncTime.connectedAt = elapsed
        }
        guard let block = node.chain.snapshot.stateBlock, block <= highest, block + 2 >= highest,
            block == node.chain.status.head.number, hasReceipts(node, upTo: block)
        else { return }
        syncTime.syncedAt = elapsed
    }

    private func hasReceipts(_ node: SimulatedNode, upTo last: UInt64) -> Bool {
        let chain = ChainStore(node.store)
        return stride(from: 1, through: last, by: 1).allSatisfy { number in
            (try? chain.canonicalHash(number).flatMap { try chain.receipts($0) }) != nil
        }
    }

    /// Runs the seed again without the faulty peers if the result may depend on it, and returns the verdict.
    func syncTimeVerdict() throws(ScenarioError) -> Verdict? {
        guard obstacles?.roles.isEmpty == false, scenario.faults.isEmpty else { return nil }
        let seconds = syncTime.seconds(now: elapsed)
        var alone = 0.0
        var found = syncTime.connectedAt == nil ? "no honest peer was needed" : "\(Text.short(seconds)) s"
        if seconds > Self.allowance {
            let run = try ScenarioRun(scenario, seed: seed, crypto: simulation.crypto)
            run.isForComparison = true
            try run.run()
            // A sync that doesn't end even alone excuses nothing.
            if run.syncTime.syncedAt != nil { alone = run.syncTime.seconds(now: run.elapsed) }
            found += ", and \(run.syncTime.syncedAt == nil ? "no end" : Text.short(alone) + " s") without them"
        }
        let limit = 2 * alone + Self.allowance
        return Verdict(
            name: "faulty peers slow a sync little", kind: .liveness,
            outcome: syncTime.syncedAt != nil && seconds <= limit ? .holds : .fails,
            found: found + (obstacles.map { " (\($0.summary))" } ?? ""), limit: "\(Text.short(limit)) s")
    }
}
