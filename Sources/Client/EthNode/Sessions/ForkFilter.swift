import StarlingBlocks
import StarlingDevP2P
import StarlingNodeRecord
import StarlingRLP
import StarlingStorage

extension ChainContext {
    /// The filter for nodes on the same chain, based on their records.
    var candidateFilter: ForkFilter {
        ForkFilter(schedule: advertised.forks, number: head.number, time: head.timestamp)
    }
}

/// Checks a node's ENR for a compatible fork ID before the node is dialed (EIP-2124; enr-entries/eth.md of the devp2p
/// specifications).
struct ForkFilter: CandidateFilter {
    let schedule: ForkSchedule
    /// The number and time of this node's head.
    let number: UInt64
    let time: UInt64

    func refusal(of record: NodeRecord?) -> CandidateRefusal? {
        guard let record else { return nil }
        guard let forkID = Self.forkID(in: record) else { return .notEthereum }
        return schedule.validate(remote: forkID, number: number, time: time) == .compatible ? nil : .wrongFork
    }

    /// Returns nil if the `eth` entry is missing or malformed.
    static func forkID(in record: NodeRecord) -> ForkID? {
        guard let entry = record.ethEntry else { return nil }
        var reader = RLPReader(entry)
        guard var list = try? reader.readList() else { return nil }
        return try? list.read(ForkID.self)
    }
}
