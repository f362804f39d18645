import StarlingBlocks
import StarlingSansIO

extension Standstill.Facts {
    /// The remedy for any outdated fork schedule.
    package static let forkRemedy: String =
        "update Starling, or from now on always start with the network's current genesis file as --override.genesis FILE"

    /// Whether other nodes have already passed a fork that this node lacks.
    var hasMissedFork: Bool { unknownFork?.isActive ?? (unexplainedForkID != nil) }

    /// The warning about a fork schedule that differs from that of other nodes; nil if it doesn't.
    var forkWarning: String? {
        guard let fork = unknownFork else {
            return unexplainedForkID.map {
                "this binary or its genesis file may be out of date: other nodes with this genesis block have fork id "
                    + "\($0), which this node's fork schedule doesn't lead to; \(Self.forkRemedy)"
            }
        }
        let isTime = fork.activation > UnknownFork.timeThreshold
        let moment = isTime ? UnixDate(fork.activation).description : "block \(fork.activation)"
        let flag = likelyFork.map {
            ". If the network's operators confirm that the fork is \($0), you can instead pass "
                + "--override.\($0) \(fork.activation) at every start"
        }
        let rewind =
            (isTime ? headTimestamp : headNumber) < fork.activation
            ? ""
            : ". The head is already past that point, so if the node then refuses to start, "
                + StoredForks.rewindRemedy(before: fork.activation, isTime: isTime)
        return
            "this binary or its genesis file \(fork.isActive ? "has been out of date since" : "will be out of date from") "
            + "\(moment): nodes in \(fork.ranges) address \(fork.ranges == 1 ? "range" : "ranges") announce a fork at that point "
            + "that isn't in this node's configuration; \(Self.forkRemedy)\(flag ?? "")\(rewind)"
    }
}

extension UnknownFork {
    /// Returns the fork that this probably is: the next one that the config lacks, or schedules for another time.
    func likelyFork(_ config: ChainConfig, unixTime: UInt64) -> Fork? {
        guard activation > Self.timeThreshold else { return nil }
        let current = config.fork(number: .max, time: min(activation, unixTime))
        return current < .london ? nil : Fork.allCases.first { $0 > current }
    }
}
