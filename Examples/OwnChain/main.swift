import Starling

/// A consensus: validators make blocks in strict turn, one a period. If one of them is down, the chain waits for it.
struct Turns: ConsensusPlugin {
    typealias Message = NoMessages  // Validators say nothing to each other but blocks.
    static let name = CapabilityName("turns", version: 1)
    static let versions: [UInt64] = []

    let rules: TurnRules
    var chain = ChainPort()
    let key: PrivateKey?

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title) else { return nil }
        (rules, self.key) = (TurnRules(validators: validators), key)
    }

    var producer: Address? { key?.publicKey.address }

    mutating func started(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    mutating func clockSet(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        let due = Instant(unixSeconds: chain.head.timestamp + rules.validators.period)
        node.deadline = max(node.now, node.now + (due - node.unixTime))
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        guard let producer, producer == rules.author(of: chain.head.number + 1), !chain.isSyncing else { return }
        let now = node.unixTime.unixSeconds
        chain.build(BlockDraft(parent: chain.head.hash, timestamp: now, author: producer, content: nil))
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
    var period: UInt64? { validators.period }

    func author(of number: UInt64) -> Address { validators.inTurn(number) }

    func author(of header: Header) -> Address { header.beneficiary }

    /// The chain stops without any one of the validators.
    func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        BlockProducers(all: validators.accounts, next: [author(of: head.number + 1)], needed: validators.accounts.count)
    }

    /// Without its parent, a block shows only who has sealed it.
    func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard let sealed = try? SealedHeader(header), sealed.author == author(of: header.number) else { return nil }
        return sealed.isSealedByAuthor ? sealed.author : nil
    }

    func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard let author = plausibleAuthor(of: header, head: parent, chain: chain) else {
            throw .brokenRule(HeaderRule("the block is sealed by the validator whose turn it is"))
        }
        try validators.check(SealedHeader(header), parent: parent, now: now)
        return VerifiedHeader(author: author)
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
