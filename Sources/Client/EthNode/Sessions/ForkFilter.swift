import Chain
import DevP2P
import NodeRecord
import RLP
import Storage

extension ChainContext {
    /// The filter for nodes on the same chain, based on their records.
    var candidateFilter: ForkFilter {
        ForkFilter(schedule: advertised.forks, number: head.number, time: head.timestamp)
    }
}

/// Decides by the record of a node, before it is dialed, whether the node is on the same chain (EIP-2124;
/// enr-entries/eth.md of the devp2p specifications).
struct ForkFilter: CandidateFilter {
    let schedule: ForkSchedule
    /// The number and time of this node's head.
    let number: UInt64
    let time: UInt64

    func refusal(of record: NodeRecord?) -> CandidateRefusal? {
        guard let record else { return nil }
        guard let entry = record.ethEntry else { return .notEthereum }
        var reader = RLPReader(entry)
        guard var list = try? reader.readList(), let forkID = try? list.read(ForkID.self) else { return .notEthereum }
        return schedule.validate(remote: forkID, number: number, time: time) == .compatible ? nil : .wrongFork
    }
}
