import Chain
public import EthCrypto
package import Primitives
public import RLP

/// What a validator says in a vote. With `RLPStruct` it needs no code for its encoding.
public protocol VoteContent: RLPEncodable, RLPDecodable, Hashable, Sendable {
    /// A word that no other type of vote of the consensus has. It is signed too, so no vote can pass for one of another type.
    static var kind: String { get }
    /// The round, slot or height, in which an honest validator casts one such vote.
    var round: UInt64 { get }
}

extension VoteContent {
    /// What is signed: the hash of `[domain, kind, content]`.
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

/// A vote with the signature of its author, who isn't named: `[kind, content, signature]`.
///
/// `Validators.sign` makes one, and `Validators.signer(of:)` checks it. Bytes of another kind don't decode.
public struct SignedVote<Content: VoteContent>: Hashable, Sendable {
    /// What the vote says.
    public let content: Content
    /// The signature, unchecked.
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
