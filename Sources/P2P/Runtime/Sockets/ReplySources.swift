import StarlingDiscovery
import StarlingPrimitives

/// The local address at which each remote node has contacted a wildcard socket.
///
/// By default the kernel uses the route's source address. On a multihomed host this can differ from the address
/// contacted, so the remote node or its NAT drops the reply.
struct ReplySources {
    private struct Entry {
        let local: IPAddress
        /// Looked up with the first reply, so that a flood of unanswered datagrams causes no system calls.
        var usesKernelSource: Bool?
    }

    private var entries: BoundedMap<Endpoint, Entry> = .init(capacity: 1_024)

    mutating func received(from remote: Endpoint, at local: IPAddress) {
        if entries[remote]?.local != local { entries[remote] = Entry(local: local) }
    }

    /// Returns the address to send from; nil to leave it to the kernel.
    mutating func source(for remote: Endpoint) -> IPAddress? {
        guard var entry = entries[remote] else { return nil }
        if entry.usesKernelSource == nil {
            entry.usesKernelSource = entry.local.isLinkLocal || Route.to(remote.ip)?.source == entry.local
            entries[remote] = entry
        }
        return entry.usesKernelSource == true ? nil : entry.local
    }
}
