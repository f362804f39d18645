import StarlingCommandSupport
import StarlingKeyValue
import StarlingRocksStore

extension DatabaseCheck {
    /// Receives the completed share and the current table, and returns whether to continue.
    typealias Progress = (Double, String) -> Bool

    /// Throws unless the write-ahead log, the manifest and all tables are intact.
    func checkAll(progress: Progress) throws {
        if let warning = Self.warning(lostBatches: try checkLog()) { warn(warning) }
        let damaged = try damagedTables(progress: progress)
        guard damaged.isEmpty else { throw StorageError(damaged) }
    }

    func damagedTables(progress: Progress) throws -> [(name: String, reason: String)] {
        let names = try tables()
        var damaged: [(name: String, reason: String)] = []
        for (index, name) in names.enumerated() {
            func report(_ share: Double) -> Bool { progress((Double(index) + share) / Double(names.count), name) }
            do { try checkTable(name, progress: report) } catch {
                switch error {
                case .damaged(let reason): damaged.append((name, reason))
                default: throw error
                }
            }
            guard report(1) else { throw Interruption("stopped at the table \(name)") }
        }
        return damaged
    }

    static func warning(lostBatches count: UInt64) -> String? {
        guard count > 0 else { return nil }
        return "the write-ahead log lacks its last unsynced writes (at least \(count)), which the node repeats; "
            + "this is normal after a power failure, and otherwise check the disk"
    }
}

extension StorageError {
    init(_ tables: [(name: String, reason: String)]) {
        self = .damaged(reason: tables.map { "table \($0): \($1)" }.joined(separator: "; "))
    }
}

extension Error {
    /// For `StorageError.damaged`, an error that tells the user to run `db repair`. Other errors are unchanged.
    var withRepairHint: any Error {
        guard case .damaged(let reason)? = self as? StorageError else { return self }
        return SetupError(
            "the database is damaged (\(reason)). Stop the node, and run '\(Program.name) db repair' with its --datadir; "
                + "that repairs an index or the log, and otherwise says to restore a backup")
    }
}
