/// The path of a Unix socket, in the form that `bind` and `connect` take.
package struct UnixSocketAddress {
    /// The maximum length of a path in bytes, without the terminating zero.
    package static let maxPathBytes: Int = MemoryLayout.size(ofValue: sockaddr_un().sun_path) - 1

    private var address: sockaddr_un = sockaddr_un()

    /// Returns nil if the path is longer than `maxPathBytes`.
    package init?(path: String) {
        guard path.utf8.count <= Self.maxPathBytes else { return nil }
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
    }

    /// Binds a socket to this address. After a failure, `errno` has the reason.
    package func bindSocket(_ descriptor: Int32) -> Bool { withAddress { bind(descriptor, $0, $1) } == 0 }

    /// Connects a socket to this address. After a failure, `errno` has the reason.
    package func connectSocket(_ descriptor: Int32) -> Bool { withAddress { connect(descriptor, $0, $1) } == 0 }

    private func withAddress(_ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
        withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                body($0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
    }
}
