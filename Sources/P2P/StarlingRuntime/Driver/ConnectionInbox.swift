import DevP2P
import NodeCore
import Primitives
import Synchronization

/// Collects the reports of all connections, so that the home loop passes their events to the node together and performs the resulting
/// effects in one pass. Each connection's `IngressGauge` bounds its share.
final class ConnectionInbox: Sendable {
    /// A change in a connection's state, or a batch of its events.
    enum Report: Sendable {
        case accepted(from: Endpoint)
        case opened(OpenedSocket)
        case events([ConnectionEvent], weight: Int)
        case congested(Bool)
        case closed
    }

    typealias Entry = (connection: ConnectionHandler, report: Report)

    private let entries = Mutex<[Entry]>([])

    /// Appends a report. Returns true if the inbox was empty, so that the caller must schedule a `drain`.
    func append(_ report: Report, of connection: ConnectionHandler) -> Bool {
        entries.withLock { entries in
            entries.append((connection, report))
            return entries.count == 1
        }
    }

    /// Removes all reports, and handles them in order.
    ///
    /// - Parameters:
    ///   - deliver: receives the events of consecutive `events` reports together.
    ///   - handle: receives every report.
    func drain(batches deliver: ([ConnectionBatch]) -> Void, each handle: (Report, ConnectionHandler) -> Void) {
        let drained = entries.withLock { exchange(&$0, with: []) }
        var tick: [ConnectionBatch] = []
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
