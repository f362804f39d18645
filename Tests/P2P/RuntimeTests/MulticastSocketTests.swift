import Logging
import NIOCore
import NIOPosix
import StarlingNodeLists
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

/// Multicast DNS with real sockets. `Tests/Interop/dns.py` has whole nodes find each other on networks with one family of
/// addresses only.
@Suite("Multicast on this machine", .timeLimit(.minutes(1)))
struct MulticastSocketTests {
    private static let logger = Logger(label: "test")
    private static let loop = MultiThreadedEventLoopGroup.singleton.next()

    /// Sends a datagram, and returns where it has come from at another socket.
    private func source(on host: String) async throws -> Endpoint? {
        let (sender, receiver) = (
            try await MulticastSocket.bind(host: host, on: Self.loop, logger: Self.logger),
            try await MulticastSocket.bind(host: host, on: Self.loop, logger: Self.logger)
        )
        let message = "starling \(UInt64.random(in: 0...(.max)))"
        let (sources, continuation) = AsyncStream.makeStream(of: Endpoint.self)
        Self.loop.execute {
            receiver.open { if $0.bytes.elementsEqual(message.utf8) { continuation.yield($0.from) } }
            sender.open { _ in }
            sender.send(Array(message.utf8))
        }
        let first = await sources.first { _ in true }
        Self.loop.execute {
            sender.close()
            receiver.close()
        }
        return first
    }

    @Test func overIPv4() async throws {
        #expect(try await source(on: "127.0.0.1") == Endpoint(ip: .loopback, port: LocalSearch.port))
    }

    /// The source names the interface, so the sender can be reached.
    @Test(.enabled(if: linkLocal != nil, "no interface has an address of IPv6"))
    func overIPv6() async throws {
        let address = try #require(Self.linkLocal)
        #expect(address.zone > 0)
        #expect(try await source(on: "\(address)") == Endpoint(ip: address, port: LocalSearch.port))
    }

    private static let linkLocal = (try? System.enumerateDevices())?.lazy
        .filter(\.multicastSupported).compactMap { $0.address.flatMap { Endpoint($0)?.ip } }
        .first { !$0.isV4 && $0.isLinkLocal }

    @Test func anAddressWithoutMulticastIsASentence() async throws {
        for host in ["::1", "192.0.2.1"] {
            await #expect {
                _ = try await MulticastSocket.bind(host: host, on: Self.loop, logger: Self.logger)
            } throws: { "\($0)".contains("no interface") && "\($0)".contains(host) }
        }
    }

    @Test func anInterfaceOutsideTheAllowedRangesIsNotUsed() async throws {
        await #expect(throws: (any Error).self) {
            _ = try await MulticastSocket.bind(
                host: "127.0.0.1", allows: { _ in false }, on: Self.loop, logger: Self.logger)
        }
    }
}
