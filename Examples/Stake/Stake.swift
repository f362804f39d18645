import Starling

/// Proof of stake in the manner of Gasper (Buterin et al., 2020). For each slot a lottery draws who makes a block, with chances as
/// the stakes. Validators vote for their heads, and the votes choose between branches. Votes of two thirds of the stake justify a
/// block, and make its source final if that is of the slot before. Without them the chain grows, but nothing becomes final.
///
/// **Why no height gets two final blocks.** A validator votes once in a slot, so a slot has one justified block at most. It never
/// votes with an earlier source than before. Let a be final by b of the next slot. A block that is justified later shares an honest
/// voter with b. So its source is justified in the slot of a or later, and by induction descends from a.
struct Stake: ConsensusPlugin {
    typealias Message = NoMessages  // Votes go by a topic.
    typealias Event = TwoVotes
    static let name = CapabilityName("stake", version: 1), topic = Topic("stake")
    static let versions: [UInt64] = []
    static let usesWeights = true

    let rules: StakeRules
    var chain = ChainPort()
    private var key: PrivateKey?
    private var votes: VoteTally<Vote>, accused: Set<Address> = []
    /// This validator's last vote, which is on disk before it is sent.
    private var last = Vote(), isSaving = false
    private let record = Record<Vote>("last vote")

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title), validators.period > 0 else { return nil }
        (rules, votes) = (StakeRules(validators: validators), VoteTally(validators))
        if let key, validators.contains(key.publicKey.address) { self.key = key }
    }

    var producer: Address? { key?.publicKey.address }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        node.subscribe(to: Self.topic)
        do { last = try node.records.get(record) ?? last } catch {
            key = nil
            chain.reportFailure("its last vote can't be read: \(error)")
        }
        deadlineReached(&node)
    }

    /// A slot begins.
    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        let (now, period, head) = (node.unixTime, rules.validators.period, chain.head)
        let slot = now.unixSeconds / period
        node.deadline = node.now + (Instant(unixSeconds: (slot + 1) * period) - now)
        chain.forkChoice.votes = votes.weights(since: slot - min(slot, 4), for: \.block)
        chain.chooseHead()
        guard let producer, producer == rules.validators.drawn(slot), !chain.isSyncing else { return }
        guard head.timestamp + period <= slot * period else { return }
        let certificate = votes.certificate(for: rules.vote(for: head)) ?? Certificate(rules.justified(by: head))
        chain.build(BlockDraft(parent: head.hash, timestamp: slot * period, author: producer, content: certificate))
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        if case .built(let built, _) = response, let key { chain.commit(built.block.sealed(by: key)) }
    }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        let justified = rules.justified(by: chain.head)
        if justified.round > 0, justified.block != chain.safe?.hash {
            chain.declare(.safe, justified.block)
            if justified.round == justified.sourceSlot + 1 { chain.declare(.finalized, justified.source) }
        }
        vote(&node)
    }

    private mutating func vote(_ node: inout CapabilityContext<Self>) {
        guard key != nil, !chain.isSyncing, !isSaving else { return }  // Jobs run in any order.
        let (vote, records) = (rules.vote(for: chain.head), node.records)
        guard vote.round > last.round else { return }
        guard vote.sourceSlot >= last.sourceSlot else { return }
        (last, isSaving) = (vote, true)
        node.run("save the vote") { [record] in (try? records.put(record, vote)).map { vote } }
    }

    mutating func jobCompleted(_ saved: Vote?, _ node: inout CapabilityContext<Self>) {
        isSaving = false
        guard let saved, let key else { return chain.reportFailure("its vote can't be saved") }
        let signed = rules.validators.sign(saved, by: key)
        node.publish(signed.rlp, on: Self.topic)
        votes.add(signed)
        vote(&node)
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        guard let vote = try? SignedVote<Vote>(rlp: message.bytes) else { return .reject }
        // A vote of a distant slot would never expire.
        guard vote.content.round <= node.unixTime.unixSeconds / rules.validators.period + 1 else { return .ignore }
        let outcome = votes.add(vote)
        if case .equivocation(let voter, _) = outcome, accused.insert(voter).inserted {
            node.emit(TwoVotes(accused: voter))
        }
        return outcome.verdict
    }
}
