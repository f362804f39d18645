import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage
import StarlingTestIO
import Testing

@Suite("A library program's validator keeps its signed height", .timeLimit(.minutes(1)))
struct SignedHeightTests {
    private let temporary = TemporaryDirectory()
    private var directory: String { temporary.path("data") }
    private let key = DevAccounts.signerKey(0)

    private func configuration(validates: Bool) throws -> ChainNodeConfiguration {
        var genesis = Genesis.devnet(signers: [], timestamp: 1)
        QBFT.configure(&genesis, producers: [key.publicKey.address], period: 1)
        return ChainNodeConfiguration(
            key: DevAccounts.nodeKey(validates ? 0 : 1), clientID: "test", genesis: genesis, networkID: 1,
            consensus: try #require(QBFT(genesis: genesis, key: validates ? key : nil)), executor: TransferExecutor(),
            advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
    }

    private func start(_ node: ChainNodeConfiguration, _ store: MemoryStore) async throws -> NodeService {
        var configuration = NodeServiceConfiguration(node: node.node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: store, hosts: [node.chain])
        try await service.start()
        return service
    }

    private func wait(for block: UInt64, at service: NodeService) async throws {
        while try await service.snapshot.chain?.status.head.number ?? 0 < block {
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Runs the chain's only validator and a follower for two blocks, and returns the path of the height file.
    private func signBlocks() async throws -> String {
        let follower = try await start(configuration(validates: false), MemoryStore())
        var node = try configuration(validates: true)
        node.node.staticPeers = [.contact(try await TestNode.contact(follower))]
        let store = MemoryStore()
        try node.keepSignedHeight(in: directory, for: store)
        let validator = try await start(node, store)
        try await wait(for: 2, at: follower)
        var twin = try configuration(validates: true)
        #expect(throws: SignedHeightError.self) { try twin.keepSignedHeight(in: directory, for: MemoryStore()) }
        for service in [validator, follower] { await service.stop() }
        return try #require(FileManager.default.contentsOfDirectory(atPath: directory).first)
    }

    /// The stopped service may still hold its lock, so the next run gets a copy of the file.
    private func copy(_ name: String, to subdirectory: String) throws -> String {
        let target = "\(directory)/\(subdirectory)"
        try FileManager.default.createDirectory(atPath: target, withIntermediateDirectories: true)
        try FileManager.default.copyItem(atPath: "\(directory)/\(name)", toPath: "\(target)/\(name)")
        return target
    }

    @Test func aFounderWithALostDatabaseWaitsUnlessItIsOverridden() async throws {
        let name = try await signBlocks()
        var services: [NodeService] = []
        for resumeAfter in [nil, UInt64(0)] {
            var node = try configuration(validates: true)
            let store = MemoryStore()
            try node.keepSignedHeight(in: copy(name, to: "\(services.count)"), for: store, resumeAfter: resumeAfter)
            services.append(try await start(node, store))
        }
        try await wait(for: 2, at: services[1])
        #expect(try await services[0].snapshot.chain?.status.head.number == 0)
        for service in services { await service.stop() }
    }
}
