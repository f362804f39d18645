import StarlingDevP2P
import StarlingNodeCore
import StarlingPrimitives
import Synchronization

/// Collects the reports of all connections, so that the home loop passes their events to the node together and performs the resulting
/// effects in one pass. Each connection's `IngressGauge` bounds its share.
final class ConnectionInbox: Sendable {
    /// A change in a connection's state, or a batch of its events.
    enum Report: Sendable {
        case accepted(from: Endpoint)
        case opened(OpenedSocket)
        case events([ConnectionEvent], weight: Int)
        case written(Int)
        case arrived(Arrival)
        case closed
    }

    typealias Entry = (connection: ConnectionHandler, report: Report)

    private struct State {
        var entries: [Entry] = []
        var isDrainScheduled: Bool = false
        var deferredWeight: Int = 0
    }

    /// Far below the limit of an `IngressGauge`, so that deferred events never stop a connection from reading.
    static let maxDeferredWeight: Int = 32_768
    private static let reportWeight: Int = 64

    private let state = Mutex(State())

    /// Appends a report. Returns true if the caller must schedule a `drain`.
    ///
    /// - Parameter mayWait: whether the report can wait for a `drain` that has another cause.
    func append(_ report: Report, of connection: ConnectionHandler, mayWait: Bool = false) -> Bool {
        state.withLock { state in
            state.entries.append((connection, report))
            if mayWait {
                let weight = if case .events(_, let weight) = report { weight } else { Self.reportWeight }
                state.deferredWeight += weight
                if state.deferredWeight < Self.maxDeferredWeight { return false }
            }
            return !exchange(&state.isDrainScheduled, with: true)
        }
    }

    /// Removes all reports, and handles them in order.
    ///
    /// - Parameters:
    ///   - deliver: receives the events of consecutive `events` reports together.
    ///   - handle: receives every report.
    func drain(batches deliver: ([ConnectionBatch]) -> Void, each handle: (Report, ConnectionHandler) -> Void) {
        let drained = state.withLock { exchange(&$0, with: State()).entries }
        var tick: [ConnectionBatch] = []
        tick.reserveCapacity(drained.count)
        for (connection, report) in drained {
            if case .events(let events, _) = report {
                tick.append(ConnectionBatch(connection.id, events))
            } else if !tick.isEmpty {
                deliver(tick)
                tick = []
            }
            handle(report, connection)
        }
        if !tick.isEmpty { deliver(tick) }
        for case (let connection, .events(_, let weight)) in drained { connection.acknowledge(weight) }
    }
}
