import Starling

/// The rules of `Rotation`: a block has the seals of a quorum. Validators check all else before they vote.
struct RotationRules: ConsensusRules {
    /// The period is the length of a slot.
    let validators: GenesisValidators
    var period: UInt64? { validators.period }

    func leader(at time: UInt64) -> Address { validators.inTurn(time / validators.period) }

    func author(of header: Header) -> Address { header.beneficiary }

    func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        BlockProducers(all: validators.accounts, next: validators.accounts, needed: validators.quorum)
    }

    /// Without its parent, a block shows only who has sealed it.
    func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        (try? SealedHeader(header))?.isSealed(byQuorumOf: validators) == true ? header.beneficiary : nil
    }

    func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard let author = plausibleAuthor(of: header, head: parent, chain: chain) else {
            throw .brokenRule(HeaderRule("a quorum of the validators has sealed the block"))
        }
        try validators.check(SealedHeader(header), parent: parent, now: now)
        return VerifiedHeader(author: author)
    }
}
