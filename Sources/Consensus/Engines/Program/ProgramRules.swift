package import StarlingBlocks
package import StarlingConsensusAPI
import StarlingEthCrypto
package import StarlingPrimitives
import StarlingRLP
package import StarlingSansIO
package import StarlingStorage

/// The rules of a `ProgramConsensus`: a block is proposed by a validator, and sealed by a quorum or by its proposer
/// alone. The plugins must check everything else before they seal.
///
/// Apart from its seals, a header is a `SealedHeader`. A seal also covers the round, as in QBFT.
package struct ProgramRules: ConsensusRules {
    static let maxContentBytes = 1024

    let validators: GenesisValidators
    let needsQuorum: Bool
    /// Nil if the validators never change.
    private(set) var epochs: ValidatorEpochs?
    /// The validators whose messages are accepted: those after the head, and those of the epoch before.
    var signers: (current: EpochValidators, former: EpochValidators)

    init(validators: GenesisValidators, needsQuorum: Bool, epochLength: UInt64? = nil) {
        self.validators = validators
        self.needsQuorum = needsQuorum
        epochs = epochLength.map { ValidatorEpochs(validators, length: $0, source: .votes) }
        signers = (validators.members, validators.members)
    }

    /// The maximum number of quotes in a message. It can't depend on the current validators, because nodes with
    /// different heads must agree on it.
    var maxQuotes: Int { epochs == nil ? 2 * validators.accounts.count : 2_048 }

    func isSigner(_ account: Address) -> Bool { signers.current.contains(account) || signers.former.contains(account) }

    func signers(after head: ChainHead, chain: ChainStore) throws -> (current: EpochValidators, former: EpochValidators)
    {
        let earlier = try chain.canonicalHash(head.number - min(head.number, epochs?.length ?? 0)).flatMap(chain.head)
        return try (validators(after: head, chain: chain), validators(after: earlier ?? head, chain: chain))
    }

    func validators(after parent: ChainHead, chain: ChainStore) throws(ConsensusError) -> EpochValidators {
        try epochs?.validators(after: parent, chain: chain) ?? validators.members
    }

    package var period: UInt64? { validators.period }

    package func author(of header: Header) -> Address { header.beneficiary }

    package func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        guard let validators = try? validators(after: head, chain: chain) else { return nil }
        return BlockProducers(quorumOf: validators.withQuorum(needsQuorum ? validators.quorumWeight : 1))
    }

    package func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice)
        -> Bool
    {
        choice.votes.isEmpty
            ? choice.isLonger(candidate, than: current, chain: chain)
            : choice.isHeavier(candidate, than: current, chain: chain)
    }

    /// - Complexity: at most one signature recovery per validator.
    package func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        (try? validators(after: head, chain: chain)).flatMap { author(of: header, among: $0) }
    }

    private func author(of header: Header, among validators: EpochValidators) -> Address? {
        guard validators.contains(header.beneficiary), let extra = extraData(of: header),
            let digest = header.bftDigest(round: extra.round)
        else { return nil }
        let isSealed =
            needsQuorum
            ? validators.isQuorum(extra.seals) { $0.signer(of: digest) }
            : extra.seals.count == 1 && extra.seals[0].signer(of: digest) == header.beneficiary
        return isSealed ? header.beneficiary : nil
    }

    package func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard let author = author(of: header, among: try validators(after: parent, chain: chain)) else {
            throw .brokenRule(needsQuorum ? .sealedByQuorum : .listedAuthor)
        }
        try checkUnsealed(
            Block(header: header, body: BlockBody()).sealed([]).header, parent: parent, chain: chain, now: now)
        guard let epochs else { return VerifiedHeader(author: author) }
        return try epochs.verified(
            header, author: author, vote: ProgramContent(header.bft?.content ?? []).vote, parent: parent, chain: chain)
    }

    /// Checks a header without seals.
    func checkUnsealed(_ header: Header, parent: ChainHead, chain: ChainStore, now: Instant) throws(ConsensusError) {
        guard try validators(after: parent, chain: chain).contains(header.beneficiary) else {
            throw .brokenRule(.validatorAsAuthor)
        }
        try validators.check(SealedHeader(header), parent: parent, now: now)
    }

    /// Decodes the extra data. Returns nil if the content is too large, or if there are bytes that the block hash
    /// doesn't cover, other than round and seals.
    private func extraData(of header: Header) -> BFTExtraData? {
        let limit = Self.maxContentBytes + (epochs == nil ? 0 : ProgramContent.maxVoteBytes)
        return header.bft.flatMap { $0.content.count <= limit && $0.rlp == header.extraData ? $0 : nil }
    }

    /// Whether a message may carry this header: it is small and unsealed, includes its content, and its numbers are
    /// safe JSON integers.
    func isPresentable(_ header: Header) -> Bool {
        guard let extra = extraData(of: header) else { return false }
        return extra.seals.isEmpty && extra.round == 0 && max(header.number, header.timestamp) <= ProgramJSON.maxInteger
            && (extra.validators.isEmpty || extra.validators == validators.accounts)
            && (extra.vanity.isZero == extra.content.isEmpty || header.number == 0)
    }

    func draft(on parent: Hash32, timestamp: UInt64, author: Address, content: [UInt8]) -> BlockDraft {
        var draft = BlockDraft(parent: parent, timestamp: timestamp, author: author, content: nil)
        draft.extraData = BFTExtraData(content: content).rlp
        return draft
    }

    func seal(_ header: Header, round: UInt64, by key: PrivateKey) throws(ProgramFault) -> Signature {
        guard let digest = header.bftDigest(round: round) else { throw ProgramFault("the block can't be sealed") }
        return key.sign(digest)
    }

    /// The digest that a message's author signs. The prefix 0x19 (EIP-191) separates it from the hashes of headers and
    /// transactions, and the domain from the messages of other chains.
    func digest(of statement: ArraySlice<UInt8>, attachments: Hash32) -> Hash32 {
        var hasher = Keccak256()
        hasher.update([0x19])
        hasher.update(validators.domain)
        hasher.update(statement)
        hasher.update(attachments)
        return hasher.digest()
    }
}

extension HeaderRule {
    static let sealedByQuorum = HeaderRule(
        "the proposer must be a validator, and a quorum must have sealed the block in one round")
    static let validatorAsAuthor = HeaderRule("the proposer must be a validator")
}
