public import StarlingEthCrypto
public import StarlingPrimitives
public import StarlingRLP

/// The extra data of a BFT block, in the QBFT format of Besu and GoQuorum.
///
///     [vanity, [validator, ...], vote, round, [seal, ...]]
///
/// A header has this format if its mix hash is `Hash32.bftMixHash`. The round and the seals are added after a quorum
/// has agreed. Different nodes may collect different seals, so the hash of the block covers neither the round nor the
/// seals (`Header.hash`).
///
/// A custom consensus engine may append its `content`. The vanity is then the content's hash, so the block hash covers
/// it.
public struct BFTExtraData: Hashable, Sendable {
    /// A proposer's vote to change the validators.
    public struct Vote: Hashable, Sendable {
        /// The account to add or remove.
        public var recipient: Address
        /// True to add the recipient, false to remove it.
        public var adds: Bool

        public init(recipient: Address, adds: Bool) {
            self.recipient = recipient
            self.adds = adds
        }
    }

    /// 32 arbitrary bytes chosen by the proposer.
    public var vanity = Hash32()
    /// The validators that decide on this block, ascending.
    public var validators: [Address]
    /// The proposer's vote; nil if it doesn't vote.
    public var vote: Vote?
    /// The round in which a quorum agreed.
    public var round: UInt64 = 0
    /// The commit seals: signatures of validators over the digest.
    public var seals: [Signature] = []
    /// A custom consensus engine's data in the header; empty if there is none.
    package private(set) var content: [UInt8] = []

    public init(validators: [Address]) { self.validators = validators }

    /// Creates extra data with a custom engine's content, and no validators.
    package init(content: [UInt8]) {
        (validators, self.content) = ([], content)
        if !content.isEmpty { vanity = Keccak256.hash(content) }
    }

    /// The number of validators that must agree on a block. If less than a third of all `count` validators are
    /// faulty, no two different blocks can reach it.
    public static func quorum(of count: Int) -> Int { (2 * count + 2) / 3 }

    /// The maximum number of validators and of seals, so that decoding a header costs little. Real networks have
    /// fewer.
    private static let maxValidators = 1024

    /// The extra data as the block hash covers it: round 0, no seals, and the content only through the vanity.
    var hashed: BFTExtraData {
        var hashed = self
        hashed.round = 0
        hashed.seals = []
        hashed.content = []
        return hashed
    }
}

extension BFTExtraData: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(vanity)
            list.write(list: validators)
            list.list { list in
                guard let vote else { return }
                list.write(vote.recipient)
                list.write(vote.adds ? [0xff] : [])
            }
            list.write(round)
            list.write(list: seals)
            if !content.isEmpty { list.write(content) }
        }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        vanity = try list.read()
        validators = try list.readList(of: Address.self, limit: Self.maxValidators)
        var vote = try list.readList()
        if !vote.isAtEnd {
            let recipient = try vote.read(Address.self)
            switch Array(try vote.readBytes()) {
            case [0xff]: self.vote = Vote(recipient: recipient, adds: true)
            case [], [0]: self.vote = Vote(recipient: recipient, adds: false)
            default: throw .invalidValue
            }
        }
        round = try list.read()
        seals = try list.readList(of: Signature.self, limit: Self.maxValidators)
        // Besu ignores further elements.
        if let bytes = try? list.readBytes(), Keccak256.hash(bytes) == vanity { content = Array(bytes) }
    }
}

extension Header {
    /// The decoded extra data of a BFT block; nil for other blocks.
    ///
    /// - Complexity: O(validators).
    public var bft: BFTExtraData? { mixHash == .bftMixHash ? try? BFTExtraData(rlp: extraData) : nil }

    /// Whether the hash excludes the seals. If so, a copy with invalid seals doesn't prove that the block is invalid.
    public var hashOmitsSeals: Bool { mixHash == .bftMixHash }

    /// The hash that validators sign in a round. It covers the round, but no seals. Nil for other blocks.
    public func bftDigest(round: UInt64) -> Hash32? {
        guard var extra = bft?.hashed else { return nil }
        extra.round = round
        return hash(extraData: extra.rlp)
    }

    /// The accounts that have sealed the block in its round.
    ///
    /// - Complexity: one public key recovery per seal, and a peer may send 1,024 seals. Limit their number first, or
    ///   use `SealedHeader`.
    public var bftSealers: Set<Address> {
        guard let extra = bft, let digest = bftDigest(round: extra.round) else { return [] }
        return Set(extra.seals.compactMap { (try? $0.recover(digest))?.address })
    }

}

extension Block {
    /// The block with the seals of a round. Other blocks are returned unchanged.
    public func sealed(round: UInt64 = 0, _ seals: [Signature]) -> Block {
        guard var extra = header.bft else { return self }
        extra.round = round
        extra.seals = seals
        var header = header
        header.extraData = extra.rlp
        return Block(header: header, body: body)
    }
}
