import Logging
import NIOCore
import NIOPosix
import NodeLists
import Primitives

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The UDP port of multicast DNS on this machine's interfaces, with a channel for each interface and family of addresses.
///
/// Other programs may use the port at the same time. The channels are bound to the groups, so unicast datagrams still reach
/// those. NIO closes a channel when its interface goes down, or can't send. Then it is bound again, as is each new interface: a
/// laptop finds its network after the start.
///
/// It is `@unchecked Sendable`: all variables are only used on `home`.
final class MulticastSocket: @unchecked Sendable {
    private static let rebindDelay = TimeAmount.seconds(5)
    /// How many of the last messages a new interface gets: a question and an announcement.
    private static let maxRecent = 2

    private let host: String
    private let home: any EventLoop
    private let logger: Logger
    private var channels: [Place: any Channel]
    private var recent: [[UInt8]] = []
    private var receive: ((_ datagram: DatagramSocket.Datagram) -> Void)?

    /// One family of addresses of an interface.
    private struct Place: Hashable, Sendable {
        /// Where messages are sent to. For IPv6, its zone is the interface.
        let group: Endpoint
        /// The interface's address for IPv4, by which the system knows the interface; nil for IPv6.
        let ip: IPAddress?
    }

    private init(_ channels: [Place: any Channel], host: String, on home: any EventLoop, logger: Logger) {
        (self.channels, self.host, self.home, self.logger) = (channels, host, home, logger)
    }

    /// - Parameter host: the address that the node listens on. With a single address, only its interface and its family are
    ///   used. The loopback interface has multicast for IPv4 only.
    /// - Throws: if no interface can be used, with the reason of the last one. If there is none yet, and any would do, that is a
    ///   warning only.
    static func bind(host: String, on home: any EventLoop, logger: Logger) async throws(BindError) -> MulticastSocket {
        let (channels, failure) = await open(places(of: host), on: home, logger: logger)
        if channels.isEmpty, failure == nil, IPAddress(host)?.isUnspecified ?? true {
            logger.warning("no network interface for local discovery (--lan); it will start when one is up")
        } else if channels.isEmpty {
            throw failure
                ?? .failed(
                    .udp, host: host, port: LocalSearch.port,
                    reason: "no interface with that address supports multicast")
        }
        return MulticastSocket(channels, host: host, on: home, logger: logger)
    }

    /// The places for a node that listens on `host`.
    private static func places(of host: String) -> Set<Place> {
        let address = IPAddress(host)
        var places: Set<Place> = []
        for device in (try? System.enumerateDevices()) ?? [] {
            guard let ip = device.address.flatMap({ Endpoint($0)?.ip }) else { continue }
            if let address, !address.isUnspecified {
                // The zone is needless for the address of one interface.
                guard ip.withZone(0) == address.withZone(0), ip.isV4 || !ip.isLoopback else { continue }
            } else {
                // A node that listens on 0.0.0.0 can't be reached over IPv6.
                guard device.multicastSupported, !ip.isLoopback, ip.isV4 || address?.isV4 != true else { continue }
            }
            var group = ip.isV4 ? LocalSearch.groupV4 : LocalSearch.groupV6
            group.ip = group.ip.withZone(UInt32(truncatingIfNeeded: device.interfaceIndex))
            places.insert(Place(group: group, ip: ip.isV4 ? ip : nil))
        }
        return places
    }

    /// Opens what can be opened of these places. The failure is the last one.
    private static func open(
        _ places: Set<Place>, on home: any EventLoop, logger: Logger
    ) async -> (channels: [Place: any Channel], failure: BindError?) {
        var channels: [Place: any Channel] = [:]
        var failure: BindError?
        for place in places {
            do {
                channels[place] = try await open(place, on: home).get()
            } catch {
                failure = BindError(error, .udp, host: "\(place.group.ip)", port: place.group.port)
                logger.debug("no multicast", metadata: ["group": "\(place.group)", "error": "\(error)"])
            }
        }
        return (channels, failure)
    }

