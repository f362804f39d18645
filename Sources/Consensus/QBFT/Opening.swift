import Chain
import ConsensusPort
import KeyValue
import Primitives
import RLP
import Storage

/// What a validator reads from disk before it decides on the next block.
struct Opening: Sendable {
    struct State: Sendable {
        let tally: ValidatorTally
        /// The record on disk. Round 0 counts as spent from now on, so nothing need be written when it begins.
        let record: VotingRecord
        /// Whether the validator had begun to decide on this block before it was restarted.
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
                // A record that can't be read is as good as none.
                let last = try records.get(VotingRecord.name).flatMap { try? VotingRecord(rlp: $0) }
                if var last, last.height == height {
                    // A transition may have been added since. Nobody would accept a round change with a block that it makes
                    // invalid, and no chain under the new rules has that block.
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
