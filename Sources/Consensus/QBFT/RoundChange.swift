import StarlingBlocks
import StarlingPrimitives
import StarlingRLP

/// The signed content of a round change message: its author abandons all earlier rounds.
struct RoundChange: SignedContent {
    /// The author's most recently prepared block.
    struct Prepared: Hashable, Sendable {
        /// The round in which a quorum prepared it.
        let round: UInt64
        /// The block's `bftDigest` in that round.
        let digest: Hash32
    }

    static let kind = QBFTMessage.Kind.roundChange

    let height: UInt64
    /// The target round.
    let round: UInt64
    let prepared: Prepared?

    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(height)
            list.write(round)
            list.list { list in
                guard let prepared else { return }
                list.write(prepared.round)
                list.write(prepared.digest)
            }
        }
    }
}

extension RoundChange {
    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        (height, round) = (try list.read(), try list.read())
        var fields = try list.readList()
        prepared = fields.isAtEnd ? nil : Prepared(round: try fields.read(), digest: try fields.read())
        // The next proposal has to carry these bytes.
        try fields.expectEnd()
        try list.expectEnd()
    }
}

/// A prepared certificate: a block, and the quorum of prepares that it received in a round.
///
/// A validator that has one is locked on the block, because other validators may have committed it. The validator
/// includes the certificate in each round change, and the next proposer must propose the block again.
struct PreparedBlock: Hashable, Sendable {
    let round: UInt64
    let block: Block
    let prepares: [Signed<Prepare>]

    /// Keeps only what the prepares cover. Padding from a relay, or in the record of an earlier release, could make it unsendable.
    init(round: UInt64, block: Block, prepares: [Signed<Prepare>]) {
        self.round = round
        self.block = block.proposed(in: round)
        self.prepares = prepares
    }
}

extension PreparedBlock: RLPEncodable, RLPDecodable {
    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(round)
            list.write(block)
            list.write(list: prepares)
        }
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        try self.init(round: list.read(), block: list.read(), prepares: list.readList(of: Signed<Prepare>.self))
        try list.expectEnd()
    }
}

/// A round change with its author's prepared certificate.
struct JustifiedRoundChange: Hashable, Sendable {
    let signed: Signed<RoundChange>
    /// Nil if the author has prepared none.
    let prepared: PreparedBlock?

    var message: QBFTMessage {
        QBFTMessage(signed) { list in
            if let block = prepared?.block { list.write(block) } else { list.writeEmptyList() }
            list.write(list: prepared?.prepares ?? [])
        }
    }

    /// Reads the fields of a message `[signed, block or empty list, access list?, [prepare, ...]]`.
    init(fields list: inout RLPReader, limit: Int) throws(RLPError) {
        signed = try list.read()
        let item = try list.readRaw()
        if try list.countItems() > 1 { try list.skip() }
        let prepares = try list.readList(of: Signed<Prepare>.self, limit: limit)
        try list.expectEnd()
        guard let round = signed.content.prepared?.round else {
            // A round change that names no prepared block must not carry a certificate.
            guard item.count == 1, prepares.isEmpty else { throw .invalidValue }
            prepared = nil
            return
        }
        prepared = PreparedBlock(round: round, block: try Block(rlp: Array(item)), prepares: prepares)
    }

    init(signed: Signed<RoundChange>, prepared: PreparedBlock?) {
        self.signed = signed
        self.prepared = prepared
    }
}
