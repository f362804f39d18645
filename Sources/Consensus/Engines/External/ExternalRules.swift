public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

/// The rules of `External`: a block is sealed by one of the accounts that the genesis lists, who gets its fees.
public struct ExternalRules: ConsensusRules {
    /// The validators that may produce blocks.
    public let producers: GenesisValidators

    /// Nil if the genesis is of another consensus.
    init?(_ genesis: Genesis) {
        guard let producers = GenesisValidators(genesis, title: External.title) else { return nil }
        self.producers = producers
    }

    public var period: UInt64? { producers.period }

    public func author(of header: Header) -> Address { header.beneficiary }

    public func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        BlockProducers(all: producers.accounts, next: producers.accounts, needed: 1)
    }

    public func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        // The number of seals is checked first, because each costs a signature recovery.
        guard producers.accounts.contains(header.beneficiary), header.difficulty == 1,
            header.bft.map({ $0.seals.count <= producers.accounts.count }) == true,
            header.bftSealers == [header.beneficiary]
        else { throw .brokenRule(.listedAuthor) }
        try producers.check(header, parent: parent, now: now)
        return VerifiedHeader(author: header.beneficiary)
    }
}

extension HeaderRule {
    /// `ExternalRules`
    public static let listedAuthor = HeaderRule(
        "the block must be sealed only by its proposer, who must be listed in the genesis")
}
