import StarlingBlocks
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

/// The chain as a node advertises it in Status and in its ENR.
struct EthView: Sendable {
    let networkID: UInt64
    let genesisHash: Hash32
    let forks: ForkSchedule
    var head: ChainHead
    /// The first block whose body and receipts this node has; any number above the head if it has none.
    var earliest: UInt64 = 0

    var forkID: ForkID { forks.forkID(number: head.number, time: head.timestamp) }

    /// The `eth` entry of a node record: a list with the fork id (enr-entries/eth.md of the devp2p specifications).
    var recordEntry: [UInt8] {
        var writer = RLPWriter()
        writer.list { $0.write(forkID) }
        return writer.bytes
    }

    func status(version: EthVersion) -> EthStatus {
        EthStatus(
            version: version, networkID: networkID, genesisHash: genesisHash, forkID: forkID, range: range,
            totalDifficulty: head.totalDifficulty)
    }

    /// The block range to advertise. A range can't be empty, so it includes the head even if only headers are kept.
    var range: BlockRange {
        BlockRange(earliest: min(earliest, head.number), latest: head.number, latestHash: head.hash)
    }

    /// Whether a peer's head is at least three blocks behind, which is more than propagation delay explains.
    func isAhead(of theirs: EthStatus.Head) -> Bool {
        switch theirs {
        case .range(let range): return head.number > 2 && range.latest < head.number - 2
        case .totalDifficulty(let total, _):
            let gap = head.header.difficulty &+ head.header.difficulty
            return head.totalDifficulty > gap && total < head.totalDifficulty &- gap
        }
    }

    func refusal(of status: EthStatus, version: EthVersion) -> StatusRefusal? {
        status.refusal(
            comparedTo: self.status(version: version), forks: forks, number: head.number, time: head.timestamp)
    }
}
