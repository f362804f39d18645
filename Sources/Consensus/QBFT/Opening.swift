import StarlingBlocks
import StarlingConsensusAPI
import StarlingKeyValue
import StarlingRLP
import StarlingStorage

/// The state that a node loads from disk at the start of a height.
struct Opening: Sendable {
    struct State: Sendable {
        let tally: ValidatorTally
        /// The record on disk. It already covers round 0, so that round starts without a write.
        let record: VotingRecord
        /// Whether the validator had already started this height before a restart.
        let isResumed: Bool
    }

    let parent: ChainHead
    let result: Result<State, ConsensusError>

    /// - Parameter isVoting: whether this node has a key. If not, it has no record.
    init(after head: ChainHead, _ chain: ChainStore, _ records: Records, _ rules: QBFTRules, isVoting: Bool) {
        parent = head
        let height = head.number + 1
        do throws(ConsensusError) {
            let tally = try rules.tally(after: head, chain: chain)
            let new = VotingRecord(height: height, round: 0)
            guard isVoting else {
                result = .success(State(tally: tally, record: new, isResumed: false))
                return
            }
            do throws(StorageError) {
                // An undecodable record is treated as absent.
                let last = try records.get(VotingRecord.name).flatMap { try? VotingRecord(rlp: $0) }
                if var last, last.height == height {
                    // A transition may have been added since. No validator would accept a round change with a block
                    // that it invalidates, and no chain under the new rules has that block.
                    if let header = last.lock?.block.header,
                        header.bft?.validators != tally.validators
                            || header.timestamp < head.timestamp + rules.minPeriod(of: header, parent: head)
                    {
                        last.lock = nil
                    }
                    result = .success(State(tally: tally, record: last, isResumed: true))
                } else {
                    try records.put(VotingRecord.name, new.rlp)
                    result = .success(State(tally: tally, record: new, isResumed: false))
                }
            } catch {
                throw .storage(error)
            }
        } catch {
            result = .failure(error)
        }
    }
}
