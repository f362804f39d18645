import Foundation
import StarlingCommandSupport
import StarlingFiles
package import StarlingKeyValue
package import StarlingRocksStore
import StarlingStorage

/// The directory of a node's chain database, which an earlier release may have written.
///
/// `open` first migrates a database in the old format (`FirstFormat`). The old data is kept until the new data is
/// complete and synced. After Ctrl-C, a full disk or a kill, the next start repeats the migration, and the earlier
/// release can still use the database.
package struct ChainFolder {
    package let path: String
    /// All tables that this binary uses.
    let columns: [Column]
    var options: RocksOptions
    /// Receives status lines: at the start and end of a migration, and every ten seconds if stderr isn't a terminal.
    let say: (String) -> Void
    var warn: (String) -> Void

    package init(
        path: String, columns: [Column], options: RocksOptions = RocksOptions(), say: @escaping (String) -> Void,
        warn: @escaping (String) -> Void = StarlingCommandSupport.warn
    ) {
        self.path = path
        self.columns = columns
        self.options = options
        self.say = say
        self.warn = warn
    }

    /// Returns whether a database exists, after completing an interrupted switch to a migrated one.
    func isPresent() throws(StorageError) -> Bool {
        try RocksStore.finishReplacing(path: path)
        return RocksStore.isPresent(at: path)
    }

    /// Opens the database, and creates it if there is none.
    ///
    /// - Parameters:
    ///   - isStopped: polled during backup verification and migration; returns whether the user has interrupted.
    ///   - onChange: see `RocksStore.open`.
    /// - Returns: nil if the migration was interrupted.
    func open(
        isStopped: () -> Bool, onChange: @escaping @Sendable (StorageError?) -> Void = { _ in }
    ) throws -> RocksStore? {
        try RocksStore.finishReplacing(path: path)
        let dataDirectory: String = NSString(string: path).deletingLastPathComponent
        try DataDirectoryCopy.checkComplete(dataDirectory)
        try Folder.makePrivate(dataDirectory)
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

    /// Opens a database read-only, for example on a read-only file system or if it belongs to another user.
    package func openForReading() throws -> RocksStore {
        guard try !isOfFirstFormat() else {
            throw SetupError(
                "the database was written by an earlier release, and can't be migrated because it is "
                    + "read-only: copy the data directory, and use the copy")
        }
        return try accept(try RocksStore.openForReading(path: path, columns: columns, options: options))
    }

    /// Returns whether the database needs migration. Throws if it has unknown tables.
    func isOfFirstFormat() throws -> Bool {
        let tables = try RocksStore.tables(in: path) ?? []
        if tables.contains(FirstFormat.column.name) { return true }
        let known = Set(columns.map(\.name))
        guard let unknown = tables.first(where: { !known.contains($0) }) else { return false }
        _ = try accept(try RocksStore.openForReading(path: path, columns: ChainFormat.columns), unknown: unknown)
        return false
    }

    /// Returns the store if this binary supports its format. Otherwise closes it and throws.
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

/// Shows a migration's progress: as a bar in a terminal, and otherwise as a line every ten seconds.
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
