import NIOCore
import NIOPosix
import Primitives
import StarlingLibC
import StarlingRuntime

/// Why JSON-RPC has no Unix socket, in a sentence.
package struct SocketPathError: Error, Hashable, CustomStringConvertible {
    package let description: String
}

/// The Unix socket for programs of the node's own user.
package struct SocketListener: Sendable {
    private let channel: any Channel
    private let path: String

    /// Replaces a socket that a killed node has left behind.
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
                // Its methods are enabled without --http.api, so only the node's own user may call them.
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

    /// Closes the socket and removes its file. The connections end with the others.
    package func close() async {
        try? await channel.close()
        unlink(path)
    }
}
