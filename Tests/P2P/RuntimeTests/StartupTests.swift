import Foundation
import NIOCore
import NIOPosix
import StarlingEthNode
import StarlingKeyValue
import StarlingNodeCore
import StarlingRuntime
import StarlingTestIO
import Synchronization
import Testing

@Suite("The startup of a service")
struct StartupTests {
    private final class CountingStore: KeyValueStore {
        private let store = MemoryStore()
        let closings = Atomic(0)

        func get(_ key: [UInt8], in column: Column) -> [UInt8]? { store.get(key, in: column) }
        func write(_ batch: WriteBatch, durable: Bool) { store.write(batch, durable: durable) }
        func snapshot() -> any KeyValueReader { store.snapshot() }
        func close() { closings.add(1, ordering: .relaxed) }

        func scan(
            _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
            _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
        ) {
            store.scan(column, from: start, reverse: reverse, limit: limit, body)
        }
    }

    /// The task runs on the service's executor, so it calls `stop` when `start` first suspends.
    private func stopWhileStarting(_ service: isolated NodeService) async -> Bool {
        let stopping = Task { await service.stop() }
        let hasStarted = (try? await service.start()) != nil
        await stopping.value
        return hasStarted
    }

    @Test func stopDuringStartClosesTheStoreOnce() async throws {
        let store = CountingStore()
        let service = NodeService(configuration: try TestNode.configuration(0).0, store: store)
        let hasStarted = await stopWhileStarting(service)
        let closings = store.closings.load(ordering: .relaxed)
        #expect(!hasStarted && closings == 1)
    }

    @Test func aUnixSocketIsPrivateBeforeItListens() async throws {
        let temporary = TemporaryDirectory()
        let path = temporary.path("socket")
        let descriptor = try PrivateSocket.bound(to: path)
        defer { close(descriptor) }
        var status = stat()
        stat(path, &status)
        #expect(status.st_mode & 0o777 == 0o600)
        let client = try? await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connect(
            unixDomainSocketPath: path
        ).get()
        #expect(client == nil)
    }
}
