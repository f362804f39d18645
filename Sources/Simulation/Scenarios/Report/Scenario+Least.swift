// The minimum duration of a run for each checker to have something to judge.
extension Scenario {
    /// The minimum number of due blocks for a meaningful share.
    private static let leastBlocks = 10.0

    var leastForProgress: Double { livesFrom + Self.leastBlocks * Double(period) }

    var leastForInclusion: Double { load.map { $0.until + 2 * Double(period) } ?? 0 }

    /// The node that starts last needs time to catch up.
    var leastForLag: Double { startWithin + ScenarioRun.settled }

    /// The blocks on top of one that make it final, where the consensus declares none so. Half of Clique's signers make one block
    /// each by themselves; if these are in turn, they outweigh twice as many that aren't.
    var finalDepth: UInt64 { UInt64(signers / 2 * 2 + 1) }

    var leastForAgreement: Double {
        startWithin + Double(period) * (Double(finalDepth) + Self.leastBlocks)
    }

    /// Time for a block to reach a settled node in a quiet phase; nil if faults last to the end.
    var leastForBlocks: Double? {
        let window = limits.reachSeconds ?? ScenarioRun.window
        return quiet(from: ScenarioRun.settled, for: window, recovery: ScenarioRun.recovery)
            .map { $0 + window + Double(period) }
    }

    /// The same for a transaction. Users stop sending some time before the end.
    var leastForReach: Double? {
        guard let load, let window = limits.reachSeconds else { return nil }
        let moment = quiet(from: max(ScenarioRun.settled, load.from), for: window, recovery: ScenarioRun.recovery)
        return moment.map { $0 + window + max(0, seconds - load.until) }
    }

    var leastForDelivery: Double {
        ScenarioRun.settled + Double(period) + (limits.deliverySeconds ?? 0)
    }

    /// The last scheduled stop or return of nodes, and the time to recover from it; nil if there is none.
    var leastForRecovery: Double? {
        guard let limit = limits.recoverySeconds, let window = limits.deliverySeconds else {
            return nil
        }
        let last = windows.compactMap { one in
            switch one.fault.kind {
            case .crash, .power, .wipe, .restart:
                one.time.upperBound < .infinity ? one.time.upperBound : one.time.lowerBound
            case .churn: one.time.lowerBound + one.fault.away
            case .writes: min(one.time.upperBound, seconds) + one.fault.away
            case .partition, .heal, .loss, .drift, .disk, .isolate, .link, .pause, .skew: nil
            }
        }.max()
        return last.map { $0 + limit + window + 1 }
    }
}
