import StarlingBlocks
import StarlingRLP

/// The signed content of a proposal message.
struct Proposal: SignedContent {
    static let kind = QBFTMessage.Kind.proposal

    let height: UInt64
    let round: UInt64
    /// Its extra data has the round, and no seals.
    let block: Block
    /// Whether an element for the block's access list follows, as in Besu since version 26.1. Here it is always empty.
    var hasAccessList = false

    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(height)
            list.write(round)
            list.write(block)
            if hasAccessList { list.write([UInt8]()) }
        }
    }
}

extension Proposal {
    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        (height, round, block) = (try list.read(), try list.read(), try list.read())
        hasAccessList = !list.isAtEnd
        if hasAccessList { try list.skip() }
        try list.expectEnd()
    }
}

/// A proposal with its justification: proof that its round has started, and that no other block can have been
/// committed.
struct JustifiedProposal: Hashable, Sendable {
    let signed: Signed<Proposal>
    /// The round changes of a quorum; none in round 0.
    let roundChanges: [Signed<RoundChange>]
    /// If a round change names a prepared block: the prepare quorum for the one with the highest round.
    let prepares: [Signed<Prepare>]

    var message: QBFTMessage {
        QBFTMessage(signed) { list in
            list.list { list in
                list.write(list: roundChanges)
                list.write(list: prepares)
            }
        }
    }

    /// Reads the fields of a message: `[signed, [[round change, ...], [prepare, ...]]]`.
    init(fields list: inout RLPReader, limit: Int) throws(RLPError) {
        signed = try list.read()
        var proof = try list.readList()
        roundChanges = try proof.readList(of: Signed<RoundChange>.self, limit: limit)
        prepares = try proof.readList(of: Signed<Prepare>.self, limit: limit)
        try proof.expectEnd()
        try list.expectEnd()
    }

    init(signed: Signed<Proposal>, roundChanges: [Signed<RoundChange>], prepares: [Signed<Prepare>]) {
        self.signed = signed
        self.roundChanges = roundChanges
        self.prepares = prepares
    }
}
