import Logging
import NIOCore
import NIOPosix
import StarlingLibC
import StarlingNodeLists
import StarlingPrimitives

/// The multicast DNS socket, with one channel per interface and address family.
///
/// Other processes may share the port. The channels are bound to the group addresses, so those processes still receive
/// unicast datagrams. The channels follow the machine's interfaces, because a laptop may join its network after
/// the node has started. Messages that an interface couldn't send are repeated.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `home`.
final class MulticastSocket: @unchecked Sendable {
    private static let rebindDelay = TimeAmount.seconds(5)
    /// The number of recent messages that are resent: a query and an announcement.
    private static let maxRecent = 2

    private let host: String
    private let allows: @Sendable (IPAddress) -> Bool
    private let home: any EventLoop
    private let logger: Logger
    private var channels: [Membership: any Channel]
    private var recent: [[UInt8]] = []
    /// The memberships that are new, or on which a message couldn't be sent.
    private var pending: Set<Membership> = []
    private var receive: ((_ datagram: DatagramSocket.Datagram) -> Void)?

    /// A multicast group membership: one address family on one interface.
    private struct Membership: Hashable, Sendable {
        /// The group's address. For IPv6, its zone is the interface.
        let group: Endpoint
        /// The IPv4 address that identifies the interface; nil for IPv6.
        let ip: IPAddress?
        /// An interface that is recreated with the same address has a new index, and must join the group again.
        let interfaceIndex: Int
    }

    private init(
        _ channels: [Membership: any Channel], host: String, allows: @escaping @Sendable (IPAddress) -> Bool,
        on home: any EventLoop, logger: Logger
    ) {
        self.allows = allows
        self.channels = channels
        self.host = host
        self.home = home
        self.logger = logger
    }

    /// - Parameter host: the address that the node listens on. With a single address, only its interface and its family are
    ///   used. The loopback interface has multicast for IPv4 only.
    /// - Parameter allows: whether the admission policy allows an interface's address.
    /// - Throws: the last error, if no interface is usable. If none is up yet and any would do, it only logs a warning.
    static func bind(
        host: String, allows: @escaping @Sendable (IPAddress) -> Bool = { _ in true }, on home: any EventLoop,
        logger: Logger
    ) async throws(BindError) -> MulticastSocket {
        let (channels, failure) = await open(memberships(of: host, allows), on: home, logger: logger)
        if channels.isEmpty, failure == nil, IPAddress(host)?.isUnspecified ?? true {
            logger.warning("no network interface for local discovery (--lan); it will start when one is up")
        } else if channels.isEmpty {
            throw failure
                ?? .failed(
                    .udp, host: host, port: LocalSearch.port,
                    reason: "no interface with that address supports multicast")
        }
        return MulticastSocket(channels, host: host, allows: allows, on: home, logger: logger)
    }

    /// The memberships for a node that listens on `host`.
    private static func memberships(of host: String, _ allows: (IPAddress) -> Bool) -> Set<Membership> {
        let address = IPAddress(host)
        var memberships: Set<Membership> = []
        for device in (try? System.enumerateDevices()) ?? [] {
            guard let ip = device.address.flatMap({ Endpoint($0)?.ip }), allows(ip) else { continue }
            if let address, !address.isUnspecified {
                // The address alone identifies the interface, so the zone is ignored.
                guard ip.withZone(0) == address.withZone(0), ip.isV4 || !ip.isLoopback else { continue }
            } else {
                // A node that listens on 0.0.0.0 can't be reached over IPv6.
                guard device.multicastSupported, !ip.isLoopback, ip.isV4 || address?.isV4 != true else { continue }
            }
            var group = ip.isV4 ? LocalSearch.groupV4 : LocalSearch.groupV6
            group.ip = group.ip.withZone(UInt32(truncatingIfNeeded: device.interfaceIndex))
            memberships.insert(Membership(group: group, ip: ip.isV4 ? ip : nil, interfaceIndex: device.interfaceIndex))
        }
        return memberships
    }

