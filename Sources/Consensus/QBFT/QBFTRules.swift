public import StarlingBlocks
public import StarlingConsensusAPI
import StarlingEthCrypto
import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP
public import StarlingSansIO
public import StarlingStorage

/// The rules of QBFT, compatible with Besu and GoQuorum. A quorum of validators seals each block, which gives instant
/// finality. The validator set changes through votes in the headers.
public struct QBFTRules: ConsensusRules {
    /// The config of the chain.
    public let chainConfig: ChainConfig
    /// Its section `qbft`: the settings before any transition.
    public let config: QBFTConfig
    private let transitions: [QBFTTransition]

    /// Creates a chain's rules. Fails if its genesis names another consensus, or needs an unsupported feature.
    public init?(_ genesis: Genesis) {
        guard let config = QBFTConfig(genesis.config), let extra = genesis.header(stateRoot: .zero).bft,
            !extra.validators.isEmpty, let transitions = QBFTTransition.all(in: genesis.config, initial: config)
        else { return nil }
        self.config = config
        self.transitions = transitions
        chainConfig = genesis.config
    }

    /// The settings of the block after `parent`.
    func settings(after parent: ChainHead) -> QBFTConfig {
        settings(number: parent.number + 1, time: parent.timestamp)
    }

    private func settings(number: UInt64, time: UInt64) -> QBFTConfig {
        transitions.reduce(into: config) { config, transition in
            if transition.block <= (transition.isTimestamp ? time : number) {
                _ = config.readTimes(from: transition.section)
            }
        }
    }

    /// The minimum seconds between a block and its parent. A transition by timestamp can only lower it: earlier releases ignored
    /// these, and their chains must stay valid.
    func minPeriod(of header: Header, parent: ChainHead) -> UInt64 {
        [0, parent.timestamp, header.timestamp].map { settings(number: header.number, time: $0).period }.min() ?? 0
    }

    public func strippingUnsignedBytes(from header: Header) -> Header { header.stripped }

    public var period: UInt64? { config.period }
    public var isFinalAtOnce: Bool { true }

    /// The block's original proposer. Another validator may have proposed it again in a later round.
    public func author(of header: Header) -> Address { header.beneficiary }

    /// Whether the first proposer succeeded.
    public func isInTurn(_ header: Header) -> Bool { header.bft?.round == 0 }

    public func producers(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> BlockProducers? {
        let validators = try validators(after: head, chain: chain)
        return BlockProducers(all: validators.all, next: validators.all, needed: validators.quorum)
    }

    /// The author, if at least f + 1 validators have sealed the block. The validator set rarely differs between
    /// heights, unless a transition has replaced it.
    public func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        let replaced = transitions.last { $0.validators != nil && head.number < $0.block && $0.block <= header.number }
        let scheduled = replaced?.validators.map(ValidatorSet.init)
        guard let validators = scheduled ?? (try? validators(after: head, chain: chain)), let extra = header.bft,
            extra.seals.count <= 2 * validators.all.count,
            header.bftSealers.intersection(validators.all).count > validators.maxFaulty
        else { return nil }
        return header.beneficiary
    }

    @discardableResult
    public func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        var tally = try tally(after: parent, chain: chain)
        let validators = ValidatorSet(tally.validators)
        let extra = try check(header, parent: parent, validators: validators)
        guard let digest = header.bftDigest(round: extra.round), extra.seals.count <= validators.all.count + 1,
            validators.isQuorum(extra.seals.map { (try? $0.recover(digest))?.address })
        else { throw .brokenRule(.qbftSeals) }
        // Last, so that only sealed blocks are kept until their timestamp.
        try HeaderRules.checkTime(header, parent: parent, period: minPeriod(of: header, parent: parent), now: now)
        tally.apply(extra.vote, by: header.beneficiary, number: header.number, epoch: config.epoch)
        var records = WriteBatch()
        if tally != ValidatorTally(validators: extra.validators) {
            records.put(.consensus, header.hash.bytes, tally.rlp)
        }
        return VerifiedHeader(author: header.beneficiary, records: records)
    }

    /// Checks everything but seals and time: what validators check before they vote.
    ///
    /// - Returns: the decoded extra data.
    @discardableResult
    func check(
        _ header: Header, parent: ChainHead, validators: ValidatorSet
    ) throws(ConsensusError) -> BFTExtraData {
        try HeaderRules.checkLink(header, parent: parent)
        guard let extra = header.bft, header.nonce == 0, header.difficulty == 1, header.ommersHash == .emptyListHash
        else { throw .brokenRule(.qbftFields) }
        guard extra.validators == validators.all, validators.contains(header.beneficiary) else {
            throw .brokenRule(.qbftValidators)
        }
        try HeaderRules.checkGas(header, parent: parent.header, config: chainConfig)
        try HeaderRules.checkForkFields(header, config: chainConfig)
        try HeaderRules.checkNoWithdrawals(header)
        return extra
    }

    /// The validators of the block after `head`.
    func validators(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> ValidatorSet {
        ValidatorSet(try tally(after: head, chain: chain).validators)
    }

    /// The validators and votes after `head`. A transition replaces the validators and discards the votes, as in Besu. It is
    /// applied here and not stored, because it may be added to the genesis file after `head` was imported.
    ///
    /// - Complexity: one read.
    func tally(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> ValidatorTally {
        if let validators = transitions.first(where: { $0.block == head.number + 1 })?.validators {
            return ValidatorTally(validators: validators)
        }
        let bytes: [UInt8]?
        do throws(StorageError) { bytes = try chain.store.get(head.hash.bytes, in: .consensus) } catch {
            throw .storage(error)
        }
        guard let bytes else {
            guard let extra = head.header.bft else { throw .brokenRule(.qbftFields) }
            return ValidatorTally(validators: extra.validators.sorted())
        }
        do throws(RLPError) { return try ValidatorTally(rlp: bytes) } catch {
            throw .storage(.malformedRecord(.consensus, key: head.hash.bytes, error))
        }
    }
}

extension Header {
    /// The header with only the five elements of QBFT in its extra data. The hash and the seals cover no others.
    fileprivate var stripped: Header {
        guard number > 0, let extra = bft else { return self }
        var known = BFTExtraData(validators: extra.validators)
        known.vanity = extra.vanity
        known.vote = extra.vote
        known.round = extra.round
        known.seals = extra.seals
        var header = self
        header.extraData = known.rlp
        return header
    }
}

extension Block {
    /// The block as it is proposed in a round: with nothing that the round's digest doesn't cover.
    func proposed(in round: UInt64) -> Block { Block(header: header.stripped, body: body).sealed(round: round, []) }
}

extension HeaderRule {
    static let qbftFields = HeaderRule("the extra data, nonce, difficulty and ommers must be valid for QBFT")
    static let qbftValidators = HeaderRule("the block must list its validators, and its proposer must be one of them")
    static let qbftSeals = HeaderRule("a quorum of validators must have sealed the block")
}
