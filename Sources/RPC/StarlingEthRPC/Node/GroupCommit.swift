import Files
import NIOPosix
import Synchronization

/// Syncs a file to the disk, one sync at a time. All writes that arrive during a sync share the next one.
final class GroupCommit: Sendable {
    /// Blocks until the file is on the disk, and if `isNew`, its directory entry too.
    typealias Sync = @Sendable (_ isNew: Bool) throws(FileError) -> Void

    private struct State {
        /// The round that hasn't begun yet.
        var next: SyncRound?
        var isRunning: Bool = false
        var isNew: Bool = true
        var failure: FileError?
    }

    /// A thread of its own, because a sync blocks, and clients wait for it.
    private static let thread: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        return pool
    }()

    private let sync: Sync
    private let state: Mutex<State> = .init(State())

    init(_ sync: @escaping Sync) { self.sync = sync }

    /// Returns a sync that covers everything written so far.
    ///
    /// - Parameter isNew: whether the file has just been created.
    func request(isNew: Bool = false) -> SyncRound {
        let (round, wasRunning): (SyncRound, Bool) = state.withLock { state in
            let round: SyncRound = state.next ?? SyncRound()
            state.next = round
            state.isNew = state.isNew || isNew
            return (round, exchange(&state.isRunning, with: true))
        }
        if !wasRunning { Self.thread.submit { _ in self.run() } }
        return round
    }

    /// Returns the error of a failed sync, and allows new ones. Call it before a write.
    ///
    /// The kernel reports a lost write only once, so a second sync would succeed without it. Every round that is
    /// requested before this call therefore fails too.
    func takeFailure() -> FileError? {
        let (failure, round): (FileError?, SyncRound?) = state.withLock { state in
            state.failure == nil ? (nil, nil) : (state.failure.take(), state.next.take())
        }
        if let failure { round?.finish(.failure(failure)) }
        return failure
    }

    /// Runs one round at a time, so that the journals of a process take turns on the thread.
    private func run() {
        if let (round, isNew, failure) = begin() {
            defer { Self.thread.submit { _ in self.run() } }
            do throws(FileError) {
                if let failure { throw failure }
                try sync(isNew)
                round.finish(.success(()))
            } catch {
                state.withLock { state in
                    if failure == nil { state.failure = error }
                    state.isNew = state.isNew || isNew
                }
                round.finish(.failure(error))
            }
        }
    }

    private func begin() -> (round: SyncRound, isNew: Bool, failure: FileError?)? {
        state.withLock { state in
            state.isRunning = state.next != nil
            guard let round = state.next.take() else { return nil }
            return (round, exchange(&state.isNew, with: false), state.failure)
        }
    }
}
