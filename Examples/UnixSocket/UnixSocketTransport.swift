import Foundation
import NIOCore
import NIOPosix
import StarlingP2P
import Synchronization

/// Connects the nodes of one machine over Unix domain sockets. Each node listens in a shared directory, under its node ID.
final class UnixSocketTransport: Transport {
    let name: String = "unix"

    private let directory: String
    private let ownID: NodeID
    private let running: Mutex<(listener: any Channel, context: TransportContext)?> = Mutex(nil)

    /// The node applies its limits per address, and a Unix socket has none.
    private static let remote: Endpoint = Endpoint(ip: .loopback, port: 0)

    init(directory: String, ownID: NodeID) { (self.directory, self.ownID) = (directory, ownID) }

    /// Only a part of the ID, because a socket's path has at most 107 bytes.
    private func path(of id: NodeID) -> String { "\(directory)/\(id.hex.prefix(32)).sock" }

    func start(_ context: TransportContext) async throws {
        let listener: any Channel = try await ServerBootstrap(group: context.group)
            .childChannelInitializer { channel in
                context.accept(TransportStream(channel, remote: Self.remote))
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .bind(unixDomainSocketPath: path(of: ownID), cleanupExistingSocketFile: true).get()
        running.withLock { $0 = (listener, context) }
    }

    /// For a node without a socket in the directory, the connection fails at once, and the node uses TCP.
    func dial(_ contact: NodeContact) -> EventLoopFuture<TransportStream>? {
        guard let context = running.withLock({ $0?.context }) else { return nil }
        return ClientBootstrap(group: context.eventLoop).connectTimeout(TimeAmount(context.dialTimeout))
            .connect(unixDomainSocketPath: path(of: contact.id)).map { TransportStream($0, remote: Self.remote) }
    }

    func stop() async {
        try? await running.withLock { $0.take() }?.listener.close()
        unlink(path(of: ownID))
    }
}
