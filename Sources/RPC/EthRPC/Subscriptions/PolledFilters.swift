import StarlingJSONRPC
import Synchronization

/// A filter that a client polls with `eth_getFilterChanges`.
///
/// It stores a position rather than buffered results, so an abandoned filter costs almost nothing.
struct PolledFilter: Sendable {
    /// The kind of filter. `newHeads` is a block filter, which returns block hashes.
    let subject: Subject
    let filter: LogFilter?
    var place: Place

    /// The client that created the filter, and the size of its request. Both count towards `PolledFilters.Limits`.
    let caller: Caller
    /// The time of the last poll.
    var polled = ContinuousClock.now
    /// Whether a poll is being answered.
    var isBusy = false
}

/// The filters of all clients.
final class PolledFilters: Sendable {
    /// The limits of a server.
    struct Limits {
        /// The time after its last poll at which a filter expires.
        var lifetime = Duration.seconds(300)
        /// Maximum number of filters. One client may have half of them.
        var total = 16_384
        /// Maximum total size in bytes of the requests that created the filters. One client may use half of it.
        var bytes = 32 << 20
    }

    private let limits: Limits
    private let filters = Mutex([String: PolledFilter]())

    init(limits: Limits = Limits()) { self.limits = limits }

    /// - Returns: the filter's id.
    func add(_ filter: PolledFilter) throws(RPCError) -> String {
        try filters.withLock { (filters) throws(RPCError) in
            let now = ContinuousClock.now
            filters = filters.filter { $0.value.polled + limits.lifetime > now }
            // Check all filters against the full limits, and this client's filters against half of them.
            for (share, others) in [
                (1, Array(filters.values)), (2, filters.values.filter { $0.caller.client == filter.caller.client }),
            ] {
                let bytes = others.reduce(filter.caller.bytes) { $0 + $1.caller.bytes }
                guard others.count < limits.total / share, bytes <= limits.bytes / share else {
                    throw .tooManySubscriptions
                }
            }
            let id = SubscriptionID.random()
            filters[id] = filter
            return id
        }
    }

    /// - Returns: whether there was such a filter.
    func remove(_ id: String) -> Bool {
        filters.withLock { filters in
            guard let filter = filters.removeValue(forKey: id) else { return false }
            return filter.polled + limits.lifetime > .now
        }
    }

    /// Returns a filter, and resets its expiry.
    func find(_ id: String) throws(RPCError) -> PolledFilter {
        try filters.withLock { (filters) throws(RPCError) in try poll(id, &filters) }
    }

    /// Polls a filter with `body`, which returns the result and the filter's new position.
    ///
    /// If `body` throws, the position is unchanged. A second concurrent poll returns an empty list.
    func poll(
        _ id: String, _ body: (PolledFilter) async throws(RPCError) -> (text: [UInt8], place: Place)
    ) async throws(RPCError) -> [UInt8] {
        let filter = try filters.withLock { (filters) throws(RPCError) in
            let filter = try poll(id, &filters)
            filters[id]?.isBusy = true
            return filter
        }
        guard !filter.isBusy else { return Array("[]".utf8) }
        do throws(RPCError) {
            let (text, place) = try await body(filter)
            finish(id, at: place)
            return text
        } catch {
            finish(id, at: filter.place)
            throw error
        }
    }

    private func finish(_ id: String, at place: Place) {
        filters.withLock { filters in
            filters[id]?.place = place
            filters[id]?.isBusy = false
        }
    }

    private func poll(_ id: String, _ filters: inout [String: PolledFilter]) throws(RPCError) -> PolledFilter {
        guard var filter = filters.removeValue(forKey: id), filter.polled + limits.lifetime > .now else {
            throw .failed("filter not found")
        }
        filter.polled = .now
        filters[id] = filter
        return filter
    }
}

extension RPCContext {
    var filters: PolledFilters { shared.object { PolledFilters() } }
}
