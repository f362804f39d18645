import Primitives
import Reach

/// Notices that the machine has other addresses, or has slept. It is asked each second.
struct NetworkWatch {
    /// A longer time between two looks is a sleep.
    private static let sleep = Duration.seconds(10)

    /// The address that the node listens on.
    private let bound: IPAddress?
    private var addresses: Set<IPAddress>?
    private var lastLook: Int64?

    init(bound: IPAddress?) { self.bound = bound }

    /// - Parameter time: of the system clock, in nanoseconds. The monotonic clock stands still in a sleep.
    mutating func look(at time: Int64) -> ReachInput? {
        defer { lastLook = time }
        let present = IPAddress.ofInterfaces
        if Set(present) != addresses {
            addresses = Set(present)
            return .addresses(present, reachable: AddressFamilies(reachableFrom: bound))
        }
        return lastLook.map { .nanoseconds(time - $0) > Self.sleep } == true ? .woke : nil
    }
}
