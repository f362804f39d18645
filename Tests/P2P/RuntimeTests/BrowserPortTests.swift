import NIOCore
import NIOPosix
import StarlingAdmission
import StarlingBrowserPeers
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
import Testing

@Suite(.timeLimit(.minutes(1)))
struct BrowserPortTests {
    @Test(arguments: [("127.0.0.0/8", true), ("10.0.0.0/8", false)])
    func filesAreServedOnlyToAllowedAddresses(range: String, isServed: Bool) async throws {
        var rules = AdmissionRules()
        rules.networks = [try #require(AddressRange(range))]
        let transport = BrowserTransport(port: 0) { Array("{}".utf8) }
        let node = try TestNode.service(0) {
            $0.transports = [transport]
            $0.node.browsers = BrowserOptions()
            $0.node.admission = AdmissionOptions(policy: rules, network: .zero)
        }
        try await node.start()
        let response = try? await Self.get("/node.json", port: Int(transport.port ?? 0))
        #expect((response?.hasPrefix("HTTP/1.1 200") ?? false) == isServed)
        rules.networks = [try #require(AddressRange(isServed ? "10.0.0.0/8" : "127.0.0.0/8"))]
        try await node.setAdmissionPolicy(rules)
        let afterChange = try? await Self.get("/node.json", port: Int(transport.port ?? 0))
        #expect((afterChange?.hasPrefix("HTTP/1.1 200") ?? false) != isServed)
        await node.stop()
    }

    private static func get(_ path: String, port: Int) async throws -> String {
        let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
        return try await client.executeThenClose { input, output in
            try await output.write(ByteBuffer(string: "GET \(path) HTTP/1.1\r\nHost: localhost\r\n\r\n"))
            for try await bytes in input { return String(buffer: bytes) }
            return ""
        }
    }
}
