import NIOCore
import NIOPosix
import StarlingLibC
import StarlingPrimitives
import StarlingRuntime

/// The reason why the IPC socket can't be opened.
package struct SocketPathError: Error, Hashable, CustomStringConvertible {
    package let description: String
}

/// The IPC listener: a Unix socket that only the node's own user can connect to.
package struct SocketListener: Sendable {
    private let channel: any Channel
    private let path: String

    /// Starts listening at `path`. A stale socket file of a killed node is replaced.
    package static func open(
        at path: String, _ service: StreamService, in connections: OpenConnections
    ) async throws(SocketPathError) -> SocketListener {
        let maxPathBytes = UnixSocketAddress.maxPathBytes
        guard path.utf8.count <= maxPathBytes else {
            throw SocketPathError(
                description:
                    "\(path) is too long for a socket: it has \(path.utf8.count) bytes, and the limit is \(maxPathBytes)"
            )
        }
        let group: MultiThreadedEventLoopGroup = ServerLoop.group
        if let other = try? await ClientBootstrap(group: group).connect(unixDomainSocketPath: path).get() {
            try? await other.close()
            throw SocketPathError(description: "another process is listening at \(path)")
        }
        do {
            let channel = try await ServerBootstrap(group: group)
                .childChannelOption(.allowRemoteHalfClosure, value: true)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture { try accept(channel, service, connections) }
                }
                // IPC enables methods without --http.api, so only the node's own user may connect.
                .withBoundSocket(PrivateSocket.bound(to: path)).get()
            return SocketListener(channel: channel, path: path)
        } catch {
            throw SocketPathError(description: "can't listen at \(path): \(SocketFailure.describe(error))")
        }
    }

    private static func accept(
        _ channel: any Channel, _ service: StreamService, _ connections: OpenConnections
    ) throws {
        let load = StreamLoad(channel, connections.enter(channel, now: RequestWatch.now), in: connections)
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(SocketConnection(service, load))
        try pipeline.addHandler(CallStream(service, for: .unspecified, load))
    }

    /// Stops listening, and removes the socket file. `OpenConnections.end` closes the connections.
    package func close() async {
        try? await channel.close()
        unlink(path)
    }
}
