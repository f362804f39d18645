public import StarlingBlocks
import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP
public import StarlingSansIO
public import StarlingStorage

/// A static validator set and the block period, as `ConsensusPlugin.configure` writes them into the genesis. Rules for
/// such a chain only need to add who may seal a block, and when.
///
/// Each validator has weight 1, unless the consensus section sets another: `"weight.0x7e5f…": 4`.
public struct GenesisValidators: Validators {
    public let accounts: [Address]
    /// The minimum time between blocks in seconds, at most a day; 0 for no minimum.
    public let period: UInt64
    package let members: EpochValidators
    private let config: ChainConfig

    private static let weightPrefix = "weight."

    /// Reads the validators of a chain.
    ///
    /// - Parameter title: the name of the consensus (`ConsensusPlugin.title`).
    /// - Returns: nil if the genesis selects another consensus, lacks a value, or has an invalid weight or fault bound.
    public init?(_ genesis: Genesis, title: String) {
        let header = genesis.header(stateRoot: .zero)
        guard let period = genesis.config.sections[title]?["period"], period <= 86_400,
            let accounts = header.bft?.validators, let weights = Self.weights(in: genesis, title: title),
            let bound = genesis.config.sections[title].flatMap(FaultBound.init)
        else { return nil }
        // The hash of the genesis block covers neither the chain id, nor the weights, nor the fault bound.
        let identity: [[UInt8]] =
            [
                header.rlp, genesis.config.chainID.rlp, Array(title.utf8), accounts.map { weights[$0] ?? 0 }.rlp,
            ] + (bound == .third ? [] : [bound.divisor.rlp])
        guard let members = EpochValidators(weights, domain: Keccak256.hash(identity.rlp), faultBound: bound) else {
            return nil
        }
        (self.accounts, self.period, self.members, config) = (accounts, period, members, genesis.config)
    }

    /// Writes the validators' weights into a genesis, after `ConsensusPlugin.configure`. Each must be at least 1, and
    /// the total must fit in 64 bits.
    public static func setWeights(_ weights: [Address: UInt64], in genesis: inout Genesis, title: String) {
        var section = genesis.config.sections[title] ?? [:]
        section.numbers = section.numbers.filter { !isWeight($0.key) }
        for (account, weight) in weights { section.numbers["\(weightPrefix)\(account)"] = weight }
        genesis.config.sections[title] = section
    }

    private static func isWeight(_ key: String) -> Bool { key.lowercased().hasPrefix(weightPrefix) }

    /// Whether the consensus section has any weight entry, valid or not.
    static func hasWeights(_ genesis: Genesis, title: String) -> Bool {
        guard let section = genesis.config.sections[title] else { return false }
        return (Array(section.numbers.keys) + section.others.keys).contains(where: isWeight)
    }

    /// Returns each validator's weight; nil if an entry isn't a number, is 0, names a non-validator, or is a duplicate.
    private static func weights(in genesis: Genesis, title: String) -> [Address: UInt64]? {
        guard let section = genesis.config.sections[title], !section.others.keys.contains(where: isWeight),
            let accounts = genesis.header(stateRoot: .zero).bft?.validators
        else { return nil }
        var weights = Dictionary(accounts.map { ($0, UInt64(1)) }) { first, _ in first }
        var named: Set<Address> = []
        for (key, weight) in section.numbers where isWeight(key) {
            guard let account = Address(hex: key.dropFirst(weightPrefix.count)), weight > 0,
                weights.updateValue(weight, forKey: account) != nil, named.insert(account).inserted
            else { return nil }
        }
        return weights
    }

    public var totalWeight: UInt64 { members.totalWeight }
    public var domain: Hash32 { members.domain }
    public var faultBound: FaultBound { members.faultBound }
    public func weight(of account: Address) -> UInt64 { members.weight(of: account) }

    /// Returns the validator for a turn in round-robin order.
    public func inTurn(_ turn: UInt64) -> Address { accounts[Int(turn % UInt64(accounts.count))] }

    /// The number of validators that must agree. Two different blocks can't both reach it while the faulty
    /// validators are within `faultBound`. With weights, use `quorumWeight`.
    public var quorum: Int { Int(faultBound.quorumWeight(of: UInt64(accounts.count))) }

    /// Checks the timestamp of a header against the period and the clock. Call it last: a block that is only too early is kept
    /// until its timestamp.
    ///
    /// - Parameter delay: the seconds that the block must wait beyond the period.
    public func check(
        _ sealed: SealedHeader, parent: ChainHead, delay: UInt64 = 0, now: Instant
    ) throws(ConsensusError) {
        guard sealed.listed.isEmpty || sealed.listed == accounts else { throw .brokenRule(.genesisValidators) }
        try HeaderRules.checkTime(sealed.header, parent: parent, period: period + delay, now: now)
    }

    /// Checks everything but the author, the seals and the difficulty of a header that lists the validators. Call it last: a block
    /// that is only too early is kept until its timestamp.
    ///
    /// - Parameter delay: the seconds that the block must wait beyond the period.
    public func check(
        _ header: Header, parent: ChainHead, delay: UInt64 = 0, now: Instant
    ) throws(ConsensusError) {
        guard header.bft?.validators == accounts else { throw .brokenRule(.genesisValidators) }
        try HeaderRules.checkPossible(header, parent: parent, config: config)
        try HeaderRules.checkTime(header, parent: parent, period: period + delay, now: now)
    }
}

extension HeaderRule {
    /// `GenesisValidators`
    public static let genesisValidators = HeaderRule("the extra data must list the genesis validators")
}
