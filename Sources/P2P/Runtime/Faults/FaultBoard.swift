package import StarlingFaults
package import StarlingPrimitives
import Synchronization

/// The faults that a node of a cluster injects into its own sockets and clock. Any thread may change them.
///
/// Datagram faults apply at the sender. Connection faults apply to both directions at the dialer, because only the
/// dialer knows the peer's identity from the first byte.
package final class FaultBoard: Sendable {
    private struct State {
        var processFaults = ProcessFaults()
        /// The system's time at which the drift began, in nanoseconds.
        var driftsSince: Int64 = 0
        var observers: [ObjectIdentifier: @Sendable () -> Void] = [:]
    }

    private let state = Mutex(State())

    /// The node's own address if each node of the cluster has a distinct one; nil if all are on the loopback address.
    let ownAddress: IPAddress?

    package init(ownAddress: IPAddress? = nil) { self.ownAddress = ownAddress }

    package func set(_ processFaults: ProcessFaults) {
        let observers = state.withLock { state in
            if processFaults.node.drift != state.processFaults.node.drift { state.driftsSince = NodeClock.systemTime() }
            state.processFaults = processFaults
            return Array(state.observers.values)
        }
        for changed in observers { changed() }
    }

    package var slotSeconds: UInt64? { state.withLock(\.processFaults.slotSeconds) }

    func link(to endpoint: Endpoint) -> ProcessFaults.Link {
        state.withLock {
            endpoint.ip.isLoopback || ownAddress != nil ? $0.processFaults.links[Int(endpoint.port)] : nil
        }
            ?? ProcessFaults.Link()
    }

    func isCut(to endpoint: Endpoint) -> Bool {
        let link = link(to: endpoint)
        return link.outbound.isCut || link.inbound.isCut
    }

    /// The time of day on the faulty clock, in nanoseconds since the Unix epoch.
    var wallTime: Int64 {
        let now = NodeClock.systemTime()
        return state.withLock { state in
            let node = state.processFaults.node
            return now + Int64(node.skew * 1e9) + (now - state.driftsSince) / 1_000_000 * Int64(node.drift)
        }
    }

    /// - Parameter changed: called after each change; nil removes the observer.
    func observe(for observer: AnyObject, _ changed: (@Sendable () -> Void)?) {
        let id = ObjectIdentifier(observer)
        state.withLock { $0.observers[id] = changed }
    }
}