    private static func open(_ place: Place, on home: any EventLoop) -> EventLoopFuture<any Channel> {
        DatagramBootstrap(group: home)
            .channelOption(.socketOption(.so_reuseaddr), value: 1)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 9_000))
            .channelOption(.autoRead, value: false)
            .bind(to: SocketAddress(place.group))
            .flatMap { channel in
                guard let options = channel as? any SocketOptionProvider else {
                    return home.makeFailedFuture(ChannelError.operationUnsupported)
                }
                let joined = place.ip.map { join($0, options) } ?? join(zone: place.group.ip.zone, options)
                return joined.map { channel }
                    .flatMapError { error in channel.close().flatMapThrowing { throw error } }
            }
    }

    /// Sends to and receives from the group of IPv4 on the interface with this address.
    private static func join(_ ip: IPAddress, _ options: any SocketOptionProvider) -> EventLoopFuture<Void> {
        // The system's structures have addresses in network byte order: `in_addr`, and `ip_mreq`, which is the group and the
        // interface. NIO's `joinGroup` refuses the loopback interface.
        let interface = ip.bytes.withUnsafeBytes { $0.loadUnaligned(as: in_addr.self) }
        let membership = (LocalSearch.groupV4.ip.bytes + ip.bytes).withUnsafeBytes {
            $0.loadUnaligned(as: UInt64.self)
        }
        return options.setIPMulticastIF(interface)
            .flatMap { options.unsafeSetSocketOption(level: .ip, name: .ip_add_membership, value: membership) }
    }

    /// The same for the group of IPv6 on the interface with this index.
    private static func join(zone: UInt32, _ options: any SocketOptionProvider) -> EventLoopFuture<Void> {
        var membership = ipv6_mreq()
        withUnsafeMutableBytes(of: &membership.ipv6mr_multiaddr) {
            $0.copyBytes(from: LocalSearch.groupV6.ip.bytes)
        }
        membership.ipv6mr_interface = numericCast(zone)
        let request = membership
        return options.setIPv6MulticastIF(zone)
            .flatMap { options.unsafeSetSocketOption(level: .ipv6, name: .ipv6_join_group, value: request) }
    }

    /// Starts reading. Called on the home loop.
    func open(_ receive: @escaping (_ datagram: DatagramSocket.Datagram) -> Void) {
        self.receive = receive
        attach(channels)
        scheduleBinding()
    }

    private func attach(_ added: [Place: any Channel]) {
        guard let receive else { return }
        for (place, channel) in added {
            try? channel.pipeline.syncOperations.addHandler(MulticastHandler(receive))
            channel.setOption(.autoRead, value: true).whenFailure { _ in }
            channel.closeFuture.whenComplete { _ in self.lost(place) }
        }
    }

    private func lost(_ place: Place) {
        guard receive != nil else { return }
        channels[place] = nil
        logger.debug("the multicast socket was closed; rebinding it", metadata: ["group": "\(place.group)"])
    }

    private func scheduleBinding() {
        home.scheduleTask(in: Self.rebindDelay) { [weak self] in self?.bindMissing() }
    }

    /// Binds the port on the interfaces where it isn't, and sends there what the others have got.
    private func bindMissing() {
        guard receive != nil else { return }
        let missing = Self.places(of: host).subtracting(channels.keys)
        guard !missing.isEmpty else { return scheduleBinding() }
        Task {
            let opened = await Self.open(missing, on: self.home, logger: self.logger).channels
            self.home.execute {
                guard self.receive != nil else { return Self.close(opened) }
                if self.channels.isEmpty, !opened.isEmpty { self.logger.info("looking for nodes on the local network") }
                self.channels.merge(opened) { $1 }
                self.attach(opened)
                for bytes in self.recent { Self.send(bytes, to: opened) }
                self.scheduleBinding()
            }
        }
    }

    /// Sends a datagram to the groups on each interface. Called on the home loop.
    func send(_ bytes: [UInt8]) {
        recent = [bytes] + recent.filter { $0 != bytes }.prefix(Self.maxRecent - 1)
        Self.send(bytes, to: channels)
    }

    private static func send(_ bytes: [UInt8], to channels: [Place: any Channel]) {
        for (place, channel) in channels {
            let data = channel.allocator.buffer(bytes: bytes)
            channel.writeAndFlush(
                AddressedEnvelope(remoteAddress: SocketAddress(place.group), data: data), promise: nil)
        }
    }

    /// Called on the home loop.
    func close() {
        receive = nil
        Self.close(channels)
        channels = [:]
    }

    private static func close(_ channels: [Place: any Channel]) {
        for channel in channels.values { channel.close(promise: nil) }
    }
}

private final class MulticastHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let receive: (DatagramSocket.Datagram) -> Void

    init(_ receive: @escaping (DatagramSocket.Datagram) -> Void) { self.receive = receive }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        guard let from = Endpoint(envelope.remoteAddress) else { return }
        receive(DatagramSocket.Datagram(bytes: Array(envelope.data.readableBytesView), from: from))
    }

    /// Ignores errors that concern a single datagram; other errors close the socket.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}
