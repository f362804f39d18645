import Foundation
import StarlingCommandSupport
import StarlingEthRuntime
import StarlingFiles
import StarlingKeyValue
import StarlingRocksStore
import StarlingStorage

/// Rebuilds damaged indexes, or truncates a damaged write-ahead log.
struct DatabaseRepair {
    /// The directory of the database.
    let path: String

    /// The file with the names of the tables that are being rebuilt.
    private var pendingPath: String { path + "/REPAIRING" }

    func checkFinished() throws(SetupError) {
        guard FileManager.default.fileExists(atPath: pendingPath) else { return }
        throw SetupError("a repair of \(path) hasn't finished; run '\(Program.name) db repair' again")
    }

    /// Repairs the database, and returns a message for each change.
    func run(acceptsLoss: Bool, progress: DatabaseCheck.Progress) throws -> [String] {
        let (logDamage, indexes) = try diagnose(progress)
        guard let logDamage else { return try rebuild(indexes, progress) }
        let head = try lastIntactBlock()
        guard acceptsLoss else {
            throw SetupError(
                "\(logDamage). A repair loses the writes after block \(head), which only other nodes or a backup can restore; "
                    + "add --accept-loss to proceed")
        }
        let evidence = "\(path).damaged-\(Int(Date().timeIntervalSince1970 * 1_000))"
        try Folder.make(evidence)
        for part in try DatabaseImage(of: path).parts where !part.name.hasSuffix(".sst") { try part.copy(to: evidence) }
        try AtomicFile.write([], to: path + SignedHeightFiles.rollbackMarker)
        try DamagedDatabase(path: path).truncateLog()
        return [
            "the head is now block \(head), and the damaged files are in \(evidence)",
            "only peers can supply the lost blocks; a validator with peers waits for them before it signs",
        ]
    }

    /// Returns the damage of the write-ahead log, if any, and the indexes to rebuild. Throws if repair is impossible.
    private func diagnose(_ progress: DatabaseCheck.Progress) throws -> (log: String?, indexes: [Column]) {
        let check = try DatabaseCheck(path: path)
        try BackupChecksums(directory: path).verify(isDataDirectory: true, warn: warn) { progress($0, "backup") }
        try check.checkStructure()
        var logDamage: String?
        do { try check.checkLog() } catch {
            guard case .damaged(let reason) = error else { throw error }
            logDamage = reason
        }
        let damaged = try check.damagedTables(progress: progress)
        if let logDamage, !damaged.isEmpty { throw StorageError.damaged(reason: logDamage) }
        let lost = damaged.filter { !DerivedTables.all.map(\.name).contains($0.name) }
        guard lost.isEmpty else { throw StorageError(lost) }
        let pending = (try? String(contentsOfFile: pendingPath, encoding: .utf8))?.components(separatedBy: "\n") ?? []
        return (logDamage, DerivedTables.all.filter { (damaged.map(\.name) + pending).contains($0.name) })
    }

    private func lastIntactBlock() throws -> UInt64 {
        let store = try RocksStore.openForReading(path: path, columns: ChainStore.columns)
        defer { store.close() }
        return try ChainStore(store).head()?.number ?? 0
    }

    private func rebuild(_ indexes: [Column], _ progress: DatabaseCheck.Progress) throws -> [String] {
        guard !indexes.isEmpty else { return [] }
        try AtomicFile.write(indexes.map(\.name).joined(separator: "\n").utf8, to: pendingPath)
        try DamagedDatabase(path: path).drop(indexes)
        let known = DatabaseCommand.Target.columns
        let others = try RocksStore.tables(in: path)?.filter { !known.map(\.name).contains($0) } ?? []
        let store = try RocksStore.open(path: path, columns: known + others.map { Column($0) })
        defer { store.close() }
        let chain = ChainStore(store)
        for column in indexes {
            let count = (try? chain.head()).map { Double($0.number + 1) } ?? .infinity
            try DerivedTables.rebuild(column, of: chain) { progress(Double($0) / count, column.name) }
            guard progress(1, column.name) else {
                throw Interruption("interrupted; run the repair again before you start the node")
            }
        }
        try FileManager.default.removeItem(atPath: pendingPath)
        return indexes.map { "replaced the index \($0.name); no data was lost" }
    }
}
