import Starling

/// A consensus: validators make blocks in strict turn, one a period. If one of them is down, the chain waits for it.
struct Turns: ConsensusPlugin {
    typealias Message = NoMessages  // Validators say nothing to each other but blocks.
    static let name = CapabilityName("turns", version: 1)
    static let versions: [UInt64] = []

    static let methods: [ConsensusMethod] = [
        ConsensusMethod(
            "validators_vote", ["account", "add"], "Votes to add or remove a validator.", changesNode: true)
    ]

    let rules: TurnRules
    var chain = ChainPort()
    let key: PrivateKey?
    /// The operator's vote, which goes into this validator's blocks.
    var vote: ValidatorWeight?

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title) else { return nil }
        let length = genesis.config.sections[Self.title]?["epoch"] ?? 0
        let epochs = length > 0 ? ValidatorEpochs(validators, length: length, source: .votes) : nil
        (rules, self.key) = (TurnRules(validators: validators, epochs: epochs), key)
    }

    var producer: Address? { key?.publicKey.address }

    mutating func started(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    mutating func clockSet(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        let due = Instant(unixSeconds: chain.head.timestamp + rules.validators.period)
        node.deadline = max(node.now, node.now + (due - node.unixTime))
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        // The validators are in the database, which only a job may read.
        node.run("find the leader") { [rules, head = chain.head, store = chain.store] in
            (head.hash, try? rules.validators(after: head, chain: store).inTurn(head.number + 1))
        }
    }

    mutating func jobCompleted(_ turn: (parent: Hash32, leader: Address?), _ node: inout CapabilityContext<Self>) {
        if turn.leader == nil {
            chain.reportFailure("the validators can't be read")
            node.deadline = node.now + .seconds(1)
        }
        guard let producer, turn == (chain.head.hash, producer), !chain.isSyncing else { return }
        let now = node.unixTime.unixSeconds
        chain.build(BlockDraft(parent: chain.head.hash, timestamp: now, author: producer, content: vote))
    }

    mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        do throws(ConsensusCallError) {
            guard rules.epochs != nil else {
                throw .failed("the validators are fixed, because the genesis sets no epoch")
            }
            vote = try ValidatorWeight(account: call.address(0), weight: call.flag(1) ? 1 : 0)
            node.reply(.success(.null), to: call.receiver)
        } catch { node.reply(.failure(error), to: call.receiver) }
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        switch response {
        case .built(let built, _): if let key { chain.commit(built.block.sealed(by: key)) }
        // The reason may be gone a second later, and nobody else would make this block.
        case .notBuilt, .committed(_, _?): node.deadline = node.now + .seconds(1)
        default: break
        }
    }
}

/// What each node checks of a header.
struct TurnRules: ConsensusRules {
    let validators: GenesisValidators
    /// Nil if the validators never change.
    let epochs: ValidatorEpochs?
    var period: UInt64? { validators.period }

    func validators(after parent: ChainHead, chain: ChainStore) throws(ConsensusError) -> any Validators {
        guard let epochs else { return validators }
        return try epochs.validators(after: parent, chain: chain)
    }

    func author(of header: Header) -> Address { header.beneficiary }

    /// The chain stops without any one of the validators.
    func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        (try? validators(after: head, chain: chain)).map {
            BlockProducers(all: $0.accounts, next: [$0.inTurn(head.number + 1)], needed: $0.accounts.count)
        }
    }

    /// Without its parent, a block shows only who has sealed it.
    func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        let leader = try? validators(after: head, chain: chain).inTurn(header.number)
        guard let sealed = try? SealedHeader(header), sealed.author == leader else { return nil }
        return sealed.isSealedByAuthor ? sealed.author : nil
    }

    func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard let author = plausibleAuthor(of: header, head: parent, chain: chain) else {
            throw .brokenRule(HeaderRule("the block is sealed by the validator whose turn it is"))
        }
        let sealed = try SealedHeader(header)
        try validators.check(sealed, parent: parent, now: now)
        guard let epochs else { return VerifiedHeader(author: author) }
        return try epochs.verified(header, author: author, vote: try? sealed.content(), parent: parent, chain: chain)
    }
}

/// A capability: nodes that share it greet each other.
struct Greeting: Capability {
    typealias Event = String
    static let name = CapabilityName("greeting", version: 1)

    struct Message: CapabilityMessage {
        static let reservedIDs: UInt8 = 1
        let id: UInt8 = 0
        let text: String

        init(_ text: String) { self.text = text }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            text = try WireError.decodeList(payload) { (list) throws(RLPError) in
                String(decoding: try list.readBytes(limit: 100), as: UTF8.self)
            }
        }

        func encode(into writer: inout RLPWriter) { writer.list { $0.write(text.utf8) } }
    }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.send(Message("hello"), to: peer)
    }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.emit("\(peer.clientID) says \(message.text)")
    }
}

await StarlingProgram.main(consensus: [Turns.self], capabilities: [Greeting()])
