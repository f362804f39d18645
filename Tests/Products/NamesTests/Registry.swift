import Starling
import Synchronization
import Testing

@testable import names

/// A simulated network whose chain has the registry of names. The first nodes are its validators.
struct Registry {
    let simulation = Simulation(seed: 1, crypto: .plain)
    private let plugin: any ConsensusPlugin.Type
    private let validators: Int
    private let genesis: Genesis

    init(_ plugin: any ConsensusPlugin.Type = Clique.self, validators: Int) throws {
        let addresses = (0..<validators).map { DevAccounts.nodeKey($0).publicKey.address }.sorted()
        var genesis = Genesis.devnet(signers: addresses, period: 1)
        plugin.configure(&genesis, producers: addresses, period: 1)
        let account = GenesisAccount(balance: UInt256(1_000_000_000_000_000_000))
        genesis.setAlloc((0..<20).map { GenesisAllocation(address: DevAccounts.address($0), account: account) })
        try genesis.addApplications(["names"])
        (self.plugin, self.validators, self.genesis) = (plugin, validators, genesis)
    }

    var nodes: [SimulatedNode] { simulation.nodes }

    /// Adds a node, which is connected to those before it.
    @discardableResult
    func add(_ application: any Application = Names(), sync: SyncMode = .full) throws -> SimulatedNode {
        let (index, key) = (nodes.count, DevAccounts.nodeKey(nodes.count))
        let executor = try ApplicationExecutor([application], genesis: genesis)
        let consensus = plugin.init(genesis: genesis, key: index < validators ? key : nil)
        var configuration = ChainNodeConfiguration(
            key: key, clientID: "node\(index)", genesis: genesis, networkID: genesis.config.chainID,
            consensus: try #require(consensus),
            executor: executor, advertisedIP: .v4(0x0a00_0001 + UInt32(index)), udpPort: 30303, tcpPort: 30303)
        configuration.chain.sync = sync
        configuration.node.discoveryEnabled = false
        configuration.node.staticPeers = nodes.map { node in
            let key = node.configuration.key.publicKey
            return .contact(NodeContact(publicKey: key, ip: node.endpoint.ip, udpPort: 30303, tcpPort: 30303))
        }
        return try simulation.add(configuration)
    }

    /// Gives a node a transaction for the registry, or with `recipient` for another account.
    ///
    /// - Returns: why its pool refuses it; nil if it doesn't.
    @discardableResult
    func send(
        _ text: String, from account: Int, nonce: UInt64 = 0, to recipient: Address? = nil,
        tip: UInt256 = 2_000_000_000,
        at node: Int
    ) throws -> String? {
        let transaction = DynamicFeeTransaction(
            chainID: genesis.config.chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: 30_000_000_000,
            gasLimit: 1_000_000, to: recipient ?? Address(application: "names"), data: Array(text.utf8)
        ).signed(by: DevAccounts.key(account))
        let answer = Answer()
        simulation.handle(.submit(transaction, ReplyTo { new in answer.value.withLock { $0 = new } }), at: nodes[node])
        _ = simulation.run(until: { _ in answer.value.withLock { $0 != nil } }, limit: .seconds(1))
        guard case .failure(let error) = try #require(answer.value.withLock { $0 }) else { return nil }
        return "\(error)"
    }

    private final class Answer: Sendable {
        let value = Mutex<Result<Hash32, PoolError>?>(nil)
    }

    /// What an application answers about a name on the head of a node; nil if it refuses.
    func lookUp(_ name: String, at node: SimulatedNode, by application: any Application = Names()) throws -> String? {
        let head = node.chain.status.head
        var state = try WorldState(after: head.hash, in: ChainStore(node.store))
        let ending = try ApplicationExecutor([application], genesis: genesis).query(
            "names", Array(name.utf8), on: &state, in: BlockContext(head.header, author: .zero))
        guard case .returned(let answer) = ending else { return nil }
        return String(decoding: answer, as: UTF8.self)
    }

    /// The receipts of a node's chain, in order.
    func receipts(at node: SimulatedNode) throws -> [Receipt] {
        let store = ChainStore(node.store)
        return try (0...node.chain.status.head.number).flatMap { number in
            try store.canonicalHash(number).flatMap { try store.receipts($0) } ?? []
        }
    }

    /// Runs for some seconds, and then until all nodes have one head.
    func settle(_ seconds: Int = 4, location: SourceLocation = #_sourceLocation) {
        simulation.run(for: .seconds(seconds))
        let agree = simulation.run(
            until: { Set($0.nodes.map(\.chain.status.head.hash)).count == 1 }, limit: .seconds(120))
        #expect(agree, "\(nodes.map(\.chain.status.head.number))", sourceLocation: location)
    }

    /// All that any node has held against a peer.
    var offences: [Offence] {
        nodes.flatMap(\.events).compactMap {
            if case .peerBook(.offence(_, let offence, _)) = $0 { offence } else { nil }
        }
    }
}
