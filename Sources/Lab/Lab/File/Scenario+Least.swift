// The minimum duration of a run, in seconds, for each invariant check to be conclusive.
extension Scenario {
    /// The minimum number of due blocks for a meaningful share.
    private static let leastBlocks = 10.0
    /// The seconds for which a node must have been up before it is expected to receive new messages.
    package static let settled = 20.0
    /// How long peers need to find each other after a partition or a burst of loss, in seconds.
    package static let recovery = 40.0
    /// How long the delivery of a message is observed if the scenario sets no limit, in seconds.
    package static let window = 10.0

    /// The time by which the file's faults are over, and its assertions, adversaries and hard fork have had their time.
    var plannedEnd: Double {
        let times = windows.map(\.time.upperBound) + adversaries.map(\.at) + [hardFork?.at ?? 0]
        return (times + expectations.map(\.at)).max() ?? 0
    }

    /// The factor for `Liveness.patience`. Twenty block times allow for the random intervals of proof of work.
    var patienceScale: Int { max(timeoutScale, 1 + 20 * period / Liveness.patience) }

    var leastForProgress: Double { livesFrom + Self.leastBlocks * Double(period) }

    var leastForInclusion: Double { load.map { $0.until + 2 * Double(period) } ?? 0 }

    /// The node that starts last needs time to catch up.
    var leastForLag: Double { startWithin + Self.settled }

    /// The number of descendants that make a block final if the consensus has no finality.
    ///
    /// Half of Clique's signers can seal one block each on their own. If those blocks are in turn, they outweigh twice
    /// as many out-of-turn blocks.
    var finalDepth: UInt64 { UInt64(signers / 2 * 2 + 1) }

    var leastForAgreement: Double {
        startWithin + Double(period) * (Double(finalDepth) + Self.leastBlocks)
    }

    /// The time for a block to reach a node that has been up for `Self.settled` seconds, during an undisturbed
    /// period; nil if faults last to the end.
    package var leastForBlocks: Double? {
        let window = limits.reachSeconds ?? Self.window
        return quiet(from: Self.settled, for: window, recovery: Self.recovery)
            .map { $0 + window + Double(period) }
    }

    /// Like `leastForBlocks`, for a transaction. It allows for the load ending before the run does.
    package var leastForReach: Double? {
        guard let load, let window = limits.reachSeconds else { return nil }
        let moment = quiet(from: max(Self.settled, load.from), for: window, recovery: Self.recovery)
        return moment.map { $0 + window + max(0, seconds - load.until) }
    }

    package var leastForDelivery: Double {
        Self.settled + Double(period) + (limits.deliverySeconds ?? 0)
    }

    /// The time of the last scheduled stop or restart, plus the time to recover from it; nil if there is none.
    package var leastForRecovery: Double? {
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
