import NodeLists
import SansIO

/// The nodes that this one finds by DNS: by their host names, in signed lists, and on the local network.
struct DomainNames: Sendable {
    var hosts = NodeNames()
    var lists: ListedNodes
    /// Nil unless the node looks for others on its local network.
    var local: LocalSearch?

    init(_ options: PeerSourceOptions, now: Instant) {
        lists = ListedNodes(options.nodeLists, now: now)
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
