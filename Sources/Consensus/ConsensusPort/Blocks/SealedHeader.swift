public import Chain
public import EthCrypto
public import Primitives
public import RLP

/// The header of a chain of one's own: an author, the consensus' own content, and seals.
///
/// The hash covers all but the seals, and a seal is a signature of the hash. `BlockDraft(parent:timestamp:author:content:)` and
/// `Block.sealed(by:)` make such headers. Ethereum's fields that the chain has no use for must be empty, so that no author can
/// pay itself withdrawals, or exhaust the total difficulty.
public struct SealedHeader: Sendable {
    /// The hash of the block.
    public let hash: Hash32
    /// The account that gets the fees. Only a seal proves that it has made the block.
    public let author: Address
    /// The round in which the seals were made; 0 unless the header was read with `hasRounds`.
    public let round: UInt64
    /// The signatures of `Header.sealHash(round:)`, unchecked.
    public let seals: [Signature]
    let header: Header
    /// Empty, unless the draft has listed validators.
    let listed: [Address]
    private let encodedContent: [UInt8]

    /// Checks the form of a header, but no signature.
    ///
    /// - Parameters:
    ///   - weight: what the block must add to `ChainHead.totalDifficulty`.
    ///   - hasRounds: whether a block may be sealed in any round (`Block.sealed(round:_:)`). Seals of different rounds never add up.
    /// - Throws: `brokenRule` with `.sealedForm` or `.noWithdrawals`.
    public init(_ header: Header, weight: UInt256 = 1, hasRounds: Bool = false) throws(ConsensusError) {
        // Whatever else the extra data had would be outside the hash.
        guard let extra = header.bft, extra.rlp == header.extraData, extra.round == 0 || hasRounds, extra.vote == nil,
            extra.vanity.isZero == extra.content.isEmpty, header.number > 0, header.difficulty == weight,
            header.nonce == 0, header.ommersHash == .emptyListHash
        else { throw .brokenRule(.sealedForm) }
        try HeaderRules.checkNoWithdrawals(header)
        (self.header, hash, author) = (header, header.hash, header.beneficiary)
        (round, seals, listed, encodedContent) = (extra.round, extra.seals, extra.validators, extra.content)
    }

    /// What the consensus has put into the draft.
    ///
    /// - Throws: `brokenRule(.content)` if it is of another type.
    public func content<Content: RLPDecodable>(_ type: Content.Type = Content.self) throws(ConsensusError) -> Content {
        guard let content = try? Content(rlp: encodedContent) else { throw .brokenRule(.content) }
        return content
    }

    /// The account of the only seal; nil if there are more or none.
    ///
    /// - Complexity: checks one signature at most.
    public var sealer: Address? { seals.count == 1 ? seals[0].signer(of: sealHash) : nil }

    private var sealHash: Hash32 { round == 0 ? hash : header.sealHash(round: round) }

    /// Whether the author has sealed the block, and nobody else.
    public var isSealedByAuthor: Bool { sealer == author }

    /// Whether the seals are those of a quorum: each validator once at most, and nobody else.
    ///
    /// - Complexity: checks a signature for each validator at most.
    public func isSealed(byQuorumOf validators: some Validators) -> Bool {
        let sealHash = sealHash
        return validators.isQuorum(seals) { $0.signer(of: sealHash) }
    }
}

extension BlockDraft {
    /// Creates the draft of a `SealedHeader`.
    ///
    /// - Parameter content: what the consensus wants in the header, such as a round and a certificate.
    public init(parent: Hash32, timestamp: UInt64, author: Address, content: (any RLPEncodable)?) {
        self.init(parent: parent, timestamp: timestamp, author: author)
        mixHash = .bftMixHash
        extraData = BFTExtraData(content: content?.rlp ?? []).rlp
    }
}

extension Header {
    /// What a seal of this round is a signature of. In round 0 it is the hash of the block.
    public func sealHash(round: UInt64) -> Hash32 { bftDigest(round: round) ?? hash }
}

extension Block {
    /// The block with the seal of this key alone (`SealedHeader`).
    public func sealed(by key: PrivateKey) -> Block { sealed([key.sign(hash)]) }
}

extension HeaderRule {
    /// `SealedHeader`
    public static let sealedForm = HeaderRule("the header must have a well-formed seal and the correct weight")
    /// `SealedHeader`
    public static let content = HeaderRule("the header's consensus data must be valid for this consensus")
}
