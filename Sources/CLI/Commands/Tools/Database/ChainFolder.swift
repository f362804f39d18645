import Files
import Foundation
import KeyValue
import RocksStore
import Storage

/// The folder of a node's chain, which an earlier version of the program may have written.
///
/// `open` takes such a chain over first. The old data stay until the new are complete and on the disk: after a Ctrl-C, a full disk or a
/// kill, the next start begins anew, and the old program can still go on.
struct ChainFolder {
    let path: String
    /// All tables that this program uses.
    let columns: [Column]
    var options = RocksOptions()
    /// Gets a line when the takeover begins and ends, and each ten seconds if nobody looks at a terminal.
    let say: (String) -> Void
    var warn: (String) -> Void = Commands.warn

    /// Whether there is a chain.
    func isPresent() throws(StorageError) -> Bool {
        try RocksStore.finishReplacing(path: path)
        return RocksStore.isPresent(at: path)
    }

    /// Opens the database, and creates it if there is none.
    ///
    /// - Parameters:
    ///   - isStopped: asked often while a chain is taken over: whether the user wants the program to end.
    ///   - onChange: as for `RocksStore.open`.
    /// - Returns: nil if the user has stopped it.
    func open(
        isStopped: () -> Bool, onChange: @escaping @Sendable (StorageError?) -> Void = { _ in }
    ) throws -> RocksStore? {
        try RocksStore.finishReplacing(path: path)
        try DataDirectoryCopy.checkComplete(URL(fileURLWithPath: path).deletingLastPathComponent().path)
        try DatabaseRepair(path: path).checkFinished()
        let checksums = BackupChecksums(directory: path)
        if checksums.exists { say("verifying the backup in \(path)") }
        try checksums.verify(isDataDirectory: true, warn: warn) { _ in !isStopped() }
        try checksums.remove()
        if try isOfFirstFormat() { guard try takeOver(isStopped) else { return nil } }
        let store: RocksStore
        do { store = try RocksStore.open(path: path, columns: columns, options: options, onChange: onChange) } catch {
            throw error.withRepairHint
        }
        if let warning = DatabaseCheck.warning(lostBatches: store.lostBatches) { warn(warning) }
        return try accept(store)
    }

    /// Opens a database whose files can't be written: on a read-only file system, or of another user.
    func openForReading() throws -> RocksStore {
        guard try !isOfFirstFormat() else {
            throw SetupError(
                "the database was written by an earlier release, and can't be migrated because it is "
                    + "read-only: copy the data directory, and use the copy")
        }
        return try accept(try RocksStore.openForReading(path: path, columns: columns, options: options))
    }

    /// Whether the chain has to be taken over. Refuses one that has unknown tables.
    func isOfFirstFormat() throws -> Bool {
        let tables = try RocksStore.tables(in: path) ?? []
        if tables.contains(FirstFormat.column.name) { return true }
        let known = Set(columns.map(\.name))
        guard let unknown = tables.first(where: { !known.contains($0) }) else { return false }
        _ = try accept(try RocksStore.openForReading(path: path, columns: ChainFormat.columns), unknown: unknown)
        return false
    }

    /// Returns the store if this program reads its format, and closes it otherwise.
    private func accept(_ store: RocksStore, unknown table: String? = nil) throws -> RocksStore {
        guard let refusal = try ChainFormat(of: store).refusal(unknown: table) else { return store }
        store.close()
        throw SetupError(refusal)
    }

    private func takeOver(_ isStopped: () -> Bool) throws -> Bool {
        say(
            "migrating the database from an earlier release; the old data is kept until the migration completes"
        )
        let progress = TakeoverProgress(say: say)
        defer { progress.end() }
        do {
            let isDone = try RocksStore.replace(
                path: path, columns: columns + [FirstFormat.column], dropping: [FirstFormat.column], options: options
            ) { store throws(StorageError) in
                do throws(StateError) {
                    return try FirstFormat(store).takeOver { share, words in
                        progress.show(share, words)
                        return !isStopped()
                    }
                } catch {
                    if case .storage(let error) = error { throw error }
                    throw .damaged(reason: "\(error)")
                }
            }
            progress.end()
            say(
                isDone
                    ? "database migration complete"
                    : "migration interrupted; the database is unchanged, and the next start migrates it"
            )
            return isDone
        } catch StorageError.notWritable(let path, let reason) {
            throw StorageError.notWritable(path: path, reason: reason)
        } catch {
            throw SetupError("database migration failed, and the database is unchanged: \(error)")
        }
    }
}

/// How far it is: a bar in a terminal, else a line now and then.
private final class TakeoverProgress {
    private let bar = ProgressLine()
    private let isScreen = OutputDescriptor.standardError.isScreen
    private let say: (String) -> Void
    private var last = ContinuousClock.now

    init(say: @escaping (String) -> Void) { self.say = say }

    func show(_ share: Double, _ words: String) {
        let now = ContinuousClock.now
        guard last.duration(to: now) > (isScreen ? .milliseconds(100) : .seconds(10)) else { return }
        last = now
        if isScreen {
            bar.update(share, words)
        } else {
            say("migrating the database: \(Int(share * 100)) %, \(words)")
        }
    }

    func end() { bar.end() }
}
