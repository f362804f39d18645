import NIOCore
import NIOPosix
import Synchronization

/// A NAT on loopback between one client and a server. It can lose datagrams, and change its outer address.
final class Forwarder: Sendable {
    struct State {
        var forwardsRequests = true
        var forwardsResponses = true
        /// Every datagram with a multiple of this number is lost.
        var lossInterval = Int.max
        /// Longer datagrams are lost.
        var maxLength = Int.max
        var count = 0
        var requests: [ByteBuffer] = []
        var responses: [ByteBuffer] = []
        fileprivate var client: SocketAddress?
        fileprivate var inner: (any Channel)?
        fileprivate var outer: (any Channel)?
    }

    let state = Mutex(State())
    private let server: SocketAddress
    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    init(to port: UInt16) async throws {
        server = try SocketAddress(ipAddress: "127.0.0.1", port: Int(port))
        let inner = try await bind("127.0.0.1", isInner: true)
        state.withLock { $0.inner = inner }
        try await rebind(to: "127.0.0.1")
    }

    var port: UInt16 { UInt16(state.withLock { $0.inner?.localAddress?.port } ?? 0) }
    var outerAddress: SocketAddress? { state.withLock { $0.outer?.localAddress } }

    /// Continues from a new port. The former one is closed.
    func rebind(to host: String) async throws {
        let outer = try await bind(host, isInner: false)
        let former = state.withLock { state in
            defer { state.outer = outer }
            return state.outer
        }
        try await former?.close()
    }

    /// Sends a datagram to the server from the outer address.
    func inject(_ bytes: ByteBuffer) async throws {
        try await state.withLock { $0.outer }?.writeAndFlush(AddressedEnvelope(remoteAddress: server, data: bytes))
    }

    func close() {
        for channel in state.withLock({ [$0.inner, $0.outer] }) { channel?.close(promise: nil) }
    }

    private func bind(_ host: String, isInner: Bool) async throws -> any Channel {
        try await DatagramBootstrap(group: loop)
            .channelOption(.socketOption(.so_rcvbuf), value: 1 << 20)
            .channelInitializer { $0.pipeline.addHandler(Side(forwarder: self, isInner: isInner)) }
            .bind(host: host, port: 0).get()
    }

    private func forward(_ envelope: AddressedEnvelope<ByteBuffer>, isRequest: Bool) {
        let (channel, address) = state.withLock { state -> ((any Channel)?, SocketAddress?) in
            state.count += 1
            if isRequest { state.client = envelope.remoteAddress }
            if isRequest { state.requests.append(envelope.data) } else { state.responses.append(envelope.data) }
            let isForwarded = isRequest ? state.forwardsRequests : state.forwardsResponses
            guard isForwarded, state.count % state.lossInterval != 0, envelope.data.readableBytes <= state.maxLength
            else { return (nil, nil) }
            return isRequest ? (state.outer, server) : (state.inner, state.client)
        }
        guard let channel, let address else { return }
        channel.writeAndFlush(AddressedEnvelope(remoteAddress: address, data: envelope.data), promise: nil)
    }

    private final class Side: ChannelInboundHandler, Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>

        let forwarder: Forwarder
        let isInner: Bool

        init(forwarder: Forwarder, isInner: Bool) { (self.forwarder, self.isInner) = (forwarder, isInner) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            forwarder.forward(unwrapInboundIn(data), isRequest: isInner)
        }
    }
}