    /// Opens as many of the channels as possible, and returns them with the last error.
    private static func open(
        _ memberships: Set<Membership>, on home: any EventLoop, logger: Logger
    ) async -> (channels: [Membership: any Channel], failure: BindError?) {
        var channels: [Membership: any Channel] = [:]
        var failure: BindError?
        for membership in memberships {
            do {
                channels[membership] = try await open(membership, on: home).get()
            } catch {
                failure = BindError(error, .udp, host: "\(membership.group.ip)", port: membership.group.port)
                logger.debug("no multicast", metadata: ["group": "\(membership.group)", "error": "\(error)"])
            }
        }
        return (channels, failure)
    }

    private static func open(_ membership: Membership, on home: any EventLoop) -> EventLoopFuture<any Channel> {
        DatagramBootstrap(group: home)
            .channelOption(.socketOption(.so_reuseaddr), value: 1)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 9_000))
            .channelOption(.autoRead, value: false)
            .bind(to: SocketAddress(membership.group))
            .flatMap { channel in
                guard let options = channel as? any SocketOptionProvider else {
                    return home.makeFailedFuture(ChannelError.operationUnsupported)
                }
                let joined = membership.ip.map { join($0, options) } ?? join(zone: membership.group.ip.zone, options)
                return joined.map { channel }
                    .flatMapError { error in channel.close().flatMapThrowing { throw error } }
            }
    }

    /// Joins the IPv4 group, for sending and receiving, on the interface with this address.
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

    /// Joins the IPv6 group on the interface with this index.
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

    private func attach(_ added: [Membership: any Channel]) {
        guard let receive else { return }
        for (membership, channel) in added {
            try? channel.pipeline.syncOperations.addHandler(MulticastHandler(receive))
            channel.setOption(.autoRead, value: true).whenFailure { _ in }
            channel.closeFuture.whenComplete { _ in self.handleClose(membership) }
        }
    }

    private func handleClose(_ membership: Membership) {
        guard receive != nil else { return }
        channels[membership] = nil
        pending.remove(membership)
        logger.debug("a multicast socket was closed", metadata: ["group": "\(membership.group)"])
    }

    private func scheduleBinding() {
        home.scheduleTask(in: Self.rebindDelay) { [weak self] in self?.followInterfaces() }
    }

    /// Closes the channels of interfaces that are gone, binds the interfaces that have none, and resends the recent messages
    /// where they are pending.
    private func followInterfaces() {
        guard receive != nil else { return }
        let current = Self.memberships(of: host, allows)
        Self.close(channels.filter { !current.contains($0.key) })
        resendRecent()
        let missing = current.subtracting(channels.keys)
        guard !missing.isEmpty else { return scheduleBinding() }
        Task {
            let opened = await Self.open(missing, on: self.home, logger: self.logger).channels
            self.home.execute {
                guard self.receive != nil else { return Self.close(opened) }
                if self.channels.isEmpty, !opened.isEmpty { self.logger.info("looking for nodes on the local network") }
                self.channels.merge(opened) { $1 }
                self.attach(opened)
                self.pending.formUnion(opened.keys)
                self.resendRecent()
                self.scheduleBinding()
            }
        }
    }

    /// Sends a datagram to the groups on each interface. Called on the home loop.
    func send(_ bytes: [UInt8]) {
        recent = [bytes] + recent.filter { $0 != bytes }.prefix(Self.maxRecent - 1)
        for membership in channels.keys { send(bytes, on: membership) }
    }

    private func resendRecent() {
        for membership in exchange(&pending, with: []) {
            for bytes in recent { send(bytes, on: membership) }
        }
    }

    private func send(_ bytes: [UInt8], on membership: Membership) {
        guard let channel = channels[membership] else { return }
        if !channel.sendDatagram(bytes, to: SocketAddress(membership.group)) { pending.insert(membership) }
    }

    /// Called on the home loop.
    func close() {
        receive = nil
        Self.close(channels)
        channels = [:]
    }

    private static func close(_ channels: [Membership: any Channel]) {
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
