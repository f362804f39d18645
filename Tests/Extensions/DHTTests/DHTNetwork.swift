import StarlingBencode
import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork
import Testing

@testable import StarlingDHT

/// DHT nodes in the simulator, each in a public /24 of its own.
final class DHTNetwork {
    let simulation: Simulation
    var random: NodeRandom
    private(set) var running: [SimulatedNode] = []
    private(set) var results: [UInt64: Result<DHTResult, DHTError>] = [:]
    private var requestCount: UInt64 = 0

    init(seed: UInt64 = 1, loss: Double = 0) {
        simulation = Simulation(seed: seed, crypto: .plain)
        simulation.links.loss = loss
        random = NodeRandom(seed: seed, stream: 1 << 40)
        simulation.eventObserver = { [unowned self] _, event in
            guard case .capability(.sockets, DHTEvent.completed(let request, let result)) = event else { return }
            #expect(results.updateValue(result, forKey: request) == nil, "a second result")
        }
    }

    static func endpoint(_ index: Int) -> Endpoint { Endpoint(ip: .v4(0x2200_0001 + UInt32(index) << 8), port: 6881) }

    @discardableResult
    func add(via bootstrap: [Int] = [], isReadOnly: Bool = false, replicates: Bool = true) throws -> SimulatedNode {
        var configuration = NodeConfiguration(
            key: .generate(using: &random), clientID: "dht", advertisedIP: Self.endpoint(simulation.nodes.count).ip,
            udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        var options = DHTOptions(bootstrap: bootstrap.map(Self.endpoint), isReadOnly: isReadOnly)
        options.replicates = replicates
        let host = SocketHostConfiguration(DHTNode(options), files: MemoryFiles())
        let node = try simulation.add(configuration, hosts: [host])
        node.eventLimit = 1
        running.append(node)
        return node
    }

    /// Starts a network whose nodes all bootstrap from the first at once.
    func start(_ count: Int) throws {
        for index in 0..<count { try add(via: index == 0 ? [] : [0]) }
        simulation.run(for: .seconds(60))
    }

    func remove(_ node: SimulatedNode) {
        simulation.crash(node)
        running.removeAll { $0 === node }
    }

    func anyNode() -> SimulatedNode { running[Int.random(in: running.indices, using: &random)] }

    @discardableResult
    func submit(_ action: DHTCommand.Action, at node: SimulatedNode) -> UInt64 {
        requestCount += 1
        simulation.handle(.command(.sockets, DHTCommand(request: requestCount, action)), at: node)
        return requestCount
    }

    @discardableResult
    func perform(_ action: DHTCommand.Action, at node: SimulatedNode) throws -> DHTResult {
        let request = submit(action, at: node)
        _ = simulation.run(until: { _ in results[request] != nil }, limit: .seconds(120))
        return try #require(results[request]).get()
    }

    func holders(of item: DHTItem) -> [Int] { running.filter { $0.dht.server.items[item.key] == item }.map(\.index) }
}

extension SimulatedNode {
    var dht: DHTNode { core.host(SocketHost<DHTNode>.self)?.hosted ?? DHTNode(DHTOptions()) }
}

extension Hash20 {
    init(number: Int) { self.init(sha1Of: Array("\(number)".utf8)[...]) }
}

let signingKey = DHTSigningKey(seed: Array(repeating: 7, count: 32))

func signed(_ text: String, _ sequence: Int64, salt: String = "salt") throws -> DHTItem {
    .signed(try #require(signingKey).sign(Array(text.utf8), salt: Array(salt.utf8), sequence: sequence))
}

let getSigned = DHTCommand.Action.getSigned(publicKey: signingKey?.publicKey ?? Hash32(), salt: Array("salt".utf8))
