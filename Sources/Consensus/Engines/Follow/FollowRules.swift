public import StarlingBlocks
public import StarlingConsensusAPI
import StarlingKeyValue
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

/// The rules of a chain whose seals this node can't check: proof of stake, where the beacon chain decides, and proof of
/// work.
///
/// Anybody can forge such headers. So a block is only accepted if it is on the store's `TrustedChain`: a block from a
/// trusted source, such as the operator or a consensus client, and its ancestors.
public struct FollowRules: ConsensusRules {
    /// The chain's config.
    public let config: ChainConfig
    /// Whether blocks are accepted without a trusted chain, because their source is trusted.
    public var acceptsAnyChain = false

    /// Creates the rules of a chain.
    public init(_ config: ChainConfig) { self.config = config }

    public func author(of header: Header) -> Address { header.beneficiary }

    /// Nil: the header proves no author.
    public func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? { nil }

    public func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        try HeaderRules.checkLink(header, parent: parent)
        if !acceptsAnyChain {
            let trusted: Hash32?
            do throws(StorageError) { trusted = try chain.trustedHash(header.number) } catch { throw .storage(error) }
            // No offence: the peer may follow another branch, or be ahead of what is trusted.
            let hash = header.hash
            guard trusted == hash else { throw .untrusted(hash) }
        }
        try HeaderRules.checkGas(header, parent: parent.header, config: config)
        try HeaderRules.checkForkFields(header, config: config)
        guard header.timestamp > parent.timestamp else { throw .brokenRule(.timestamp) }
        try checkMerge(header, parent: parent)
        // Clique headers have longer extra data, and a config that doesn't name Ethash may be for any pre-merge
        // consensus.
        guard header.extraData.count <= 32 || !header.difficulty.isZero && !config.isEthash else {
            throw .brokenRule(.extraDataSize)
        }
        if header.difficulty.isZero {
            // EIP-3675.
            guard header.nonce == Header().nonce, header.ommersHash == .emptyListHash else {
                throw .brokenRule(.proofOfStakeFields)
            }
        } else if config.isEthash {
            try checkWork(header, parent: parent.header)
        }
        return VerifiedHeader(author: header.beneficiary)
    }

    /// Proof of work ends with the block that reaches the terminal total difficulty (EIP-3675).
    private func checkMerge(_ header: Header, parent: ChainHead) throws(ConsensusError) {
        let isOver = config.terminalTotalDifficulty.map { parent.totalDifficulty >= $0 } ?? false
        let isAllowed =
            header.difficulty.isZero
            ? isOver || parent.header.difficulty.isZero : !isOver && !parent.header.difficulty.isZero
        guard isAllowed else { throw .brokenRule(.merge) }
    }

    /// Checks everything except the work itself, which would need the Ethash cache of the block's epoch.
    private func checkWork(_ header: Header, parent: Header) throws(ConsensusError) {
        guard header.difficulty == Difficulty.next(parent: parent, time: header.timestamp, config: config) else {
            throw .brokenRule(.ethashDifficulty)
        }
        guard let fork = config.daoForkBlock, header.number >= fork, header.number - fork < 10 else { return }
        guard (header.extraData == Array("dao-hard-fork".utf8)) == config.daoForkSupport else {
            throw .brokenRule(.daoForkMark)
        }
    }

    /// Prefers the higher total difficulty, then the longer chain (as after the merge), then the lower hash.
    public func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool {
        if candidate.totalDifficulty != current.totalDifficulty {
            return candidate.totalDifficulty > current.totalDifficulty
        }
        return candidate.number == current.number
            ? candidate.hash < current.hash : candidate.number > current.number
    }

    /// Ignores `choice` and the safe block, because the trusted chain overrides both.
    public func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice) -> Bool
    {
        isBetter(candidate, than: current)
    }

    /// These rules without the requirement that a block is on the trusted chain.
    public var forTrustedSource: any ConsensusRules {
        var rules = self
        rules.acceptsAnyChain = true
        return rules
    }
}

extension HeaderRule {
    /// EIP-3675.
    public static let proofOfStakeFields = HeaderRule("a proof-of-stake header must have a zero nonce and no ommers")
    /// Yellow Paper, section 4.4.4.
    package static let extraDataSize = HeaderRule("the extra data must not exceed 32 bytes")
    /// EIP-3675.
    package static let merge = HeaderRule(
        "the difficulty must be non-zero until the terminal total difficulty is reached")
    /// EIP-2, EIP-100.
    package static let ethashDifficulty = HeaderRule("the difficulty must match the Ethash difficulty formula")
    /// EIP-779.
    package static let daoForkMark = HeaderRule(
        "the extra data of the first ten blocks of the DAO fork must match this chain's side of the fork")
}
