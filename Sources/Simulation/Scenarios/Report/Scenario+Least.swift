// The minimum duration of a run, in seconds, for each invariant check to be conclusive.
extension Scenario {
    /// The minimum number of due blocks for a meaningful share.
    private static let leastBlocks = 10.0

    var leastForProgress: Double { livesFrom + Self.leastBlocks * Double(period) }

    var leastForInclusion: Double { load.map { $0.until + 2 * Double(period) } ?? 0 }

    /// The node that starts last needs time to catch up.
    var leastForLag: Double { startWithin + ScenarioRun.settled }

    /// The number of descendants that make a block final if the consensus has no finality.
    ///
    /// Half of Clique's signers can seal one block each on their own. If those blocks are in turn, they outweigh twice
    /// as many out-of-turn blocks.
    var finalDepth: UInt64 { UInt64(signers / 2 * 2 + 1) }

    var leastForAgreement: Double {
        startWithin + Double(period) * (Double(finalDepth) + Self.leastBlocks)
    }

    /// The time for a block to reach a node that has been up for `ScenarioRun.settled` seconds, during an undisturbed
    /// period; nil if faults last to the end.
    var leastForBlocks: Double? {
        let window = limits.reachSeconds ?? ScenarioRun.window
        return quiet(from: ScenarioRun.settled, for: window, recovery: ScenarioRun.recovery)
            .map { $0 + window + Double(period) }
    }

    /// Like `leastForBlocks`, for a transaction. It allows for the load ending before the run does.
    var leastForReach: Double? {
        guard let load, let window = limits.reachSeconds else { return nil }
        let moment = quiet(from: max(ScenarioRun.settled, load.from), for: window, recovery: ScenarioRun.recovery)
        return moment.map { $0 + window + max(0, seconds - load.until) }
    }

    var leastForDelivery: Double {
        ScenarioRun.settled + Double(period) + (limits.deliverySeconds ?? 0)
    }

    /// The time of the last scheduled stop or restart, plus the time to recover from it; nil if there is none.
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
