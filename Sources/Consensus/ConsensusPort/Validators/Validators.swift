public import EthCrypto
public import Primitives

/// The validators of a block, each with a weight: `GenesisValidators`, or `EpochValidators` if they change.
///
/// They sign and check votes, and say what a quorum is.
public protocol Validators: Sendable {
    /// The accounts, ascending; at least one.
    var accounts: [Address] { get }
    /// The sum of all weights; at least 1.
    var totalWeight: UInt64 { get }
    /// Identifies the chain in signatures, so that a vote counts in no other.
    var domain: Hash32 { get }

    /// The weight of a validator, at least 1; 0 for other accounts.
    func weight(of account: Address) -> UInt64
}

extension Validators {
    /// Two thirds of the total weight, rounded up. Two quorums share an honest validator while less than a third is faulty.
    public var quorumWeight: UInt64 { totalWeight - totalWeight / 3 }

    /// Whether an account is a validator.
    public func contains(_ account: Address) -> Bool { weight(of: account) > 0 }

    /// The validator whose turn it is, if each has one turn after the other.
    public func inTurn(_ turn: UInt64) -> Address { accounts[Int(turn % UInt64(accounts.count))] }

    /// The winner of a lottery in which chances are as the weights. Everybody can compute it for any turn in advance.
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

    /// The validator who has signed a vote for this chain; nil if none has.
    ///
    /// - Complexity: checks one signature.
    public func signer<Content>(of vote: SignedVote<Content>) -> Address? {
        vote.signature.signer(of: vote.content.digest(in: domain)).flatMap { contains($0) ? $0 : nil }
    }

    /// Whether a quorum has signed a certificate: each validator once at most, and nobody else.
    ///
    /// - Complexity: checks a signature for each validator at most.
    public func isQuorum<Content>(_ certificate: Certificate<Content>) -> Bool {
        let digest = certificate.content.digest(in: domain)
        return isQuorum(certificate.signatures) { $0.signer(of: digest) }
    }

    /// Whether a quorum has signed votes, whatever they say: each validator one at most, and nobody else.
    ///
    /// - Complexity: checks a signature for each validator at most.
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
    /// The account that has signed a hash. Nil for a high `s`: anybody can make that second form of a signature.
    public func signer(of hash: Hash32) -> Address? { hasLowS ? (try? recover(hash))?.address : nil }
}
