import StarlingRLP

/// The state that a validator persists so that it doesn't equivocate after a restart.
struct VotingRecord: Hashable, Sendable {
    /// The name of the record in the store.
    static let name = "voting"

    /// The number of the block that was being decided.
    var height: UInt64
    /// The last round in which the validator must not vote after a restart: it may have voted in it, or has left it with a round
    /// change. A higher value is always safe; earlier releases stored the round that they had entered.
    var round: UInt64
    /// Its most recently prepared block.
    var lock: PreparedBlock?
}

extension VotingRecord: RLPEncodable, RLPDecodable {
    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(height)
            list.write(round)
            if let lock { list.write(lock) }
        }
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        (height, round) = (try list.read(), try list.read())
        lock = list.isAtEnd ? nil : try list.read()
        try list.expectEnd()
    }
}
