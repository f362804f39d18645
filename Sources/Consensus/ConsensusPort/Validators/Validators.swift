public import EthCrypto
public import Primitives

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

    /// The weight of a validator, at least 1; 0 for other accounts.
    func weight(of account: Address) -> UInt64
}

extension Validators {
    /// Two thirds of the total weight, rounded up. Two quorums share an honest validator while less than a third is faulty.
    public var quorumWeight: UInt64 { totalWeight - totalWeight / 3 }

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

extension Signature {
    /// Recovers the signer of a hash. Returns nil for a high `s`, because anyone can derive that malleated form.
    public func signer(of hash: Hash32) -> Address? { hasLowS ? (try? recover(hash))?.address : nil }
}
