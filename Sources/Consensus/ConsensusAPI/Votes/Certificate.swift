public import StarlingEthCrypto
public import StarlingRLP

/// Several validators' signatures of the same vote, encoded as `[kind, content, [signature, ...]]`.
///
/// `VoteTally.certificate(for:)` creates one, and `Validators.isQuorum` verifies it.
public struct Certificate<Content: VoteContent>: Hashable, Sendable {
    /// The votes' content.
    public let content: Content
    /// The unverified signatures.
    public let signatures: [Signature]

    /// Creates a certificate. One without signatures proves nothing; use that for the genesis, which needs no proof.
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
