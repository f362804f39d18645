import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Synchronization
import Testing

/// A driver that asks what a test tells it to, and tells what it is told.
private struct Scripted: ConsensusDriver {
    typealias Message = NoMessages
    typealias Command = ChainRequest

    enum Event: Sendable {
        case changed(head: UInt64, finalized: UInt64?, isSyncing: Bool)
        case response(ChainResponse)
        case ready
    }

    static let name = CapabilityName("scripted", version: 1)
    static let versions: [UInt64] = []

    let rules: CliqueRules
    var chain = ChainPort()
    let producer: Address?

    mutating func started(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        node.emit(.changed(head: chain.head.number, finalized: chain.finalized?.number, isSyncing: chain.isSyncing))
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        node.emit(.response(response))
    }

    mutating func transactionsReady(_ node: inout CapabilityContext<Self>) { node.emit(.ready) }

    /// Sets a timer of as many milliseconds as the node's port, or makes a request for port 0.
    mutating func nodeFound(_ contact: NodeContact, _ node: inout CapabilityContext<Self>) {
        guard contact.tcpPort > 0 else { return chain.requests.append(.setHead(.zero)) }
        node.deadline = node.now + .milliseconds(contact.tcpPort)
    }

    mutating func commandReceived(_ request: ChainRequest, _ node: inout CapabilityContext<Self>) {
        chain.requests.append(request)
    }
}

@Suite("A node's chain, as the driver of its consensus sees it")
struct ConsensusDriverTests {
    private let key: PrivateKey
    private var stage: Stage

    init() throws {
        let signer = try Forge.signer()
        key = signer
        let genesis = try Forge.genesis()
        let rules = try #require(CliqueRules(chainConfig: genesis.config))
        stage = try Stage(genesis) { $0.chain.consensus = Scripted(rules: rules, producer: signer.publicKey.address) }
    }

    private mutating func ask(_ request: ChainRequest) throws -> ChainResponse {
        stage.clear()
        stage.handle(.command(Scripted.name, request))
        let responses = events.compactMap { if case .response(let response) = $0 { response } else { nil } }
        return try #require(responses.first)
    }

    private var events: [Scripted.Event] {
        stage.events.compactMap { if case .capability(_, let event) = $0 { event as? Scripted.Event } else { nil } }
    }

    private var changes: [(head: UInt64, finalized: UInt64?)] {
        events.compactMap { if case .changed(let head, let finalized, false) = $0 { (head, finalized) } else { nil } }
    }

    private mutating func built(on parent: ChainHead, at second: UInt64) throws -> Block {
        var draft = BlockDraft(
            parent: parent.hash, timestamp: Stage.start.unixSeconds - 900 + second, author: key.publicKey.address)
        (draft.beneficiary, draft.difficulty) = (Address(), 2)
        draft.extraData = CliqueHeader.extraData(vanity: [])
        guard case .built(let built, draft) = try ask(.build(draft)) else { throw Unexpected() }
        return CliqueHeader.sealed(built.block, with: key)
    }

    private struct Unexpected: Error {}

