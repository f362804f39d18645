import Starling

/// A vote for the block of a slot. Its source is the last justified block before it.
struct Vote: VoteContent, RLPStruct {
    static let kind = "vote"
    var round: UInt64 = 0, block = Hash32(), sourceSlot: UInt64 = 0, source = Hash32()
    static var fields: RLPFields<Self> { RLPFields(\.round, \.block, \.sourceSlot, \.source) }
}

/// A block is sealed by the winner of its slot. It justifies its parent by a certificate, or repeats what the parent has justified.
struct StakeRules: ConsensusRules {
    /// The weights are the stakes, and the period is the length of a slot.
    let validators: GenesisValidators
    var period: UInt64? { validators.period }

    /// The vote for the last justified block before this one.
    func justified(by block: ChainHead) -> Vote {
        (try? SealedHeader(block.header).content(Certificate<Vote>.self).content) ?? Vote()
    }

    /// What validators sign for a block.
    func vote(for block: ChainHead) -> Vote {
        let (source, slot) = (justified(by: block), block.timestamp / validators.period)
        return Vote(round: slot, block: block.hash, sourceSlot: source.round, source: source.block)
    }

    func author(of header: Header) -> Address { header.beneficiary }

    func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        BlockProducers(all: validators.accounts, next: validators.accounts, needed: 1)
    }

    /// The branch with the later justified block, then that with more votes.
    func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice) -> Bool {
        let (new, old) = (justified(by: candidate).round, justified(by: current).round)
        guard new == old else { return new > old }
        return choice.isHeavier(candidate, than: current, chain: chain)
    }

    func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard let sealed = try? SealedHeader(header), header.timestamp % validators.period == 0 else { return nil }
        guard sealed.author == validators.drawn(header.timestamp / validators.period) else { return nil }
        return sealed.isSealedByAuthor ? sealed.author : nil
    }

    func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        let sealed = try SealedHeader(header), certificate = try sealed.content(Certificate<Vote>.self)
        guard plausibleAuthor(of: header, head: parent, chain: chain) != nil else { throw .brokenRule(.winner) }
        if certificate != Certificate(justified(by: parent)) {
            guard certificate.content == vote(for: parent) else { throw .brokenRule(.justification) }
            guard validators.isQuorum(certificate) else { throw .brokenRule(.justification) }
        }
        try validators.check(sealed, parent: parent, now: now)
        return VerifiedHeader(author: sealed.author)
    }
}

extension HeaderRule {
    fileprivate static let winner = HeaderRule("the winner of the slot has sealed the block")
    fileprivate static let justification = HeaderRule("two thirds of the stake have voted for a newly justified parent")
}
