import Dispatch
public import StarlingKeyValue
import Synchronization

/// The prefetch threads that all stores in the process share. They mostly wait for I/O, so they may outnumber the
/// cores.
enum PrefetchThreads {
    /// A serial queue gets its own thread while it has work; the global queue is limited to the number of cores.
    private static let queues: [DispatchQueue] = (0..<8).map { _ in DispatchQueue(label: "starling.prefetch") }

    private final class Cursor: Sendable {
        let next: Atomic<Int> = Atomic(0)
    }

    static func start(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch {
        let cursor: Cursor = Cursor()
        for queue in queues.prefix(count) {
            queue.async {
                while case let index = cursor.next.add(1, ordering: .relaxed).oldValue, index < count { read(index) }
            }
        }
        return Prefetch { cursor.next.store(count, ordering: .relaxed) }
    }
}

extension RocksStore {
    public func exceedsCache(_ columns: [Column]) -> Bool {
        guard gate.enter() else { return false }
        defer { gate.leave() }
        return columns.reduce(0) { $0 + table($1).fileBytes } > options.cacheBytes
    }

    public func prefetch(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch {
        PrefetchThreads.start(count: count, read)
    }
}