    @Test("a block is built, judged, committed, and told of")
    mutating func commit() throws {
        #expect(changes.map(\.head) == [0])
        stage.submit(try Forge.transfer(0), ticket: 1)
        #expect(events.contains { if case .ready = $0 { true } else { false } })
        let genesis = stage.node.ethNode.status.head
        let block = try built(on: genesis, at: 1)
        #expect(block.transactions.count == 1 && stage.head == 0)
        guard case .judged(_, nil) = try ask(.judge(block)) else { throw Unexpected() }
        #expect(stage.head == 0 && changes.isEmpty)
        guard case .committed(_, nil) = try ask(.commit(block)) else { throw Unexpected() }
        #expect(stage.head == 1 && changes.map(\.head) == [1])
        #expect(
            stage.events.contains {
                if case .sealed(let head, 1, inTurn: true)? = $0.ofChain { head.number == 1 } else { false }
            })
    }

    @Test("what is wrong is refused with the reason, and leaves the chain as it is")
    mutating func refused() throws {
        let genesis = stage.node.ethNode.status.head
        let block = try built(on: genesis, at: 1)
        var header = block.header
        header.stateRoot = .zero
        guard case .judged(_, let error?) = try ask(.judge(Block(header: header, body: block.body))) else {
            throw Unexpected()
        }
        #expect(error.reason == .block(.stateRoot))
        let unsealed = CliqueHeader.sealed(block, with: try Stage.key(3))
        guard case .committed(_, let refusal?) = try ask(.commit(unsealed)) else { throw Unexpected() }
        #expect(refusal.reason == .header(.brokenRule(.unauthorizedSigner)) && stage.head == 0)
        var draft = BlockDraft(parent: .zero, timestamp: 0, author: Address())
        draft.allowsEmptyBlock = false
        guard case .notBuilt(.unknownParent, _) = try ask(.build(draft)) else { throw Unexpected() }
    }

    @Test("the driver sets head and finality, and a finalized block stays")
    mutating func finality() throws {
        let genesis = stage.node.ethNode.status.head
        let blocks = [try built(on: genesis, at: 1), try built(on: genesis, at: 2)]
        for block in blocks { _ = try ask(.commit(block)) }
        let other = try #require(blocks.first { $0.hash != stage.node.ethNode.status.head.hash })
        guard case .headSet(_, nil) = try ask(.setHead(other.hash)) else { throw Unexpected() }
        #expect(stage.node.ethNode.status.head.hash == other.hash && changes.map(\.head) == [1])
        guard case .declared(.finalized, _, nil) = try ask(.declare(.finalized, other.hash)) else { throw Unexpected() }
        #expect(changes.map(\.finalized) == [1])
        guard case .headSet(_, let error?) = try ask(.setHead(genesis.hash)) else { throw Unexpected() }
        #expect(error.reason == .finalized)
    }

    @Test("a program outside asks for the same, and gets its answer")
    mutating func outside() throws {
        let answer = Mutex<ChainResponse?>(nil)
        let request = ChainCommand.request(.setHead(.zero), ReplyTo { response in answer.withLock { $0 = response } })
        stage.handle(.command(EthNode.builtIn[0], request))
        guard case .headSet(_, let error?)? = answer.withLock({ $0 }) else { throw Unexpected() }
        #expect(error.reason == .unknownParent(.zero))
    }

    @Test("a command of an unknown type is reported, and doesn't reach the engine")
    mutating func unknownCommand() {
        stage.clear()
        stage.handle(.command(Scripted.name, 42))
        let reported = stage.events.compactMap {
            if case .unknownCommand(let type) = ChainEvent($0) { type } else { nil }
        }
        #expect(reported == ["Int"] && events.isEmpty)
    }

    @Test("only a development chain accepts an impersonated sender")
    mutating func impersonation() async {
        let transfer = LegacyTransaction(nonce: 0, gasPrice: 1, gasLimit: 21_000, to: nil, value: 1)
        let pooled = PooledTransaction(transfer.signed(by: key, chainID: 1))
        await confirmation { refused in
            let submission = Submission(pooled, impersonating: Address(), ReplyTo { if case nil = $0 { refused() } })
            stage.handle(.chain(.submit(submission)))
        }
    }

    @Test("a timer or request that follows from discovery wakes the node", arguments: [0, 3] as [UInt16])
    func nodeFound(port: UInt16) throws {
        var host = try #require(stage.node.chain)
        var kernel = HostContext<any Sendable>(now: stage.now, random: NodeRandom(seed: 1))
        host.take(.nodeFound(NodeContact(publicKey: key.publicKey, ip: .loopback, udpPort: 1, tcpPort: port)), &kernel)
        #expect(host.deadline == stage.now + .milliseconds(port))
    }

    @Test("of too many requests the last are refused")
    mutating func bound() throws {
        stage.holdsJobs = true
        stage.clear()
        for _ in 0..<100 { stage.handle(.command(Scripted.name, ChainRequest.setHead(.zero))) }
        let refused = events.count {
            if case .response(.headSet(_, let error?)) = $0 { error.reason == .queueFull } else { false }
        }
        #expect(refused > 0 && refused < 100)
        try stage.completeAll()
        #expect(events.count { if case .response = $0 { true } else { false } } == 100)
    }
}
