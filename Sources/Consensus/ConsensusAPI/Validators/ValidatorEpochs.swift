public import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
public import StarlingPrimitives
public import StarlingRLP
public import StarlingStorage

/// A validator set that changes at the end of each epoch, according to a schedule, the validators' votes, or a
/// contract.
///
/// In `verify`, look up a header's validators with `validators(after:chain:)`, and return `verified(…)`, whose records
/// carry the set from block to block on each branch. Epoch `e` has the blocks `e * length + 1` to `(e + 1) * length`;
/// epoch 0 has the genesis validators. A change is ignored if it would leave no validator, more than 1,024, or a total
/// weight that overflows 64 bits.
public struct ValidatorEpochs: Sendable {
    /// The source of the next epoch's validators.
    public enum Source: Sendable {
        /// A pure function of the next epoch's number and the current weights.
        case schedule(@Sendable (_ epoch: UInt64, _ weights: [Address: UInt64]) -> [Address: UInt64])
        /// Each proposer may vote for a `ValidatorWeight` in its blocks, and its last vote of the epoch counts. A
        /// change that has a quorum is applied.
        case votes
        /// A contract whose first variables are `address[] validators; mapping(address => uint64) weights;`, in the state before
        /// the last block of the epoch. Nodes need that state, so they must execute all blocks (`--sync full`).
        case contract(Address)
    }

    private struct Ballot: RLPStruct {
        var voter = Address()
        var vote = ValidatorWeight()
        static var fields: RLPFields<Self> { RLPFields(\.voter, \.vote) }
    }

    /// The state stored with each block.
    private struct Entry: RLPStruct {
        /// The block with which the current weights are stored; zero for the genesis weights.
        var changed = Hash32()
        var ballots: [Ballot] = []
        static var fields: RLPFields<Self> { RLPFields(\.changed, \.ballots) }
    }

    private static let entry = Record<Entry>("epoch")
    private static let weights = Record<[ValidatorWeight]>("validators")

    private let first: EpochValidators
    package let length: UInt64
    private let source: Source

    /// - Parameter length: the number of blocks of an epoch; at least 1.
    public init(_ first: GenesisValidators, length: UInt64, source: Source) {
        precondition(length > 0, "an epoch has blocks")
        (self.first, self.length, self.source) = (first.members, length, source)
    }

    /// Returns the validators of the block after `parent`. It reads the store, so an engine must call it in a job.
    ///
    /// - Complexity: two reads, and O(validators).
    public func validators(after parent: ChainHead, chain: ChainStore) throws(ConsensusError) -> EpochValidators {
        try validators(entry(of: parent, chain), chain)
    }

    /// Returns the result of `verify` for an otherwise valid header.
    ///
    /// - Parameter vote: the author's vote, from the header's content; only for `Source.votes`.
    /// - Throws: `unknownAncestor` if the state that the contract is read from is missing.
    public func verified(
        _ header: Header, author: Address, vote: ValidatorWeight? = nil, parent: ChainHead, chain: ChainStore
    ) throws(ConsensusError) -> VerifiedHeader {
        var (verified, hash) = (VerifiedHeader(author: author), header.hash)
        var entry = try entry(of: parent, chain)
        let current = try validators(entry, chain)
        if let vote, case .votes = source, current.contains(author) {
            entry.ballots = entry.ballots.filter { $0.voter != author } + [Ballot(voter: author, vote: vote)]
        }
        if header.number % length == 0 {
            let weights = try next(header.number / length, current, entry.ballots, parent, chain)
            entry.ballots = []
            if let next = EpochValidators(weights, domain: first.domain, faultBound: first.faultBound), next != current
            {
                entry.changed = hash
                let list = next.accounts.map { ValidatorWeight(account: $0, weight: next.weight(of: $0)) }
                verified.put(Self.weights, list, of: hash)
            }
        }
        verified.put(Self.entry, entry, of: hash)
        return verified
    }

    private func entry(of block: ChainHead, _ chain: ChainStore) throws(ConsensusError) -> Entry {
        guard block.number > 0 else { return Entry() }
        guard let entry = try chain.get(Self.entry, of: block.hash) else { throw .unknownAncestor(block.hash) }
        return entry
    }

    private func validators(_ entry: Entry, _ chain: ChainStore) throws(ConsensusError) -> EpochValidators {
        guard !entry.changed.isZero else { return first }
        let list = try chain.get(Self.weights, of: entry.changed) ?? []
        let weights = Dictionary(list.map { ($0.account, $0.weight) }) { first, _ in first }
        guard let validators = EpochValidators(weights, domain: first.domain, faultBound: first.faultBound) else {
            throw .unknownAncestor(entry.changed)
        }
        return validators
    }

    private func next(
        _ epoch: UInt64, _ current: EpochValidators, _ ballots: [Ballot], _ parent: ChainHead, _ chain: ChainStore
    ) throws(ConsensusError) -> [Address: UInt64] {
        switch source {
        case .schedule(let schedule): return schedule(epoch, current.weights)
        case .votes:
            var weights = current.weights
            // Each validator has one ballot, so one vote at most has a quorum.
            for (vote, ballots) in Dictionary(grouping: ballots, by: \.vote)
            where current.isQuorum(ballots, signer: { $0.voter }) {
                weights[vote.account] = vote.weight
            }
            return weights
        case .contract(let address):
            do throws(ExecutionError) {
                var state = try WorldState(after: parent.hash, in: chain)
                return try Self.weights(in: address, &state)
            } catch {
                throw .unknownAncestor(parent.hash)
            }
        }
    }

    /// Reads the weights according to Solidity's storage layout. Empty if there are too many validators, or a weight is
    /// too large.
    private static func weights(
        in contract: Address, _ state: inout WorldState
    ) throws(ExecutionError) -> [Address: UInt64] {
        guard let count = try state.slot(.zero, of: contract).uint64, count <= EpochValidators.maxCount else {
            return [:]
        }
        let start = UInt256(bigEndian: Keccak256.hash(Hash32.zero.bytes))
        var weights: [Address: UInt64] = [:]
        for index in 0..<count {
            let word = try state.slot((start &+ UInt256(index)).bigEndian, of: contract).bigEndian.bytes
            let slot = Keccak256.hash(word + UInt256.one.bigEndian.bytes)
            guard let account = Address(word.suffix(Address.byteCount)),
                let weight = try state.slot(slot, of: contract).uint64
            else { return [:] }
            weights[account] = weight
        }
        return weights
    }
}

/// An account with its current or proposed weight; 0 for a non-validator.
public struct ValidatorWeight: RLPStruct, Hashable, Sendable {
    /// The account.
    public var account = Address()
    /// Its weight.
    public var weight: UInt64 = 0

    public static var fields: RLPFields<Self> { RLPFields(\.account, \.weight) }

    public init() {}
    public init(account: Address, weight: UInt64) { (self.account, self.weight) = (account, weight) }
}
