import StarlingConsensusAPI
import StarlingRLP

/// The consensus data in a header: the plugin's JSON, and on a chain with epochs optionally a zero byte and the author's vote.
struct ProgramContent {
    static let maxVoteBytes: Int = 32
    /// Keeps the sum of 1,024 weights within JSON's integers.
    static let maxWeight: UInt64 = 1 << 40

    var json: [UInt8]
    var vote: ValidatorWeight?

    var bytes: [UInt8] { json + (vote.map { [0] + $0.rlp } ?? []) }
}

extension ProgramContent {
    /// Parses the content. If the vote is malformed, all bytes count as JSON.
    init(_ bytes: [UInt8]) {
        let text = bytes.prefix { $0 != 0 }
        vote = (try? ValidatorWeight(rlp: bytes.dropFirst(text.count + 1))).flatMap {
            $0.weight <= Self.maxWeight ? $0 : nil
        }
        json = vote == nil ? bytes : Array(text)
    }
}
