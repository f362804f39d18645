import Logging
import NIOCore
import NIOPosix
import StarlingPrimitives

/// The UDP port of discovery, on the home loop.
///
/// Datagrams are read in batches, because a busy node would lose most of them otherwise. A datagram that the kernel
/// refuses to send, for its destination or for a full buffer, is dropped. NIO closes a socket after a read error, and it
/// is then bound again.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `home`.
final class DatagramSocket: @unchecked Sendable {
    private let home: any EventLoop
    private let host: String
    private let logger: Logger
    let port: UInt16
    /// Set before `open`.
    var faults: FaultBoard?

    private(set) var channel: any Channel
    private var isIPv6: Bool
    private var isClosing = false
    private var faultyDatagrams: FaultyDatagrams?
    fileprivate var sources: ReplySources = .init()
    private var receive: ((_ datagrams: [Datagram]) -> Void)?
    private(set) var received: UInt64 = 0
    private(set) var sent: UInt64 = 0
    private(set) var dropped: UInt64 = 0

    struct Datagram: Sendable {
        let bytes: [UInt8]
        let from: Endpoint
    }

    /// The maximum number of datagrams read with one system call.
    private static let maxBatchSize = 32
    /// The buffer of one datagram, in bytes. Discovery packets have at most 1280 bytes; a longer datagram is
    /// truncated, and then isn't valid.
    private static let datagramBufferBytes = 2048
    private static let kernelBufferBytes: ChannelOptions.Types.SocketOption.Value = 1 << 20
    private static let rebindDelay = TimeAmount.milliseconds(100)

    static func bind(
        host: String, port: UInt16, on home: any EventLoop, logger: Logger
    ) async throws(BindError) -> DatagramSocket {
        do {
            let channel = try await bind(host, port, home).get()
            return DatagramSocket(channel, host: host, port: port, home: home, logger: logger)
        } catch {
            throw BindError(error, .udp, host: host, port: port)
        }
    }

    private static func bind(_ host: String, _ port: UInt16, _ home: any EventLoop) -> EventLoopFuture<any Channel> {
        DatagramBootstrap(group: home)
            .channelOption(.datagramVectorReadMessageCount, value: maxBatchSize)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: maxBatchSize * datagramBufferBytes)
            )
            .channelOption(.socketOption(.so_rcvbuf), value: kernelBufferBytes)
            .channelOption(.socketOption(.so_sndbuf), value: kernelBufferBytes)
            .channelOption(.autoRead, value: false)
            .bind(addressOrName: host, port: Int(port))
    }

    private init(_ channel: any Channel, host: String, port: UInt16, home: any EventLoop, logger: Logger) {
        self.channel = channel
        self.host = host
        self.port = UInt16(channel.localAddress?.port ?? Int(port))
        self.home = home
        self.logger = logger
        isIPv6 = channel.localAddress?.protocol == .inet6
    }

    /// Starts reading. Called on the home loop.
    func open(_ receive: @escaping (_ datagrams: [Datagram]) -> Void) {
        self.receive = receive
        faultyDatagrams = faults.map { FaultyDatagrams($0, on: home) }
        attach()
    }

    /// Called on the home loop.
    func send(_ bytes: [UInt8], to endpoint: Endpoint) {
        guard isSendable(endpoint) else { return dropped += 1 }
        guard let faultyDatagrams else { return transmit(bytes, to: endpoint) }
        faultyDatagrams.pass(bytes.count, to: endpoint) { self.transmit(bytes, to: endpoint) }
    }

    /// Called on the home loop.
    func close() -> EventLoopFuture<Void> {
        isClosing = true
        receive = nil
        return channel.close().flatMapError { _ in self.home.makeSucceededVoidFuture() }
    }

    private func transmit(_ bytes: [UInt8], to endpoint: Endpoint) {
        let address = isIPv6 ? SocketAddress(forIPv6: endpoint) : SocketAddress(endpoint)
        if let ip = sources.source(for: endpoint) {
            let source = (isIPv6 && ip.isV4 ? [UInt8](repeating: 0, count: 10) + [0xff, 0xff] : []) + ip.bytes
            // This fails if the machine has lost the address.
            if channel.sendDatagram(bytes, to: address, from: source) { return sent += 1 }
        }
        if channel.sendDatagram(bytes, to: address) { sent += 1 } else { dropped += 1 }
    }

    private func isSendable(_ endpoint: Endpoint) -> Bool {
        endpoint.port != 0 && !endpoint.ip.isUnspecified && !endpoint.ip.isMulticast
            && endpoint.ip != .v4(.max) && (isIPv6 || endpoint.ip.isV4)
    }

    fileprivate func handle(_ datagrams: [Datagram]) {
        received += UInt64(datagrams.count)
        receive?(datagrams)
    }

    private func attach() {
        do {
            if IPAddress(host)?.isUnspecified == true {
                try channel.syncOptions?.setOption(.receivePacketInfo, value: true)
            }
            try channel.pipeline.syncOperations.addHandler(DatagramHandler(self))
        } catch {
            return handleClose(error)
        }
        channel.closeFuture.whenComplete { _ in self.handleClose(ChannelError.alreadyClosed) }
        channel.setOption(.autoRead, value: true).whenFailure { self.handleClose($0) }
    }

    private func handleClose(_ error: any Error) {
        guard !isClosing else { return }
        logger.debug("the UDP socket was closed; rebinding it", metadata: ["error": "\(error)"])
        home.scheduleTask(in: Self.rebindDelay) { self.rebind() }
    }

    private func rebind() {
        guard !isClosing else { return }
        Self.bind(host, port, home).whenComplete { result in
            switch result {
            case .success(let channel):
                guard !self.isClosing else { return channel.close(promise: nil) }
                self.channel = channel
                self.attach()
            case .failure(let error): self.handleClose(error)
            }
        }
    }
}

/// Collects the datagrams of one batch of reads.
private final class DatagramHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let socket: DatagramSocket
    private var batch: [DatagramSocket.Datagram] = []

    init(_ socket: DatagramSocket) { self.socket = socket }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        guard let from = Endpoint(envelope.remoteAddress) else { return }
        if let address = envelope.metadata?.packetInfo?.destinationAddress, let local = Endpoint(address) {
            socket.sources.received(from: from, at: local.ip)
        }
        batch.append(DatagramSocket.Datagram(bytes: Array(envelope.data.readableBytesView), from: from))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        guard !batch.isEmpty else { return }
        let datagrams = batch
        batch.removeAll(keepingCapacity: true)
        socket.handle(datagrams)
    }

    /// Ignores errors that concern a single datagram, such as a closed port; other errors close the socket.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}
