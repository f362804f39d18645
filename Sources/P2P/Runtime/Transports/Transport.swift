public import Logging
public import NIOCore
public import StarlingDevP2P
public import StarlingNodeRecord
public import StarlingPrimitives

/// A way to reach peers besides TCP. It delivers one ordered, reliable byte stream per connection, as a SwiftNIO channel.
///
/// The node authenticates and encrypts the stream itself, so a transport needs no keys. Add one to
/// `NodeServiceConfiguration.transports`; Examples/UnixSocket is a complete one.
public protocol Transport: Sendable {
    /// A short lowercase name, such as `quic`. It appears in `admin_peers`, metrics and the dashboard.
    var name: String { get }

    /// The transport's own metrics, which the node adds to its snapshot. Empty by default.
    var namedMetrics: [NamedMetric] { get }

    /// Starts listening. Called once, while the node starts.
    ///
    /// - Throws: an error whose description states the cause and a remedy. The node then doesn't start.
    func start(_ context: TransportContext) async throws

    /// Opens a stream to a node. It is called on an event loop, which may not be the context's, so it must not block.
    ///
    /// The stream's channel must be active, and belong to `TransportContext.eventLoop`. The dialer speaks first, so no
    /// byte arrives before the node has added its handler.
    ///
    /// - Returns: nil if this transport can't reach the node. After nil or a failure, the node tries its next transport,
    ///   and finally TCP.
    func dial(_ contact: NodeContact) -> EventLoopFuture<TransportStream>?

    /// Stops listening, and frees all resources. Called after the node has closed its streams.
    func stop() async
}

extension Transport {
    public var namedMetrics: [NamedMetric] { [] }

    /// By default a transport only accepts connections.
    public func dial(_ contact: NodeContact) -> EventLoopFuture<TransportStream>? { nil }
}

/// One connection of a `Transport`.
public struct TransportStream: Sendable {
    /// Reads and writes `ByteBuffer`s. For backpressure it must honour the `autoRead` option and report `isWritable`.
    public let channel: any Channel
    /// The peer's address, to which the limits per address and the admission policy apply.
    public let remote: Endpoint
    /// Whether the peer is a browser tab. Browsers have their own slots, and are never dialed.
    public var isBrowser: Bool = false
    /// The name to report instead of `Transport.name`, if one transport speaks several protocols.
    package var protocolName: String?
    /// Keying material exported from the stream's own encryption. If it is set, both ends sign it instead of running the
    /// RLPx handshake, and frames aren't encrypted again.
    package var channelBinding: Hash32?

    /// Creates a stream that carries RLPx.
    public init(_ channel: any Channel, remote: Endpoint) { (self.channel, self.remote) = (channel, remote) }
}

/// The node's services for a `Transport`.
public struct TransportContext: Sendable {
    /// The event loop for dialed streams.
    public let eventLoop: any EventLoop
    /// The node's event loops. Accepted streams may use any of them.
    public let group: any EventLoopGroup
    /// The address that the node's TCP listener is bound to.
    public let bindAddress: IPAddress
    /// The time after which a dial should fail.
    public let dialTimeout: Duration
    /// The node's logger.
    public let logger: Logger
    /// Passes an inbound stream to the node, which closes it if it refuses the connection. Call this on the channel's
    /// event loop before it delivers any bytes, for example in a `childChannelInitializer`.
    public let accept: @Sendable (TransportStream) -> Void
    /// Sets entries of the node record (ENR) to RLP values. Nil removes an entry.
    public let advertise: @Sendable (_ entries: [String: [UInt8]?]) -> Void
    /// Whether the node has slots for browser tabs.
    package var admitsBrowsers: Bool = true
    /// Whether the admission policy allows an address. The node checks streams itself; a transport checks its other traffic.
    package var allows: @Sendable (IPAddress) -> Bool = { _ in true }
}
