public import EthCrypto
public import RLP

/// Equal votes of several validators: `[kind, content, [signature, ...]]`.
///
/// `VoteTally.certificate(for:)` makes one, and `Validators.isQuorum` checks it.
public struct Certificate<Content: VoteContent>: Hashable, Sendable {
    /// What the votes say.
    public let content: Content
    /// The signatures, unchecked.
    public let signatures: [Signature]

    /// Without signatures it proves nothing: for the genesis, which needs no proof.
    public init(_ content: Content, signatures: [Signature] = []) {
        (self.content, self.signatures) = (content, signatures)
    }
}

extension Certificate: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(Content.kind.utf8)
            content.encode(to: &list)
            list.write(list: signatures)
        }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        guard try list.readBytes().elementsEqual(Content.kind.utf8) else { throw .invalidValue }
        content = try Content(from: &list)
        signatures = try list.readList(of: Signature.self, limit: EpochValidators.maxCount)
        try list.expectEnd()
    }
}
