import NIOCore
import NIOHTTP1
import StarlingHTTP
import StarlingPrimitives
public import StarlingRuntime
import Synchronization

/// Accepts browser tabs as peers, over WebSocket on a TCP port of its own. The same port serves the JavaScript peer and its
/// demo page.
///
///     configuration.node.browsers = BrowserOptions()
///     configuration.transports = [BrowserTransport(port: 30380)]
///
/// Tabs run on the HTTP servers' event loops, so their handshakes and encryption don't delay other peers.
public final class BrowserTransport: Transport {
    /// `websocket`.
    public let name: String = "websocket"

    /// The maximum size of one WebSocket message from a tab. RLPx frames may span messages.
    private static let maxMessageBytes: Int = 1 << 20
    /// The limits for connections that haven't been upgraded yet.
    private static let limits: HTTPListener.Limits = HTTPListener.Limits(
        maxConnections: 256, maxHeldBytes: 16 << 20, progress: RequestProgress.Limits(idle: .seconds(10)))

    private let requestedPort: UInt16
    private let nodeInfo: (@Sendable () -> [UInt8])?
    private let listener: Mutex<HTTPListener?> = Mutex(nil)

    /// Creates a transport that listens on the node's address.
    ///
    /// - Parameters:
    ///   - port: 0 chooses a free one.
    ///   - nodeInfo: returns the JSON for `/node.json`, from which the demo page learns the node's key and chain.
    public init(port: UInt16, nodeInfo: (@Sendable () -> [UInt8])? = nil) {
        (requestedPort, self.nodeInfo) = (port, nodeInfo)
    }

    /// The bound port; nil unless the node is running.
    public var port: UInt16? { listener.withLock { $0.map { UInt16(clamping: $0.port) } } }

    /// Binds the port.
    ///
    /// - Throws: `BindError`, or an error if `NodeConfiguration.browsers` is nil.
    public func start(_ context: TransportContext) async throws {
        guard context.admitsBrowsers else { throw NoBrowserSlots() }
        let service: HTTPService = HTTPService(
            maxBodyBytes: 0, now: HTTPService.systemTime,
            plan: { [nodeInfo] request in
                guard WebSocketUpgrade.isWanted(by: request) else {
                    return BrowserFiles.plan(request, nodeInfo: nodeInfo)
                }
                return Self.upgrade(request, accept: context.accept)
            })
        let host: String = context.bindAddress.description
        do {
            let opened: HTTPListener = try await HTTPListener.open(
                host: host, port: Int(requestedPort), service, Self.limits, context.logger,
                allows: { address in address.flatMap { Endpoint($0) }.map { context.allows($0.ip) } ?? false },
                onPause: {}, onFull: {})
            listener.withLock { $0 = opened }
        } catch {
            throw BindError(error, .tcp, host: host, port: requestedPort)
        }
    }

    /// Closes the port.
    public func stop() async { await listener.withLock { $0.take() }?.close() }

    /// Any origin may connect: a tab gets no more than any other peer does.
    private static func upgrade(_ request: HTTPRequest, accept: @escaping @Sendable (TransportStream) -> Void)
        -> HTTPPlan
    {
        guard request.path == "/rlpx" else {
            return .respond(HTTPResponse(.notFound, text: "peers connect to /rlpx; JSON-RPC is on --http.port\n"))
        }
        if let refusal = WebSocketUpgrade.refusal(of: request) { return .respond(refusal) }
        return .handOver(maxMessageBytes: maxMessageBytes) { channel in
            guard let remote = channel.remoteAddress.flatMap({ Endpoint($0) }) else {
                return channel.close(promise: nil)
            }
            var stream: TransportStream = TransportStream(channel, remote: remote)
            stream.isBrowser = true
            accept(stream)
        }
    }
}

private struct NoBrowserSlots: Error, CustomStringConvertible {
    let description: String = "the node has no slots for tabs; set NodeConfiguration.browsers"
}
