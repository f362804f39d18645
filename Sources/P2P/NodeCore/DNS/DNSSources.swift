import StarlingNodeLists
import StarlingSansIO

/// The DNS-based peer sources: host names, signed node lists (EIP-1459) and multicast DNS.
struct DNSSources: Sendable {
    var hosts = HostNames()
    var lists: NodeListCrawler
    /// Nil if local network discovery is disabled.
    var local: LocalSearch?

    init(_ options: PeerSourceOptions, now: Instant) {
        lists = NodeListCrawler(options.nodeLists, now: now)
        local = options.localNetwork ? LocalSearch(now: now) : nil
    }

    /// The time of the next lookup, timeout or datagram. It is read after each input, so it avoids allocations.
    var deadline: Instant? {
        var earliest = hosts.deadline ?? .distantFuture
        if let deadline = lists.deadline { earliest = min(earliest, deadline) }
        if let deadline = local?.deadline { earliest = min(earliest, deadline) }
        return earliest < .distantFuture ? earliest : nil
    }
}
