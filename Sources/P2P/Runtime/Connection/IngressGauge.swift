import Synchronization

/// The size of one connection's events that were passed to the owner and aren't handled yet.
///
/// The connection's event loop adds to it, the owner's subtracts. This takes no message between the loops, unless the
/// gauge was full: then the connection has to be woken.
final class IngressGauge: Sendable {
    /// The limit in bytes, which one batch may exceed.
    private let limit: Int
    private let unhandledBytes = Atomic<Int>(0)
    private let isWaiting = Atomic<Bool>(false)

    init(limit: Int) { self.limit = limit }

    /// Whether another batch may be passed on. If not, a later `subtract` returns true once when capacity is freed.
    func hasCapacity() -> Bool {
        if unhandledBytes.load(ordering: .sequentiallyConsistent) < limit { return true }
        isWaiting.store(true, ordering: .sequentiallyConsistent)
        // The owner may have subtracted in the meantime, before `isWaiting` was set.
        guard unhandledBytes.load(ordering: .sequentiallyConsistent) < limit else { return false }
        isWaiting.store(false, ordering: .sequentiallyConsistent)
        return true
    }

    func add(_ bytes: Int) { unhandledBytes.add(bytes, ordering: .sequentiallyConsistent) }

    /// Returns whether the connection waits and must be woken.
    func subtract(_ bytes: Int) -> Bool {
        let left = unhandledBytes.subtract(bytes, ordering: .sequentiallyConsistent).newValue
        return left < limit / 2 && isWaiting.exchange(false, ordering: .sequentiallyConsistent)
    }
}
