import Starling

/// HotStuff with a two-chain rule (Jolteon: Gelashvili et al., 2021). Validators lead rounds in turn. A proposal is a block, which
/// the node relays; votes go to the next leader, who puts their certificate into its block. A round without one ends by the
/// timeouts of a quorum. A block is final once a child of the very next round is certified.
///
/// **Why no height gets two final blocks.** A validator votes once in a round, and never after its timeout, so a round has one
/// certificate at most. Let b of round r be final by its child c. A later block has the certificate of the round before it, or
/// timeouts of round r + 1 or later. One of these is by an honest voter of c, who knew the certificate of b. So in both cases the
/// block's parent is certified in round r or later, and by induction descends from b.
struct HotStuff: ConsensusPlugin, ValidatorMessaging {
    typealias Message = PlainMessage
    typealias Event = TwoVotes
    static let name = CapabilityName("hotstuff", version: 1), validatorTopic = Topic("hotstuff")
    static let usesNodeKey = true  // So that validators find the next leader among their peers.

    /// What is on disk before a vote or a timeout is sent: its round, and the highest certificate.
    struct State: RLPStruct {
        var voted: UInt64 = 0, proof = Proof()
        static var fields: RLPFields<Self> { RLPFields(\.voted, \.proof) }
    }

    let rules: HotStuffRules
    var chain = ChainPort()
    private var key: PrivateKey?
    private var state = State(), isSaving = false, proposed: UInt64 = 0
    private var votes: VoteTally<Vote>, timeouts: VoteTally<Timeout>, accused: Set<Address> = []
    private var head = Vote(), timer = (round: UInt64(0), end: Instant.distantFuture)
    private let record = Record<State>("state")

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title) else { return nil }
        (rules, votes, timeouts) = (HotStuffRules(validators: validators), VoteTally(validators), VoteTally(validators))
        if let key, validators.contains(key.publicKey.address) { self.key = key }
    }

    var producer: Address? { key?.publicKey.address }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        state.proof.certificate = Certificate(rules.vote(for: chain.genesis))
        do { state = try node.records.get(record) ?? state } catch {
            key = nil
            chain.reportFailure("its last vote can't be read: \(error)")
        }
        chainChanged(&node)
    }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        if head.block != chain.head.hash, let proof = rules.proof(in: chain.head.header) {
            state.proof.merge(proof)
            let final = proof.certificate.content.finalizes
            if !final.isZero { chain.declare(.finalized, final) }
        }
        head = rules.vote(for: chain.head)
        step(&node)
    }

    mutating func clockSet(_ node: inout CapabilityContext<Self>) { step(&node) }

    /// Does what is due in the present round: it proposes, gives up, or votes.
    private mutating func step(_ node: inout CapabilityContext<Self>) {
        let (proof, round, period) = (state.proof, state.proof.round, rules.validators.period)
        let isLate = timer.round == round && timer.end <= node.now
        if timer.round != round || isLate {
            timer = (round, node.now + .seconds(2 * period + min(round &- proof.certified, 8)))
        }
        node.deadline = timer.end
        if isLate { node.broadcast(PlainMessage(proof)) }  // For peers that are in an earlier round.
        guard let key, !chain.isSyncing else { return }
        if producer == rules.validators.inTurn(round), max(proposed, head.round) < round { propose(key, &node) }
        if isLate {
            let timeout = Timeout(round: round, certified: proof.certified, nonce: node.random.next())
            save(then: rules.validators.sign(timeout, by: key), to: nil, &node)
        }
        guard head.round == round else { return }
        guard state.voted < round else { return }
        save(then: rules.validators.sign(head, by: key), to: rules.validators.inTurn(round + 1), &node)
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) { step(&node) }

    private mutating func propose(_ key: PrivateKey, _ node: inout CapabilityContext<Self>) {
        let (parent, now) = (state.proof.certificate.content, node.unixTime)
        let wait = Instant(unixSeconds: parent.timestamp + rules.validators.period) - now
        guard wait <= .zero else { return node.deadline = min(timer.end, node.now + wait) }
        proposed = state.proof.round
        let author = key.publicKey.address
        chain.build(BlockDraft(parent: parent.block, timestamp: now.unixSeconds, author: author, content: state.proof))
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        if case .built(let built, _) = response, let key { chain.commit(built.block.sealed(by: key)) }
        if case .notBuilt = response { proposed = 0 }  // The parent may still come.
    }

    private mutating func save(then vote: some RLPEncodable, to leader: Address?, _ node: inout CapabilityContext<Self>)
    {
        guard !isSaving else { return }  // Jobs run in any order.
        (isSaving, state.voted) = (true, state.proof.round)
        let (records, message) = (node.records, PlainMessage(vote))
        node.run("save the vote") { [record, state] in (try? records.put(record, state)).map { (message, leader) } }
    }

    mutating func jobCompleted(_ saved: (PlainMessage, Address?)?, _ node: inout CapabilityContext<Self>) {
        isSaving = false
        guard let (message, leader) = saved else { return chain.reportFailure("its vote can't be saved") }
        let peers = node.peers.filter { $0.publicKey.address == leader }
        node.broadcast(message, to: peers)
        if peers.isEmpty, leader != producer { sendToValidators(message.bytes) }
        _ = count(message.bytes, &node)
    }

    mutating func received(_ message: PlainMessage, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard let proof = try? Proof(rlp: message.bytes) else { return _ = count(message.bytes, &node) }
        guard proof.round > state.proof.round || proof.certified > state.proof.certified else { return }
        guard proof.isValid(rules.validators) else { return node.report(.protocolBreach, by: peer) }
        state.proof.merge(proof)
        step(&node)
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        let verdict = count(message.bytes, &node)
        return verdict == .later ? postpone(message) : verdict
    }

    private mutating func count(_ bytes: [UInt8], _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        defer { step(&node) }
        if let vote = try? SignedVote<Vote>(rlp: bytes) {
            guard vote.content.round > state.proof.certified else { return .ignore }
            let outcome = votes.add(vote)
            if case .equivocation(let voter, _) = outcome, accused.insert(voter).inserted {
                node.emit(TwoVotes(accused: voter))
            }
            if let certificate = votes.certificate(for: vote.content) {
                state.proof.merge(Proof(certificate: certificate))
            }
            return outcome.verdict
        }
        guard let timeout = try? SignedVote<Timeout>(rlp: bytes) else { return .reject }
        guard timeout.content.round >= state.proof.round else { return .ignore }
        guard timeout.content.certified <= state.proof.certified else { return .later }  // Nobody can build on it yet.
        guard timeouts.add(timeout) != .stranger else { return .reject }
        if let all = timeouts.quorum(inRound: timeout.content.round) { state.proof.merge(Proof(timeouts: all)) }
        return .accept
    }
}
