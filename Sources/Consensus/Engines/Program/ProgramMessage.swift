import StarlingBlockImport
import StarlingBlocks
import StarlingEthCrypto
import StarlingRLP

/// A verified message between the consensus plugins of validators.
///
///     [statement, signature, [[quote, …], [body?]]]
struct ProgramMessage: Sendable {
    /// A message of which only the author's own statement is verified. That suffices to apply the rate limit before the
    /// costly checks of quotes and body.
    struct Envelope {
        let main: ProgramStatement.Checked
        let quoteCount: Int
        /// The size without the block body.
        let inlineBytes: Int
        private let quotes: [ArraySlice<UInt8>]
        private let body: ArraySlice<UInt8>?

        init(_ bytes: [UInt8], _ rules: ProgramRules) throws(ProgramFault) {
            let (statement, signature, attachments): (ArraySlice<UInt8>, ArraySlice<UInt8>, ArraySlice<UInt8>)
            let limit = rules.maxQuotes
            do throws(RLPError) {
                var reader = RLPReader(bytes)
                var list = try reader.readList()
                (statement, signature, attachments) = (try list.readRaw(), try list.readBytes(), try list.readRaw())
                var inner = RLPReader(attachments)
                var parts = try inner.readList()
                let quotes = try parts.readList(limit: limit) { (list) throws(RLPError) in try list.readBytes() }
                let bodies = try parts.readList(limit: 1) { (list) throws(RLPError) in try list.readRaw() }
                guard reader.isAtEnd, list.isAtEnd, parts.isAtEnd else { throw .trailingBytes }
                (self.quotes, body) = (quotes, bodies.first)
            } catch {
                throw ProgramFault("a message is malformed, or has more than \(limit) quotes")
            }
            quoteCount = quotes.count
            inlineBytes = bytes.count - (body?.count ?? 0)
            guard inlineBytes <= maxBytes else { throw ProgramFault("a message has more than \(maxBytes) bytes") }
            main = try ProgramStatement.checked(
                statement, signature: signature, attachments: Keccak256.hash(attachments), rules)
        }

        func opened(_ rules: ProgramRules) throws(ProgramFault) -> ProgramMessage {
            var block: Block?
            if let body {
                guard body.count <= maxBodyBytes, let header = main.statement.header,
                    let body = try? BlockBody(rlp: body), BodyRules.brokenRule(of: body, header: header) == nil
                else { throw ProgramFault("a block body is too large, or doesn't match its header") }
                block = Block(header: header, body: body)
            }
            let quotes = try quotes.map { (quote) throws(ProgramFault) in
                try ProgramStatement.checked(quote: quote, rules)
            }
            return ProgramMessage(main: main, block: block, quotes: quotes)
        }
    }

    /// The size limit of a message without its block body.
    private static let maxBytes: Int = BlockLimits.maxEnvelopeBytes
    private static let maxBodyBytes: Int = BlockLimits.maxProposedTransactionBytes

    let main: ProgramStatement.Checked
    /// Nil unless the body came with the header.
    let block: Block?
    let quotes: [ProgramStatement.Checked]

    /// - Parameter block: the block that `sending` refers to, without seals.
    static func encoded(
        _ sending: ProgramRequest.Sending, _ block: Block?, stamp: UInt64, by key: PrivateKey, _ rules: ProgramRules
    ) throws(ProgramFault) -> [UInt8] {
        var attachments = RLPWriter()
        attachments.list { parts in
            parts.list { list in for quote in sending.quotes { list.write(quote) } }
            parts.list { list in if sending.hasBody, let block { list.write(block.body) } }
        }
        var statement = ProgramStatement(
            stamp: stamp, kind: sending.kind, round: sending.round, data: sending.data, header: block?.header, seal: nil
        )
        if sending.hasSeal, let block { statement.seal = try rules.seal(block.header, round: sending.round, by: key) }
        let content = statement.rlp
        var writer = RLPWriter()
        writer.list { list in
            list.writeRaw(content)
            list.write(key.sign(rules.digest(of: content[...], attachments: Keccak256.hash(attachments.bytes))).bytes)
            list.writeRaw(attachments.bytes)
        }
        return writer.bytes
    }
}
