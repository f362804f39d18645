import StarlingDiscovery
import StarlingSansIO
import Synchronization

/// A node of a `SimulatedCrawl`, which runs on any thread.
///
/// It has no timers, and receives only the crawler's datagrams. So its responses depend only on its input, and not on
/// when they are computed.
final class CrawledNode: Sendable {
    /// A datagram, and when it arrives at the node or leaves it.
    struct Datagram: Sendable {
        let bytes: [UInt8]
        let at: Instant
    }

    private struct State: Sendable {
        var node: NodeDiscovery
        var received: [Datagram] = []
        var sent: [Datagram] = []
    }

    private let place: Int
    private let state: Mutex<State>

    /// - Parameter place: the index of the node in its network.
    init(_ node: NodeDiscovery, place: Int) {
        self.place = place
        state = Mutex(State(node: node))
    }

    /// Stores a datagram until `work` handles it.
    func receive(_ datagram: Datagram) { state.withLock { $0.received.append(datagram) } }

    /// Handles the stored datagrams, unless another thread has done so.
    func work(in network: CrawledNetwork) { state.withLock { work(&$0, network) } }

    /// Handles any stored datagrams, then removes and returns all responses.
    func takeAnswers(in network: CrawledNetwork) -> [Datagram] {
        state.withLock { state in
            work(&state, network)
            defer { state.sent = [] }
            return state.sent
        }
    }

    private func work(_ state: inout State, _ network: CrawledNetwork) {
        for datagram in state.received {
            // The table is filled lazily, on the first datagram, because all tables at once would take gigabytes.
            if state.node.table.count == 0 { state.node.settle(with: network.neighbours(of: place), now: datagram.at) }
            state.node.receive(datagram.bytes[...], from: network.crawler, now: datagram.at)
            for case .send(let answer, network.crawler) in state.node.takeEffects() {
                state.sent.append(Datagram(bytes: answer, at: datagram.at))
            }
        }
        state.received = []
    }
}
