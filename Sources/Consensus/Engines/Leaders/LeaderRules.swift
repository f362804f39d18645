public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

/// The rules of `LeaderConsensus`: who may seal a block, from when on, and how much it weighs.
public struct LeaderRules<Election: LeaderElection>: ConsensusRules {
    /// The validators of the genesis. Their `period` is the time from a block until the first leader may seal the next.
    public let validators: GenesisValidators

    public var period: UInt64? { validators.period }

    /// The position of a validator among the leaders of the block after `parent`, starting at 0; nil if it isn't a
    /// leader.
    public func rank(of validator: Address, after parent: ChainHead) -> Int? {
        let accounts = validators.accounts
        return Election.leaders(after: parent, among: accounts).prefix(accounts.count).firstIndex(of: validator)
    }

    /// The difficulty of a block, which is higher for a better rank of its proposer.
    public func weight(ofRank rank: Int) -> UInt256 { UInt256(UInt64(validators.accounts.count - rank)) }

    /// Prefers the heavier chain, then the one with the lower hash.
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
