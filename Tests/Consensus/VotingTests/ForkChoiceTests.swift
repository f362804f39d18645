import Starling
import Testing

/// A driver that makes a block, or decides on one, when a test says so. It has no methods for what `forget` asks for.
private struct Obedient: ConsensusPlugin {
    typealias Message = NoMessages
    typealias JobResult = Bool
    static let name = CapabilityName("obedient", version: 1)
    static let versions: [UInt64] = []

    enum Command {
        case grow
        case setHead(Hash32)
        case declareSafe(Hash32)
        case vote([Hash32: UInt64])
        case forget
        case publish
    }

    struct Rules: ConsensusRules {
        func author(of header: Header) -> Address { header.beneficiary }

        func verify(
            _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
        ) throws(ConsensusError) -> VerifiedHeader { VerifiedHeader(author: header.beneficiary) }

        func isBetter(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore, choice: ForkChoice) -> Bool {
            choice.state as? Bool == true
                ? choice.isHeavier(candidate, than: current, chain: chain)
                : choice.isLonger(candidate, than: current, chain: chain)
        }
    }

    let rules = Rules()
    var chain = ChainPort()
    let producer: Address?

    init?(genesis: Genesis, key: PrivateKey?) { producer = key?.publicKey.address }

    mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: Topic("obedient")) }

    mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .grow:
            let now = node.unixTime.unixSeconds
            chain.build(BlockDraft(parent: chain.head.hash, timestamp: now, author: producer ?? .zero, content: nil))
        case .setHead(let hash): chain.setHead(hash)
        case .declareSafe(let hash): chain.declare(.safe, hash)
        case .vote(let votes):
            (chain.forkChoice.votes, chain.forkChoice.state) = (votes, true)
            chain.chooseHead()
        case .forget:
            node.deadline = node.now + .milliseconds(100)
            node.run("nothing") { true }
            chain.fetch(chain.head.hash)
        case .publish: node.publish([1], on: Topic("obedient"))
        }
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        if case .built(let built, _) = response { chain.commit(built.block) }
    }
}

@Suite("What a driver decides, in whole nodes", .timeLimit(.minutes(1)))
struct ForkChoiceTests {
    private let network: ValidatorNetwork<Obedient>
    /// The only block of node 0.
    private let short: ChainHead

    /// Two nodes that are apart, with branches of one block and of three.
    init() throws {
        network = try ValidatorNetwork(2)
        network.separate(0)
        for index in [0, 1, 1, 1] { Self.tell(network, index, .grow) }
        short = network.head(0)
    }

    private static func tell(_ network: ValidatorNetwork<Obedient>, _ index: Int, _ command: Obedient.Command) {
        network.simulation.handle(.command(Obedient.name, command), at: network.nodes[index])
        network.run(1)
    }

    private func tell(_ index: Int, _ command: Obedient.Command) { Self.tell(network, index, command) }

    /// Node 0 gets the longer branch, by download and by gossip.
    private func meet() throws {
        network.simulation.heal()
        network.run(40)
        tell(1, .grow)
        #expect(try network.head(1).number == 4 && ChainStore(network.nodes[0].store).contains(network.head(1).hash))
    }

    @Test("without a decision the longer branch wins")
    func longer() throws {
        try meet()
        #expect(network.head(0) == network.head(1))
    }

    @Test("the block of setHead stays, and the chain grows on it, until the driver lets the rules choose")
    func setHead() throws {
        tell(0, .setHead(short.hash))
        try meet()
        #expect(network.head(0) == short)
        tell(0, .grow)
        #expect(network.head(0).header.parentHash == short.hash)
        tell(0, .vote([network.head(1).hash: 1]))
        #expect(network.head(0) == network.head(1))
    }

    @Test("a safe block stays against length and votes, also after a restart, and only setHead leaves it")
    func safe() throws {
        tell(0, .declareSafe(short.hash))
        network.simulation.crash(network.nodes[0])
        try network.simulation.restart(network.nodes[0])
        try meet()
        tell(0, .vote([network.head(1).hash: 1]))
        #expect(network.head(0) == short)
        tell(0, .setHead(network.head(1).hash))
        #expect(network.head(0) == network.head(1))
    }

    @Test("the branch with more votes wins, and votes for a block count for its ancestors")
    func votes() throws {
        let (third, second) = (network.head(1).hash, network.head(1).header.parentHash)
        tell(0, .vote([short.hash: 3, third: 2]))
        try meet()
        #expect(network.head(0) == short)
        tell(0, .vote([short.hash: 3, third: 2, second: 2]))
        #expect(network.head(0).hash == third)
        tell(0, .vote([short.hash: .max, third: .max - 2, second: 1, Hash32(): .max]))
        #expect(network.head(0) == short)
    }

    @Test("a method that the driver needs and lacks is reported, once")
    func missingHooks() throws {
        try meet()
        #expect(network.failures(0) == [])
        tell(0, .forget)
        tell(0, .forget)
        tell(1, .publish)
        let hooks = network.failures(0).compactMap { $0.firstMatch(of: /has no method (\w+)/).map { String($0.1) } }
        #expect(hooks.sorted() == ["blockFetched", "deadlineReached", "jobCompleted", "topicMessage"])
    }
}
