import StarlingBlocks
public import StarlingEthCrypto
package import StarlingPrimitives
public import StarlingRLP

/// The content of a vote. Conform to `RLPStruct` to get its encoding.
public protocol VoteContent: RLPEncodable, RLPDecodable, Hashable, Sendable {
    /// A tag that is unique among the consensus's vote types. It is signed too, so a vote can't be replayed as another
    /// type.
    static var kind: String { get }
    /// The round, slot or height. An honest validator casts at most one vote of this type in each.
    var round: UInt64 { get }
}

extension VoteContent {
    /// The digest to sign: the hash of `[domain, kind, content]`.
    package func digest(in domain: Hash32) -> Hash32 {
        var writer = RLPWriter()
        writer.list { list in
            list.write(domain)
            list.write(Self.kind.utf8)
            encode(to: &list)
        }
        return Keccak256.hash(writer.bytes)
    }
}

/// A signed vote, encoded as `[kind, content, signature]`. The author is recovered from the signature.
///
/// `Validators.sign` creates one, and `Validators.signer(of:)` verifies it. A vote of another kind fails to decode.
public struct SignedVote<Content: VoteContent>: Hashable, Sendable {
    /// The vote's content.
    public let content: Content
    /// The unverified signature.
    public let signature: Signature
}

extension SignedVote: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(Content.kind.utf8)
            content.encode(to: &list)
            signature.encode(to: &list)
        }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        guard try list.readBytes().elementsEqual(Content.kind.utf8) else { throw .invalidValue }
        content = try Content(from: &list)
        signature = try Signature(from: &list)
        try list.expectEnd()
    }
}
