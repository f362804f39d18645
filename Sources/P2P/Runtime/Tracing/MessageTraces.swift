import DequeModule
import NIOCore
import StarlingPrimitives
import StarlingSansIO
import Synchronization

/// A node's running traces: queues that the home loop fills, and that readers on any thread empty.
///
/// The node never waits for a reader. A full queue drops and counts new messages, and an abandoned trace ends.
package final class MessageTraces: Sendable {
    package struct Batch: Sendable {
        package var messages: [TracedMessage] = []
        /// The number of messages that were dropped since the last batch.
        package var lost: Int = 0
        /// Whether further messages are waiting.
        package var hasMore: Bool = false
    }

    private struct Trace {
        let id: UInt64
        let isSelected: [Bool]
        let peers: [String]
        var expiry: NIODeadline
        var queue: Deque<TracedMessage> = []
        var weight: Int = 0
        var lost: Int = 0
    }

    static let maxTraces: Int = 4
    /// Enough for the largest devp2p message.
    static let maxQueuedBytes: Int = 17 << 20
    private static let maxBatchBytes: Int = 1 << 20
    private static let lifetime: TimeAmount = .seconds(30)

    private let kinds: [MessageKind]
    private let now: @Sendable () -> NIODeadline
    private let traces: Mutex<[Trace]> = Mutex([])
    private let hasTraces: Atomic<Bool> = Atomic(false)

    init(kinds: [MessageKind], now: @escaping @Sendable () -> NIODeadline = { .now() }) {
        self.kinds = kinds
        self.now = now
    }

    var isActive: Bool { hasTraces.load(ordering: .relaxed) }

    /// Starts a trace, and returns its ID. That is random, so that it identifies no trace of a restarted node.
    package func start(_ filter: TraceFilter) throws(TraceError) -> UInt64 {
        let trace: Trace = Trace(
            id: .random(in: .min ... .max), isSelected: try filter.selection(of: kinds),
            peers: try filter.peerPrefixes(), expiry: now() + Self.lifetime)
        let isAdded: Bool = update { traces in
            guard traces.count < Self.maxTraces else { return false }
            traces.append(trace)
            return true
        }
        guard isAdded else { throw .tooManyTraces }
        return trace.id
    }

    /// Removes and returns a trace's oldest messages.
    package func read(_ id: UInt64) throws(TraceError) -> Batch {
        let batch: Batch? = update { traces in
            guard let index = traces.firstIndex(where: { $0.id == id }) else { return nil }
            var batch: Batch = Batch(lost: exchange(&traces[index].lost, with: 0))
            let rest: Int = traces[index].weight - Self.maxBatchBytes
            while traces[index].weight > rest, let message = traces[index].queue.popFirst() {
                traces[index].weight -= message.weight
                batch.messages.append(message)
            }
            batch.hasMore = !traces[index].queue.isEmpty
            traces[index].expiry = now() + Self.lifetime
            return batch
        }
        guard let batch else { throw .notFound }
        return batch
    }

    /// Returns whether the trace was running.
    package func stop(_ id: UInt64) -> Bool {
        update { traces in traces.firstIndex { $0.id == id }.map { traces.remove(at: $0) } } != nil
    }

    /// - Parameter position: the index of the message's type in `kinds`.
    func record(_ content: TracedMessage.Content, at position: Int, peer: NodeID) {
        let message: TracedMessage = TracedMessage(
            time: Instant(nanoseconds: NodeClock.systemTime()), peer: peer, kind: kinds[position], content: content)
        update { traces in
            for index in traces.indices where traces[index].isSelected[position] {
                let peers: [String] = traces[index].peers
                guard peers.isEmpty || peers.contains(where: peer.hex.hasPrefix) else { continue }
                if traces[index].weight + message.weight > Self.maxQueuedBytes {
                    traces[index].lost += 1
                } else {
                    traces[index].weight += message.weight
                    traces[index].queue.append(message)
                }
            }
        }
    }

    private func update<Result: Sendable>(_ body: (inout [Trace]) -> Result) -> Result {
        let now: NIODeadline = now()
        return traces.withLock { traces in
            traces.removeAll { $0.expiry <= now }
            defer { hasTraces.store(!traces.isEmpty, ordering: .relaxed) }
            return body(&traces)
        }
    }
}
