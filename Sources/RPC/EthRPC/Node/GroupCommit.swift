import NIOPosix
import StarlingFiles
import Synchronization

/// Syncs a journal to the disk, one sync at a time. A sync begins once it is awaited, and covers all writes until then.
final class GroupCommit: Sendable {
    /// Blocks until the file is on the disk.
    typealias Sync = @Sendable (AppendOnlyFile) throws(FileError) -> Void

    private struct State {
        /// The round that hasn't begun yet.
        var next: SyncRound?
        /// The files that it must sync. There are several if the journal was rewritten between two writes.
        var files: [AppendOnlyFile] = []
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

    /// Returns a sync that covers everything written to the file so far.
    func request(_ file: AppendOnlyFile) -> SyncRound {
        state.withLock { state in
            let round: SyncRound = state.next ?? SyncRound { round in Self.thread.submit { _ in self.run(round) } }
            state.next = round
            if state.files.last !== file { state.files.append(file) }
            return round
        }
    }

    /// Returns the error of a failed sync, and allows new ones. Call it before a write.
    ///
    /// The kernel reports a lost write only once, so a second sync would succeed without it. Every round that is
    /// requested before this call therefore fails too.
    func takeFailure() -> FileError? {
        let (failure, round): (FileError?, SyncRound?) = state.withLock { state in
            guard state.failure != nil else { return (nil, nil) }
            state.files = []
            return (state.failure.take(), state.next.take())
        }
        if let failure { round?.finish(.failure(failure)) }
        return failure
    }

    private func run(_ round: SyncRound) {
        let work: ([AppendOnlyFile], FileError?)? = state.withLock { state in
            guard state.next === round else { return nil }
            state.next = nil
            return (exchange(&state.files, with: []), state.failure)
        }
        guard let (files, failure) = work else { return }
        if let failure { return round.finish(.failure(failure)) }
        do throws(FileError) {
            for file in files { try sync(file) }
            round.finish(.success(()))
        } catch {
            state.withLock { $0.failure = error }
            round.finish(.failure(error))
        }
    }
}
