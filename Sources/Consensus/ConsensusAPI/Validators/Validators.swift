public import StarlingEthCrypto
public import StarlingPrimitives

/// A weighted validator set: `GenesisValidators`, or `EpochValidators` if the set changes.
///
/// It signs and verifies votes, and defines the quorum.
public protocol Validators: Sendable {
    /// The accounts, ascending; at least one.
    var accounts: [Address] { get }
    /// The sum of all weights; at least 1.
    var totalWeight: UInt64 { get }
    /// The signature domain, which prevents replay of a vote on another chain.
    var domain: Hash32 { get }
    /// The share of the weight that may be faulty; less than a third by default.
    var faultBound: FaultBound { get }
    /// The weight that `VoteTally`, certificates and seals need: the total without `faultyWeight`. With the default bound, it is
    /// two thirds of the total, rounded up.
    var quorumWeight: UInt64 { get }

    /// The weight of a validator, at least 1; 0 for other accounts.
    func weight(of account: Address) -> UInt64
}

extension Validators {
    public var faultBound: FaultBound { .third }
    public var quorumWeight: UInt64 { faultBound.quorumWeight(of: totalWeight) }

    /// The greatest faulty weight that the bound allows: a protocol's f.
    public var faultyWeight: UInt64 { faultBound.faultyWeight(of: totalWeight) }

    /// Returns the same validators with another quorum, such as `2 * faultyWeight + 1`, for a tally or a check of signatures.
    ///
    /// - Parameter weight: 0 counts as 1, so that a certificate without signatures never passes.
    public func withQuorum(_ weight: UInt64) -> any Validators {
        CustomQuorum(base: self, quorumWeight: max(1, weight))
    }

    /// The number of validators, taken in this order of their weights, that forms a quorum.
    package func quorumCount(by order: (UInt64, UInt64) -> Bool) -> Int {
        var sum: UInt64 = 0
        return accounts.map(weight).sorted(by: order).count { weight in
            defer { sum += weight }
            return sum < quorumWeight
        }
    }

    /// Whether an account is a validator.
    public func contains(_ account: Address) -> Bool { weight(of: account) > 0 }

    /// Returns the validator for a turn in round-robin order.
    public func inTurn(_ turn: UInt64) -> Address { accounts[Int(turn % UInt64(accounts.count))] }

    /// Returns a validator drawn pseudorandomly in proportion to weight. Anyone can predict the result for any turn.
    ///
    /// - Complexity: O(validators).
    public func drawn(_ turn: UInt64) -> Address {
        let limbs = UInt256(bigEndian: Keccak256.hash(domain.bytes + UInt256(turn).bigEndian.bytes)).limbs
        var ticket = UInt64((UInt128(limbs.1) << 64 | UInt128(limbs.0)) % UInt128(totalWeight))
        for account in accounts {
            guard ticket >= weight(of: account) else { return account }
            ticket -= weight(of: account)
        }
        preconditionFailure("the weights add up to the total")
    }

    /// Signs a vote for this chain.
    public func sign<Content>(_ content: Content, by key: PrivateKey) -> SignedVote<Content> {
        SignedVote(content: content, signature: key.sign(content.digest(in: domain)))
    }

    /// Returns the validator that signed a vote for this chain; nil if no validator did.
    ///
    /// - Complexity: checks one signature.
    public func signer<Content>(of vote: SignedVote<Content>) -> Address? {
        vote.signature.signer(of: vote.content.digest(in: domain)).flatMap { contains($0) ? $0 : nil }
    }

    /// Whether a certificate's signatures form a quorum, with no duplicates and no signers outside the validator set.
    ///
    /// - Complexity: at most one signature check per validator.
    public func isQuorum<Content>(_ certificate: Certificate<Content>) -> Bool {
        let digest = certificate.content.digest(in: domain)
        return isQuorum(certificate.signatures) { $0.signer(of: digest) }
    }

    /// Whether the votes form a quorum, regardless of content, with no duplicates and no signers outside the validator
    /// set.
    ///
    /// - Complexity: at most one signature check per validator.
    public func isQuorum<Content>(_ votes: [SignedVote<Content>]) -> Bool { isQuorum(votes) { signer(of: $0) } }

    package func isQuorum<Item>(_ items: [Item], signer: (Item) -> Address?) -> Bool {
        guard items.count <= accounts.count else { return false }
        var (signers, sum) = (Set<Address>(), UInt64(0))
        for item in items {
            guard let signer = signer(item), contains(signer), signers.insert(signer).inserted else { return false }
            sum += weight(of: signer)
        }
        return sum >= quorumWeight
    }
}

private struct CustomQuorum: Validators {
    let base: any Validators
    let quorumWeight: UInt64

    var accounts: [Address] { base.accounts }
    var totalWeight: UInt64 { base.totalWeight }
    var domain: Hash32 { base.domain }
    var faultBound: FaultBound { base.faultBound }
    func weight(of account: Address) -> UInt64 { base.weight(of: account) }
}

extension Signature {
    /// Recovers the signer of a hash. Returns nil for a high `s`, because anyone can derive that malleated form.
    public func signer(of hash: Hash32) -> Address? { hasLowS ? (try? recover(hash))?.address : nil }
}
