public import StarlingBlocks
public import StarlingEthCrypto
public import StarlingPrimitives
public import StarlingRLP

/// A header format for custom consensus protocols: an author, consensus-specific content, and seals.
///
/// The hash covers everything except the seals, which are signatures of the hash. Create such headers with
/// `BlockDraft(parent:timestamp:author:content:)` and `Block.sealed(by:)`. Unused Ethereum fields must be empty, so
/// that an author can't pay itself withdrawals or overflow the total difficulty.
public struct SealedHeader: Sendable {
    /// The hash of the block.
    public let hash: Hash32
    /// The fee recipient. Only a seal proves that this account produced the block.
    public let author: Address
    /// The round of the seals; 0 unless the header was decoded with `hasRounds`.
    public let round: UInt64
    /// The unverified signatures of `Header.sealHash(round:)`.
    public let seals: [Signature]
    let header: Header
    /// The validators in the extra data; empty unless the draft listed them.
    let listed: [Address]
    private let encodedContent: [UInt8]

    /// Checks that a header is well-formed, without verifying signatures.
    ///
    /// - Parameters:
    ///   - weight: the required difficulty, which the block adds to `ChainHead.totalDifficulty`.
    ///   - hasRounds: whether a block may be sealed in any round (`Block.sealed(round:_:)`). Seals of different rounds never add up.
    /// - Throws: `brokenRule` with `.sealedForm` or `.noWithdrawals`.
    public init(_ header: Header, weight: UInt256 = 1, hasRounds: Bool = false) throws(ConsensusError) {
        // Any other bytes in the extra data wouldn't be covered by the hash.
        guard let extra = header.bft, extra.rlp == header.extraData, extra.round == 0 || hasRounds, extra.vote == nil,
            extra.vanity.isZero == extra.content.isEmpty, header.number > 0, header.difficulty == weight,
            header.nonce == 0, header.ommersHash == .emptyListHash
        else { throw .brokenRule(.sealedForm) }
        try HeaderRules.checkNoWithdrawals(header)
        (self.header, hash, author) = (header, header.hash, header.beneficiary)
        (round, seals, listed, encodedContent) = (extra.round, extra.seals, extra.validators, extra.content)
    }

    /// Decodes the consensus-specific content of the draft.
    ///
    /// - Throws: `brokenRule(.content)` if it is of another type.
    public func content<Content: RLPDecodable>(_ type: Content.Type = Content.self) throws(ConsensusError) -> Content {
        guard let content = try? Content(rlp: encodedContent) else { throw .brokenRule(.content) }
        return content
    }

    /// The signer of the seal; nil unless there is exactly one.
    ///
    /// - Complexity: checks one signature at most.
    public var sealer: Address? { seals.count == 1 ? seals[0].signer(of: sealHash) : nil }

    private var sealHash: Hash32 { round == 0 ? hash : header.sealHash(round: round) }

    /// Whether the only seal is the author's.
    public var isSealedByAuthor: Bool { sealer == author }

    /// Whether the seals form a quorum, with no duplicates and no signers outside the validator set.
    ///
    /// - Complexity: at most one signature check per validator.
    public func isSealed(byQuorumOf validators: some Validators) -> Bool {
        let sealHash = sealHash
        return validators.isQuorum(seals) { $0.signer(of: sealHash) }
    }
}

extension BlockDraft {
    /// Creates the draft of a `SealedHeader`.
    ///
    /// - Parameter content: consensus-specific data for the header, such as a round and a certificate.
    public init(parent: Hash32, timestamp: UInt64, author: Address, content: (any RLPEncodable)?) {
        self.init(parent: parent, timestamp: timestamp, author: author)
        mixHash = .bftMixHash
        extraData = BFTExtraData(content: content?.rlp ?? []).rlp
    }
}

extension Header {
    /// Returns the digest that seals of this round sign. In round 0 it is the block hash.
    public func sealHash(round: UInt64) -> Hash32 { bftDigest(round: round) ?? hash }
}

extension Block {
    /// Returns the block with this key's seal as its only one. See `SealedHeader`.
    public func sealed(by key: PrivateKey) -> Block { sealed([key.sign(hash)]) }
}

extension HeaderRule {
    /// `SealedHeader`
    public static let sealedForm = HeaderRule("the header must have a well-formed seal and the correct weight")
    /// `SealedHeader`
    public static let content = HeaderRule("the header's consensus data must be valid for this consensus")
}
