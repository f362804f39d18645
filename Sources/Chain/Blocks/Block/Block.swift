public import StarlingPrimitives
public import StarlingRLP

/// A block: header and body. Its RLP is that of the NewBlock message: `[header, transactions, ommers, withdrawals?]`.
///
/// The hash is that of the header; the importer checks whether the body belongs to the header.
public struct Block: Hashable, Sendable {
    /// The block's header.
    public let header: Header
    /// The transactions, ommers and withdrawals.
    public let body: BlockBody
    /// The hash of the header, computed once.
    public let hash: Hash32

    /// A block of these parts; computes the hash.
    public init(header: Header, body: BlockBody) {
        hash = header.hash
        let known = SharedResults.current.get()?.result(for: hash.bytes) { (header, body) }
        // A simulation's nodes share equal blocks to save memory. Compare the content, because the hash covers neither
        // validators' seals nor a forged body.
        (self.header, self.body) = known.flatMap { $0 == (header, body) ? $0 : nil } ?? (header, body)
    }

    /// The header's block number.
    public var number: UInt64 { header.number }
    /// The body's transactions.
    public var transactions: [Transaction] { body.transactions }
}

extension Block: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(header)
            body.encodeFields(to: &list)
        }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        let header = try Header(from: &list)
        self.init(header: header, body: try BlockBody(fieldsFrom: &list))
    }
}
