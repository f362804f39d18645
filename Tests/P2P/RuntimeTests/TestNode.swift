import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

/// Nodes on loopback, each with a chain of its own in memory.
enum TestNode {
    /// A node that listens on any port of 127.0.0.1 and looks for nobody.
    static func configuration(
        _ index: Int, signer: PrivateKey? = nil, genesis: Genesis = .devnet()
    ) throws -> (NodeServiceConfiguration, EthConfiguration) {
        let configured = ChainNodeConfiguration(
            key: DevAccounts.nodeKey(index), clientID: "test/\(index)", genesis: genesis,
            networkID: Genesis.devnetChainID, consensus: try #require(Clique(genesis.config, key: signer)),
            executor: TransferExecutor(), advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        var node = configured.node
        node.discoveryEnabled = false
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        return (configuration, configured.chain)
    }

    static func service(
        _ index: Int, _ change: (inout NodeServiceConfiguration) -> Void = { _ in }
    ) throws -> NodeService {
        let (initial, chain) = try configuration(index)
        var configuration = initial
        change(&configuration)
        return NodeService(configuration: configuration, store: MemoryStore(), hosts: [chain])
    }

    static func service(_ index: Int, signer: PrivateKey?, genesis: Genesis = .devnet()) throws -> NodeService {
        let (configuration, chain) = try configuration(index, signer: signer, genesis: genesis)
        return NodeService(configuration: configuration, store: MemoryStore(), hosts: [chain])
    }

    /// The contact of a running node.
    static func contact(_ service: NodeService) async throws -> NodeContact {
        try await service.snapshot.contact
    }
}

extension AsyncStream where Element == NodeEvent {
    /// The first thing that `find` finds in the events. Waits for it; the test's time limit ends that.
    func first<T>(_ find: (NodeEvent) -> T?) async throws -> T {
        for await event in self {
            if let found = find(event) { return found }
        }
        throw StreamEnded()
    }

    struct StreamEnded: Error {}

    func peerConnected() async throws -> Peer {
        try await first { if case .peerConnected(let peer, _) = $0 { peer } else { nil } }
    }

    func peerDisconnected() async throws -> CloseCause {
        try await first { if case .peerDisconnected(_, let cause) = $0 { cause } else { nil } }
    }

    /// The first event of `Counting` that isn't about its job.
    func counted() async throws -> Counting.Event {
        try await first { event in
            let value = event.event(of: Counting.self)
            if case .jobCompleted? = value { return nil }
            return value
        }
    }
}
