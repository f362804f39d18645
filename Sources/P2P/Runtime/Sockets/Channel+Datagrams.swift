import CRouters
import NIOCore

extension Channel {
    /// Sends a datagram at once, and returns whether the kernel has accepted it. Called on the channel's event loop.
    ///
    /// Don't use `write` on a UDP channel: SwiftNIO closes the socket after most errors that concern one destination, such
    /// as a firewall rule or a missing route. It can't set a datagram's source either.
    ///
    /// - Parameter source: the bytes of a local address in the socket's family; empty to leave the choice to the kernel.
    func sendDatagram(_ bytes: [UInt8], to address: SocketAddress, from source: [UInt8] = []) -> Bool {
        guard isActive else { return false }
        let isSent = try? pipeline.syncOperations.withUnsafeTransportIfAvailable { (socket: NIOBSDSocket.Handle) in
            address.withSockAddr { starling_datagram_send(socket, source, source.count, $0, $1, bytes, bytes.count) }
        }
        return isSent == true
    }
}
