public import Chain
public import ConsensusPort
public import Primitives
public import SansIO
public import Storage

/// The rules of `LeaderConsensus`: who may seal a block, from when on, and how much it weighs.
public struct LeaderRules<Election: LeaderElection>: ConsensusRules {
    /// Those of the genesis. Their period is the time between a block and that of the first leader after it.
    public let validators: GenesisValidators

    public var period: UInt64? { validators.period }

    /// The position of a validator among the leaders of the block after `parent`: 0 is the first to seal it. Nil for an account that
    /// may not.
    public func rank(of validator: Address, after parent: ChainHead) -> Int? {
        let accounts = validators.accounts
        return Election.leaders(after: parent, among: accounts).prefix(accounts.count).firstIndex(of: validator)
    }

    /// The difficulty of a block: the better the rank of its author, the more.
    public func weight(ofRank rank: Int) -> UInt256 { UInt256(UInt64(validators.accounts.count - rank)) }

    /// The heavier chain, then the one with the lower hash.
    public func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool {
        candidate.totalDifficulty == current.totalDifficulty
            ? candidate.hash < current.hash : candidate.totalDifficulty > current.totalDifficulty
    }

    public func isInTurn(_ header: Header) -> Bool { header.difficulty == weight(ofRank: 0) }

    public func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        let leaders = Election.leaders(after: head, among: validators.accounts)
        return BlockProducers(all: validators.accounts, next: leaders, needed: 1)
    }

    public func author(of header: Header) -> Address { header.beneficiary }

    /// Without its parent, a block shows only whether a validator has sealed it.
    public func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard let sealed = try? SealedHeader(header, weight: header.difficulty) else { return nil }
        return validators.contains(sealed.author) && sealed.isSealedByAuthor ? sealed.author : nil
    }

    public func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        let author = header.beneficiary
        guard let rank = rank(of: author, after: parent), header.difficulty == weight(ofRank: rank),
            try SealedHeader(header, weight: header.difficulty).isSealedByAuthor
        else { throw .brokenRule(.elected) }
        try validators.check(header, parent: parent, delay: UInt64(rank), now: now)
        return VerifiedHeader(author: author)
    }
}

extension HeaderRule {
    /// `LeaderRules`
    public static let elected = HeaderRule(
        "the block must be sealed by an elected validator, and its weight must match the proposer's rank")
}
