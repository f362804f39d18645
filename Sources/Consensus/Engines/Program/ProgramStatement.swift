import StarlingBlocks
import StarlingConsensusAPI
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// The signed part of a validator's message. Other validators can attach it to their own messages as evidence, which is
/// called a *quote*.
///
///     [kind, stamp, round, data, [header?], seal]
struct ProgramStatement: Sendable {
    /// A statement whose signature and seal have been verified as a validator's.
    struct Checked: Sendable {
        let statement: ProgramStatement
        let author: Address
        /// The encoding as a quote: `[statement, signature, hash of the attachments]`.
        let quote: [UInt8]
    }

    static let maxKindBytes = 64
    static let maxDataBytes = 4096

    /// The Unix time in microseconds, strictly increasing for each author, so that a repeated message has different
    /// bytes.
    var stamp: UInt64
    var kind: String
    var round: UInt64
    /// The JSON payload, empty for null. A message to a single validator wraps it as ` ["0x…",PAYLOAD]`.
    var data: [UInt8]
    /// The header that the message refers to, without seals.
    var header: Header?
    /// The author's seal of the header in the round.
    var seal: Signature?

    /// The only validator whose plugin gets the message; nil for all.
    var recipient: Address? {
        data.starts(with: Self.addressedPrefix)
            ? Address(hex: String(decoding: data.dropFirst(Self.addressedPrefix.count).prefix(42), as: UTF8.self)) : nil
    }

    /// The plugin's own JSON, without the wrapper. The 44 bytes are the address (42), its closing quote and the comma.
    var payload: [UInt8] { recipient == nil ? data : Array(data.dropFirst(Self.addressedPrefix.count + 44).dropLast()) }

    /// Marks addressed data. Unaddressed data never begins with a space, and both are valid JSON, so earlier releases
    /// relay them.
    private static let addressedPrefix: [UInt8] = Array(" [\"".utf8)

    /// Returns the data of a message to one validator: ` ["0x…",PAYLOAD]`.
    static func data(_ payload: [UInt8], to recipient: Address) -> [UInt8] {
        addressedPrefix + Array("0x\(recipient.hex)\",".utf8) + (payload.isEmpty ? Array("null".utf8) : payload) + [
            UInt8(ascii: "]")
        ]
    }

    /// Checks a statement that a message quotes.
    static func checked(quote: ArraySlice<UInt8>, _ rules: ProgramRules) throws(ProgramFault) -> Checked {
        let (content, signature, attachments): (ArraySlice<UInt8>, ArraySlice<UInt8>, Hash32)
        do throws(RLPError) {
            var reader = RLPReader(quote)
            var list = try reader.readList()
            (content, signature, attachments) = (try list.readRaw(), try list.readBytes(), try list.read())
            guard reader.isAtEnd, list.isAtEnd else { throw .trailingBytes }
        } catch {
            throw ProgramFault("a quote is malformed")
        }
        return try checked(content, signature: signature, attachments: attachments, rules)
    }

    /// - Parameter attachments: the hash of the message's quotes and body, which nobody but the author may change.
    /// - Complexity: at most two signature recoveries.
    static func checked(
        _ content: ArraySlice<UInt8>, signature bytes: ArraySlice<UInt8>, attachments: Hash32, _ rules: ProgramRules
    ) throws(ProgramFault) -> Checked {
        guard let author = Signature(bytes)?.signer(of: rules.digest(of: content, attachments: attachments))
        else { throw ProgramFault("a message or quote has an invalid signature") }
        guard rules.isSigner(author) else { throw .unknownSigner }
        guard let statement = try? ProgramStatement(rlp: content) else {
            throw ProgramFault("a statement is malformed")
        }
        guard statement.round <= ProgramJSON.maxInteger, statement.header.map(rules.isPresentable) ?? true else {
            throw ProgramFault("a round or a header is out of range")
        }
        if !statement.data.isEmpty { _ = try ProgramJSON.read(statement.data) }
        if let seal = statement.seal {
            guard let digest = statement.header?.bftDigest(round: statement.round), seal.signer(of: digest) == author
            else {
                throw ProgramFault("a seal isn't signed by the message's sender")
            }
        }
        var quote = RLPWriter()
        quote.list { list in
            list.writeRaw(content)
            list.write(bytes)
            list.write(attachments)
        }
        return Checked(statement: statement, author: author, quote: quote.bytes)
    }
}

extension ProgramStatement: RLPEncodable, RLPDecodable {
    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(kind.utf8)
            list.write(stamp)
            list.write(round)
            list.write(data)
            list.write(list: header.map { [$0] } ?? [])
            list.write(seal?.bytes ?? [])
        }
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        guard let kind = String(validating: try list.readBytes(limit: Self.maxKindBytes), as: UTF8.self) else {
            throw .invalidValue
        }
        self.kind = kind
        stamp = try list.read()
        round = try list.read()
        data = Array(try list.readBytes(limit: Self.maxDataBytes))
        header = try list.readList(of: Header.self, limit: 1).first
        let sealBytes = try list.readBytes()
        seal = Signature(sealBytes)
        guard seal != nil || sealBytes.isEmpty, list.isAtEnd else { throw .invalidValue }
    }
}
