import StarlingNAT
import StarlingPrimitives

/// Detects address changes and system suspends. It is polled every second.
struct NetworkMonitor {
    /// A longer gap between two polls counts as a suspend.
    private static let suspendThreshold = Duration.seconds(10)

    /// The address that the node listens on.
    private let bound: IPAddress?
    private var addresses: Set<IPAddress>?
    private var lastPoll: Int64?

    init(bound: IPAddress?) { self.bound = bound }

    /// - Parameter time: the wall clock time in nanoseconds, because the monotonic clock stops during a suspend.
    mutating func poll(at time: Int64) -> ReachInput? {
        defer { lastPoll = time }
        let present = IPAddress.ofInterfaces
        if Set(present) != addresses {
            addresses = Set(present)
            return .addresses(present, reachable: AddressFamilies(reachableFrom: bound))
        }
        return lastPoll.map { .nanoseconds(time - $0) > Self.suspendThreshold } == true ? .woke : nil
    }
}
