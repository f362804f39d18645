import Starling

/// A vote for the block of a round.
struct Vote: VoteContent, RLPStruct {
    static let kind = "vote"
    var round: UInt64 = 0, block = Hash32(), timestamp: UInt64 = 0
    /// The parent, if it is of the round before: a certificate of this vote makes it final.
    var finalizes = Hash32()
    static var fields: RLPFields<Self> { RLPFields(\.round, \.block, \.timestamp, \.finalizes) }
}

/// A validator gives up a round, and names the round of its highest certificate. With another nonce a topic takes it again.
struct Timeout: VoteContent, RLPStruct {
    static let kind = "timeout"
    var round: UInt64 = 0, certified: UInt64 = 0, nonce: UInt64 = 0
    static var fields: RLPFields<Self> { RLPFields(\.round, \.certified, \.nonce) }
}

/// The proof that a round has begun: a certificate of the round before, or a lower one with the timeouts of the round before.
struct Proof: RLPStruct {
    var certificate = Certificate(Vote()), timeouts: [SignedVote<Timeout>] = []
    static var fields: RLPFields<Self> { RLPFields(\.certificate, \.timeouts) }

    var certified: UInt64 { certificate.content.round }
    var round: UInt64 { max(certified, timeouts.first?.content.round ?? 0) &+ 1 }

    func isValid(_ validators: GenesisValidators) -> Bool {
        guard timeouts.allSatisfy({ $0.content.round == timeouts[0].content.round }) else { return false }
        guard timeouts.allSatisfy({ $0.content.certified <= certified }) else { return false }
        guard timeouts.isEmpty || validators.isQuorum(timeouts) else { return false }
        return certified == 0 || validators.isQuorum(certificate)
    }

    mutating func merge(_ other: Proof) {
        if other.certified > certified { certificate = other.certificate }
        if other.round > round { timeouts = other.timeouts }
        if round == certified &+ 1 { timeouts = [] }
    }
}

/// A block has the proof of its round, builds on the certified block, and is sealed by the round's leader.
struct HotStuffRules: ConsensusRules {
    let validators: GenesisValidators
    var period: UInt64? { validators.period }

    func proof(in header: Header) -> Proof? { try? SealedHeader(header).content() }

    /// What validators sign for a block. The genesis is of round 0.
    func vote(for block: ChainHead) -> Vote {
        var vote = Vote(block: block.hash, timestamp: block.timestamp)
        guard let proof = proof(in: block.header) else { return vote }
        vote.round = proof.round
        if proof.round == proof.certified &+ 1 { vote.finalizes = block.header.parentHash }
        return vote
    }

    func author(of header: Header) -> Address { header.beneficiary }

    func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        BlockProducers(all: validators.accounts, next: validators.accounts, needed: validators.quorum)
    }

    /// The block of the highest round is the head, even if its chain is shorter.
    func isBetter(_ candidate: ChainHead, than current: ChainHead) -> Bool {
        (vote(for: candidate).round, current.hash) > (vote(for: current).round, candidate.hash)
    }

    func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard let sealed = try? SealedHeader(header), let proof: Proof = try? sealed.content() else { return nil }
        guard sealed.author == validators.inTurn(proof.round) else { return nil }
        return sealed.isSealedByAuthor ? sealed.author : nil
    }

    func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        let sealed = try SealedHeader(header), proof = try sealed.content(Proof.self)
        guard plausibleAuthor(of: header, head: parent, chain: chain) != nil else { throw .brokenRule(.leader) }
        guard proof.certificate.content == vote(for: parent) else { throw .brokenRule(.proof) }
        guard proof.isValid(validators) else { throw .brokenRule(.proof) }
        try validators.check(sealed, parent: parent, now: now)
        return VerifiedHeader(author: sealed.author)
    }
}

extension HeaderRule {
    fileprivate static let leader = HeaderRule("the leader of the round has sealed the block")
    fileprivate static let proof = HeaderRule("the parent is certified, and the round has begun")
}
