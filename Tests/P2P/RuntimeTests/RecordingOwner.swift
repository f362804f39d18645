import StarlingDevP2P
import Synchronization

@testable import StarlingRuntime

/// Keeps what a connection tells it. It says that it has dealt with a batch only when told to.
final class RecordingOwner: ConnectionOwner {
    private struct State {
        var batches: [[ConnectionEvent]] = []
        var weights: [Int] = []
        var isClosed = false
        var written: [Int] = []
    }

    private let state = Mutex(State())
    let takesAtOnce: Bool

    init(takesAtOnce: Bool = true) { self.takesAtOnce = takesAtOnce }

    func connection(_ connection: ConnectionHandler, received events: [ConnectionEvent], weight: Int) {
        state.withLock { state in
            state.batches.append(events)
            if !takesAtOnce { state.weights.append(weight) }
        }
        if takesAtOnce { connection.acknowledge(weight) }
    }

    func connection(_ connection: ConnectionHandler, wrote bytes: Int) {
        state.withLock { $0.written.append(bytes) }
    }

    func connectionOpened(_ connection: ConnectionHandler) {}

    func connectionClosed(_ connection: ConnectionHandler) { state.withLock { $0.isClosed = true } }

    /// Deals with all batches so far.
    func take(_ connection: ConnectionHandler) {
        let weights = state.withLock { state in
            defer { state.weights = [] }
            return state.weights
        }
        for weight in weights { connection.acknowledge(weight) }
    }

    var batches: [[ConnectionEvent]] { state.withLock { $0.batches } }
    var events: [ConnectionEvent] { batches.flatMap { $0 } }
    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Whether the peer took too little, each time that it changed.
    var written: [Int] { state.withLock { $0.written } }

    var isReady: Bool {
        events.contains { if case .ready = $0 { true } else { false } }
    }

    /// The payloads of the messages, in order.
    var payloads: [[UInt8]] {
        events.compactMap { if case .message(_, _, let payload) = $0 { payload } else { nil } }
    }

    var cause: CloseCause? {
        if case .closed(let cause) = events.last { cause } else { nil }
    }
}
