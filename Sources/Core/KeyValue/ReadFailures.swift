import Synchronization

/// The reads of a store that have failed since it was opened. The store counts them, because some readers only retry, or send a peer less.
public final class ReadFailures: Sendable {
    private struct State {
        var count: Int = 0
        var damage: StorageError?
        var observer: (@Sendable (StorageError, Int) -> Void)?
    }

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    package var count: Int { state.withLock { $0.count } }
    /// The first error that is unlikely to pass, unlike a lack of file descriptors.
    package var damage: StorageError? { state.withLock { $0.damage } }

    /// Calls `observer` with the error and the count, whenever the count doubles.
    package func observe(_ observer: @escaping @Sendable (StorageError, Int) -> Void) {
        state.withLock { $0.observer = observer }
    }

    /// Runs a read, and counts its error.
    package func counting<Value>(_ read: () throws(StorageError) -> Value) throws(StorageError) -> Value {
        do { return try read() } catch {
            record(error)
            throw error
        }
    }

    /// Counts an error that a reader has found itself, such as a missing record.
    package func record(_ error: StorageError) {
        let (count, observer) = state.withLock { state in
            state.count += 1
            if case .damaged = error { state.damage = state.damage ?? error }
            return (state.count, state.observer)
        }
        if count.nonzeroBitCount == 1 { observer?(error, count) }
    }
}
