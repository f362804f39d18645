import StarlingFaults

/// Explains a stall: how many validators the consensus needs, how many it has, and what happened to the others.
struct StallCause {
    let consensus: ConsensusName
    let quorum: ValidatorQuorum
    /// The indices of the nodes that are validators.
    let validators: Set<Int>
    /// The group of mutually reachable nodes that has the most validators.
    let connected: Set<Int>
    let rows: [StatusTable.Row]
    let faults: [Disruption]
    let roster: Roster

    private static let maxDetails: Int = 3

    var text: String {
        let total: String = "\(quorum.validators.count) \(consensus.producers)"
        let running: Int = validators.count { rows[$0].height != nil }
        let reachable: Int = validators.intersection(connected).count
        let details: [String] = details
        let suffix: String = details.isEmpty ? "" : " (\(details.joined(separator: "; ")))"
        if let needed = quorum.needed, reachable < needed {
            let shortfall: String =
                if running == 0 {
                    "none is running"
                } else if running < needed {
                    "only \(running) \(running == 1 ? "is" : "are") running"
                } else if reachable < 2 {
                    "none can reach another"
                } else {
                    "only \(reachable) can reach each other"
                }
            return "\(consensus) needs \(needed) of \(total), but \(shortfall)" + suffix
        }
        let round: String = quorum.round.map { ", and \(consensus) is in round \($0)" } ?? ""
        let hint: String =
            faults.isEmpty
            ? "; no fault is active, so check the node logs" : "; a fault has stopped or paused other nodes"
        return "\(reachable) of \(total) are running and connected" + round + (details.isEmpty ? hint : suffix)
    }

    /// The validators that don't respond, have no peers or may not sign, by state, then the other active faults.
    private var details: [String] {
        var absent: [String: Set<Int>] = [:]
        for index in validators {
            if rows[index].height == nil {
                let state = rows[index].state
                absent[state == .noAnswer ? "not responding" : state.rawValue, default: []].insert(index)
            } else if rows[index].peers == 0, rows.count > 1, faults.isEmpty {
                absent["without peers", default: []].insert(index)
            } else if rows[index].isWaitingToSign {
                absent["waiting to sign, see /health", default: []].insert(index)
            }
        }
        let others: [Disruption] = faults.filter { $0.effect.life == .running }
        let all: [String] = absent.map { "\(roster.text($1)) \($0)" }.sorted() + others.map { $0.text(roster) }
        return all.prefix(Self.maxDetails)
            + (all.count > Self.maxDetails ? ["\(all.count - Self.maxDetails) more"] : [])
    }
}
