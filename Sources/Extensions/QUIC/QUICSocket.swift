import CQUIC
import NIOCore
import NIOPosix
import StarlingPrimitives
import StarlingRuntime

/// The UDP socket. SwiftNIO reads it, and `CQUIC` sends through a descriptor of its own.
///
/// It is `@unchecked Sendable`: `handle` is only used on the channel's event loop.
struct QUICSocket: @unchecked Sendable {
    /// With generic receive offload (GRO), one message holds up to 64 KiB of a peer's packets.
    private static let messageBytes: Int = 1 << 16
    private static let messagesPerRead: Int = 16

    let handle: OpaquePointer
    let channel: any Channel
    let local: Endpoint

    static func bind(_ local: Endpoint, resetKey: Hash32, on loop: any EventLoop) async throws(BindError) -> Self {
        var (key, reader, code): (Hash32, Int32, Int32) = (resetKey, -1, 0)
        guard let handle = quic_socket_open(quic_address(SocketAddress(local)), &key, &reader, &code) else {
            throw BindError(IOError(errnoCode: code, reason: "bind"), .udp, host: "\(local.ip)", port: local.port)
        }
        do {
            let channel: any Channel = try await DatagramBootstrap(group: loop)
                .channelOption(.datagramVectorReadMessageCount, value: messagesPerRead)
                .channelOption(
                    .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: messagesPerRead * messageBytes)
                )
                .channelOption(.receivePacketInfo, value: true)
                .channelOption(.autoRead, value: false)
                .withBoundSocket(reader).get()
            // Kernels before 5.0 have no GRO, and deliver each packet separately.
            if (try? await channel.setOption(.datagramReceiveSegmentSize, value: true).get()) != nil {
                try? await channel.setOption(.datagramReceiveOffload, value: true).get()
            }
            return Self(handle: handle, channel: channel, local: channel.localAddress.flatMap(Endpoint.init) ?? local)
        } catch {
            quic_socket_close(handle)
            throw BindError(error, .udp, host: "\(local.ip)", port: local.port)
        }
    }

    /// Returns the path of a dialed connection, or nil if this socket can't send to the address.
    ///
    /// The kernel chooses the source address for each packet. So if this host's address changes, the peer sees a NAT
    /// rebinding, and the connection continues.
    func path(to remote: Endpoint) -> quic_path? {
        let isDualStack: Bool = !local.ip.isV4 && local.ip.isUnspecified
        guard isDualStack || local.ip.isV4 == remote.ip.isV4, !remote.ip.isUnspecified, !remote.ip.isMulticast else {
            return nil
        }
        guard remote.ip.isLoopback || !local.ip.isLoopback else { return nil }
        let address: SocketAddress = local.ip.isV4 ? SocketAddress(remote) : SocketAddress(forIPv6: remote)
        return quic_path(local: quic_address(SocketAddress(local)), remote: quic_address(address))
    }

    /// Call it once, after all connections have been freed.
    func close() -> EventLoopFuture<Void> {
        channel.close(promise: nil)
        return channel.closeFuture.map { quic_socket_close(handle) }
    }
}

extension quic_address {
    init(_ address: SocketAddress) {
        self.init()
        address.withSockAddr { pointer, size in
            withUnsafeMutableBytes(of: &words) {
                $0.copyMemory(from: UnsafeRawBufferPointer(start: pointer, count: size))
            }
            length = UInt32(size)
        }
    }
}

extension Endpoint {
    init?(_ address: quic_address) {
        // The offsets in sockaddr_in, which has 16 bytes, and in sockaddr_in6. The port follows the family in both.
        let bytes: [UInt8] = withUnsafeBytes(of: address.words) { Array($0) }
        guard let ip = IPAddress(bytes: address.length == 16 ? bytes[4..<8] : bytes[8..<24]) else { return nil }
        self.init(ip: ip.withZone(address.words.6), port: UInt16(bytes[2]) << 8 | UInt16(bytes[3]))
    }
}
