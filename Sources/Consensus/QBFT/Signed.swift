import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// The signed fields of a message.
protocol SignedContent: RLPEncodable, RLPDecodable, Hashable, Sendable {
    static var kind: QBFTMessage.Kind { get }
    var height: UInt64 { get }
    var round: UInt64 { get }
}

/// Signed fields, encoded as `[content, signature]`. The author is recovered from the signature.
///
/// The encoding is kept as it was signed. Versions of Besu differ in how they write some fields.
struct Signed<Content: SignedContent>: Hashable, Sendable {
    let content: Content
    let signature: Signature
    private let encoded: [UInt8]

    init(_ content: Content, by key: PrivateKey) {
        self.content = content
        encoded = content.rlp
        signature = key.sign(Content.kind.signingHash(encoded[...]))
    }

    /// The signer; nil if the signature is invalid.
    ///
    /// - Complexity: hashes the content, and recovers a public key.
    var author: Address? { Content.kind.author(of: encoded[...], signature) }
}

extension Signed: RLPEncodable, RLPDecodable {
    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.writeRaw(encoded)
            list.write(signature.bytes)
        }
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        encoded = Array(try list.readRaw())
        content = try Content(rlp: encoded)
        guard let signature = Signature(try list.readBytes()) else { throw .invalidValue }
        self.signature = signature
        try list.expectEnd()
    }
}

/// A prepare vote: the validator accepts the round's proposal.
struct Prepare: SignedContent {
    static let kind = QBFTMessage.Kind.prepare

    let height: UInt64
    let round: UInt64
    /// The block's `bftDigest` in this round.
    let digest: Hash32

    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(height)
            list.write(round)
            list.write(digest)
        }
    }
}

extension Prepare {
    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        (height, round, digest) = (try list.read(), try list.read(), try list.read())
        try list.expectEnd()
    }
}

/// A commit vote: the validator has seen a quorum of prepares, and seals the block.
struct Commit: SignedContent {
    static let kind = QBFTMessage.Kind.commit

    let height: UInt64
    let round: UInt64
    /// The block's `bftDigest` in this round.
    let digest: Hash32
    /// The signature of the digest, which becomes part of the block.
    let seal: Signature

    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(height)
            list.write(round)
            list.write(digest)
            list.write(seal.bytes)
        }
    }
}

extension Commit {
    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        (height, round, digest) = (try list.read(), try list.read(), try list.read())
        guard let seal = Signature(try list.readBytes()) else { throw .invalidValue }
        self.seal = seal
        try list.expectEnd()
    }
}
