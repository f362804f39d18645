import Starling
import Testing

@Suite("Examples/Names", .timeLimit(.minutes(2)))
struct NamesTests {
    private let alice = DevAccounts.address(0)
    private let bob = DevAccounts.address(1)

    private func network(_ plugin: any ConsensusPlugin.Type = Clique.self, validators: Int) throws -> Registry {
        let registry = try Registry(plugin, validators: validators)
        for _ in 0..<validators { try registry.add() }
        registry.settle()
        return registry
    }

    @Test("a network agrees on the registry, whatever its consensus", arguments: ["clique", "qbft", "own"])
    func agreement(consensus: String) throws {
        let plugins: [String: any ConsensusPlugin.Type] = [
            "clique": Clique.self, "qbft": QBFT.self, "own": LeaderConsensus<FirstLeads>.self,
        ]
        let registry = try network(try #require(plugins[consensus]), validators: 4)
        let long = String(repeating: "long value ", count: 100)
        let steps: [(text: String, account: Int, nonce: UInt64, record: String?)] = [
            ("register alice hello there", 0, 0, "\(alice) hello there"),
            ("update alice \(long)", 0, 1, "\(alice) \(long)"),
            ("transfer alice \(bob)", 0, 2, "\(bob) \(long)"),
            ("release alice", 1, 0, nil),
        ]
        for (index, step) in steps.enumerated() {
            #expect(try registry.send(step.text, from: step.account, nonce: step.nonce, at: index) == nil)
            registry.settle()
            for node in registry.nodes { #expect(try registry.lookUp("alice", at: node) == step.record) }
        }
    }

    @Test("the pool refuses a transaction with the registry's reason")
    func refusal() throws {
        let registry = try network(validators: 1)
        try registry.send("register alice hello", from: 0, at: 0)
        registry.settle()
        let reasons = [
            ("register alice mine", "alice is taken by \(alice)"), ("release alice", "alice belongs to \(alice)"),
            ("update bob hello", "bob isn't registered"), ("register Bob", "a name has 1 to 64 of a-z, 0-9, - and ."),
        ]
        for (text, reason) in reasons {
            #expect(try registry.send(text, from: 1, at: 0) == "the executor refuses the transaction: names: \(reason)")
        }
        #expect(registry.nodes[0].chain.status.pendingCount == 0)
    }

    @Test("of two who want a name at once the second fails in its block, and nobody is blamed")
    func race() throws {
        let registry = try network(validators: 3)
        #expect(try registry.send("register x first", from: 0, tip: 3_000_000_000, at: 0) == nil)
        #expect(try registry.send("register x second", from: 1, at: 0) == nil)
        registry.settle()
        #expect(try registry.receipts(at: registry.nodes[2]).map(\.status) == [.succeeded, .failed])
        #expect(try registry.lookUp("x", at: registry.nodes[2]) == "\(alice) first")
        #expect(registry.offences.isEmpty)
    }

    @Test("a reorganization undoes a registration")
    func reorganization() throws {
        // Each side of this consensus goes on, and that of the first leader weighs more.
        let registry = try network(LeaderConsensus<FirstLeads>.self, validators: 2)
        let addresses = registry.nodes.map(\.configuration.key.publicKey.address)
        let (winner, loser) = addresses[0] < addresses[1] ? (0, 1) : (1, 0)
        registry.simulation.setSide(1, of: registry.nodes[0])
        registry.simulation.block(from: 0, to: 1)
        registry.simulation.block(from: 1, to: 0)
        try registry.send("register x winner", from: 0, at: winner)
        try registry.send("register x loser", from: 1, at: loser)
        registry.simulation.run(for: .seconds(10))
        #expect(try registry.lookUp("x", at: registry.nodes[loser]) == "\(bob) loser")
        registry.simulation.heal()
        registry.settle()
        #expect(try registry.lookUp("x", at: registry.nodes[loser]) == "\(alice) winner")
    }

    @Test("a newcomer gets the registry by snap, without executing its transactions")
    func snap() throws {
        let registry = try network(validators: 2)
        // A newcomer executes the first blocks, until their seals have shown that it is behind.
        registry.settle(100)
        let names = (0..<30).map { (name: "name\($0)", value: String(repeating: "v", count: 20 * $0)) }
        for (nonce, entry) in zip(UInt64(0)..., names) {
            try registry.send("register \(entry.name) \(entry.value)", from: 0, nonce: nonce, at: 0)
        }
        registry.settle(160)
        // It couldn't execute any of them.
        let newcomer = try registry.add(Absent(), sync: .snap)
        registry.settle(20)
        #expect(newcomer.events.contains { if case .stateFetched? = $0.ofChain { true } else { false } })
        for entry in names { #expect(try registry.lookUp(entry.name, at: newcomer) == "\(alice) \(entry.value)") }
    }
}

/// A consensus of one's own: the validator with the lowest address makes each block, and another one if that is late.
private enum FirstLeads: LeaderElection {
    static let name = CapabilityName("first", version: 1)

    static func leaders(after parent: ChainHead, among validators: [Address]) -> [Address] { validators.sorted() }
}

/// A registry that never answers.
private struct Absent: Application {
    let name = "names"

    func check(_: [UInt8], from: Address, on: inout ApplicationState) throws(ApplicationError) {
        throw .unavailable("")
    }
    func execute(_: [UInt8], from: Address, on: inout ApplicationState) throws(ApplicationError) {
        throw .unavailable("")
    }
    func query(_: [UInt8], on: inout ApplicationState) throws(ApplicationError) -> [UInt8] { throw .unavailable("") }
}
