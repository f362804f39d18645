import Discovery
import Primitives

/// The local address at which each remote node has contacted a wildcard socket.
///
/// The kernel sends from the address of the route. On a host with several addresses, that may be another one, and then the remote
/// node or its NAT drops the reply.
struct ReplySources {
    private struct Entry {
        let local: IPAddress
        /// Looked up with the first reply, so that a flood of unanswered datagrams causes no system calls.
        var isOfRoute: Bool?
    }

    private var entries: BoundedMap<Endpoint, Entry> = .init(capacity: 1_024)

    mutating func received(from remote: Endpoint, at local: IPAddress) {
        if entries[remote]?.local != local { entries[remote] = Entry(local: local) }
    }

    /// Returns the address to send from; nil to leave it to the kernel.
    mutating func source(for remote: Endpoint) -> IPAddress? {
        guard var entry = entries[remote] else { return nil }
        if entry.isOfRoute == nil {
            entry.isOfRoute = entry.local.isLinkLocal || Route.to(remote.ip)?.source == entry.local
            entries[remote] = entry
        }
        return entry.isOfRoute == true ? nil : entry.local
    }
}
