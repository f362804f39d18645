import Starling

/// A consensus that is safe whatever the network does, as long as less than a third of the validators are faulty. It is
/// Streamlet (Chan and Shi, 2020), with the last vote on disk.
///
/// Time is cut into slots of one block period, which validators lead in turn. The leader proposes a block on its head.
/// Validators vote for it by their seal, and a block with the seals of a quorum joins the chain. Of three blocks in three
/// slots in a row, the second is final.
///
/// **Why no height gets two final blocks.** A validator votes once in a slot, and never for a lower block than before. Let b be
/// final, between a and c, and x another block as high as b. With each of a, b and c, x shares an honest voter. So x isn't
/// of their slots. It isn't of an earlier one, since a is lower and came later, nor of a later one, since c is higher.
struct Rotation: ConsensusPlugin, ValidatorMessaging {
    typealias Message = NoMessages  // Validators speak by a topic: blocks are proposals, headers are votes.
    static let name = CapabilityName("rotation", version: 1)
    static let versions: [UInt64] = []
    static let validatorTopic = Topic("rotation")
    static let lastVote = Record<Header>("vote")

    let rules: RotationRules
    var chain = ChainPort()
    private let key: PrivateKey?
    /// The block for which this validator has voted last; nil while it is being saved, because jobs run in any order.
    private var last: Header?
    /// The newest proposal, with the votes for it.
    private var proposal: Block?
    private var seals: [Address: Signature] = [:]
    /// The last three heads.
    private var heads: [ChainHead] = []

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title), validators.period > 0 else { return nil }
        rules = RotationRules(validators: validators)
        self.key = key.flatMap { validators.contains($0.publicKey.address) ? $0 : nil }
    }

    var producer: Address? { key?.publicKey.address }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        do { last = try node.records.get(Self.lastVote) ?? chain.head.header } catch { chain.reportFailure("\(error)") }
        deadlineReached(&node)
    }

    /// A slot begins.
    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        let (now, period) = (node.unixTime, rules.validators.period)
        let start = now.unixSeconds / period * period
        node.deadline = node.now + (Instant(unixSeconds: start + period) - now)
        guard let producer, producer == rules.leader(at: start), !chain.isSyncing else { return }
        chain.build(BlockDraft(parent: chain.head.hash, timestamp: start, author: producer, content: nil))
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        if case .built(let built, _) = response { vote(for: built.block, &node) }
        if case .judged(let block, nil) = response { vote(for: block, &node) }
    }

    private mutating func vote(for block: Block, _ node: inout CapabilityContext<Self>) {
        guard let last, last.timestamp < block.header.timestamp else { return }
        guard last.number <= block.header.number else { return }
        self.last = nil
        let records = node.records
        node.run("save the vote") { (block, (try? records.put(Self.lastVote, block.header)) != nil) }
    }

    mutating func jobCompleted(_ vote: (block: Block, isSaved: Bool), _ node: inout CapabilityContext<Self>) {
        last = vote.block.header
        guard vote.isSaved, let key else { return chain.reportFailure("its vote can't be saved") }
        let own = vote.block.sealed(by: key)
        let isProposal = own.header.beneficiary == producer
        isProposal ? sendToValidators(own.rlp, carrying: own) : sendToValidators(own.header.rlp)
        _ = isProposal ? take(own, &node) : count(own.header)
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        if let vote = try? Header(rlp: message.bytes) { return count(vote) }
        guard let block = try? Block(rlp: message.bytes) else { return .reject }
        return block.number == chain.head.number + 2 ? postpone(message) : take(block, &node)
    }

    private mutating func take(_ block: Block, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        let header = block.header
        guard let sealed = try? SealedHeader(header), sealed.isSealedByAuthor else { return .reject }
        guard sealed.author == rules.leader(at: header.timestamp) else { return .reject }
        guard header.timestamp > proposal?.header.timestamp ?? 0, header.timestamp % rules.validators.period == 0,
            header.parentHash == chain.head.hash,
            (try? rules.validators.check(sealed, parent: chain.head, now: node.unixTime)) != nil
        else { return .ignore }
        (proposal, seals) = (block, [:])
        if key != nil { chain.judge(block) }
        return count(header)
    }

    private mutating func count(_ vote: Header) -> TopicVerdict {
        guard let sealed = try? SealedHeader(vote), let signer = sealed.sealer else { return .reject }
        guard rules.validators.contains(signer) else { return .reject }
        guard vote.number > chain.head.number else { return .ignore }
        guard let proposal, proposal.hash == sealed.hash else { return .accept }
        seals[signer] = sealed.seals[0]
        let all = seals.sorted { $0.key < $1.key }.map(\.value)
        if all.count == rules.validators.quorum { chain.commit(proposal.sealed(all)) }
        return .accept
    }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        guard heads.last?.hash != chain.head.hash else { return }
        heads = heads.suffix(2) + [chain.head]
        let areInARow = zip(heads, heads.dropFirst()).allSatisfy {
            $1.header.parentHash == $0.hash && $1.timestamp == $0.timestamp + rules.validators.period
        }
        if heads.count == 3, areInARow { chain.declare(.finalized, heads[1].hash) }
    }
}
