import DevP2P
import Primitives
import Synchronization

/// Collects the reports of all connections, so that the home loop handles them in one task and performs the resulting
/// effects in one pass. Each connection's `IngressGauge` bounds its share.
final class ConnectionInbox: Sendable {
    /// A change in a connection's state, or a batch of its events.
    enum Report: Sendable {
        case accepted(from: Endpoint)
        case opened(local: Endpoint?)
        case events([ConnectionEvent], weight: Int)
        case congested(Bool)
        case closed
    }

    typealias Entry = (connection: ConnectionHandler, report: Report)

    private let entries: Mutex<[Entry]> = Mutex([])

    /// Appends a report. Returns true if the inbox was empty, so that the caller must schedule a `drain`.
    func append(_ report: Report, of connection: ConnectionHandler) -> Bool {
        entries.withLock { entries in
            entries.append((connection, report))
            return entries.count == 1
        }
    }

    /// Removes and returns all reports, in order.
    func drain() -> [Entry] {
        entries.withLock { entries in
            defer { entries = [] }
            return entries
        }
    }
}
