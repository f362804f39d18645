import CRocksDB
import StarlingFiles
package import StarlingKeyValue
import StarlingLibC

/// Looks for damage in a closed database, and changes no file. A normal open would delete a damaged log.
package struct DatabaseCheck {
    /// The file name of the `CommitMarker`. A backup of a running database must copy it before the other files.
    package static let markerName: String = "COMMITTED"

    private static let ownTable: String = "default"

    package let path: String
    private let file: CommitFile

    /// Locks the database against writers for the lifetime of this value.
    ///
    /// - Throws: `locked`.
    package init(path: String) throws(StorageError) {
        self.init(path: path, try CommitFile(in: path, isReadOnly: true))
    }

    init(path: String, _ file: CommitFile) {
        self.path = path
        self.file = file
    }

    /// Checks the manifest and the write-ahead log.
    ///
    /// - Returns: the number of lost batches that weren't durable, as after a power failure.
    @discardableResult
    package func checkLog() throws(StorageError) -> UInt64 {
        guard RocksStore.isPresent(at: path) else { return 0 }
        try checkStructure()
        let last = try lastBatch(.pointInTime)
        if let marker = file.marker {
            guard last < marker.written else { return 0 }
            if last < marker.synced { throw logDamage("ends after write \(last) of \(marker.written)") }
            // A power failure may leave anything in the part that wasn't synced.
            if marker.boot != CommitMarker.currentBoot { return marker.written - last }
        }
        do { _ = try lastBatch(.strict) } catch {
            guard case .damaged = error else { throw error }
            throw logDamage("has a wrong checksum")
        }
        return file.marker.map { $0.written - last } ?? 0
    }

    /// Checks for damage that leaves a gap in the data, which truncating the log can't repair.
    package func checkStructure() throws(StorageError) {
        try checkManifest()
        for name in logNames.dropLast() where Self.hasRecycledRecord("\(path)/\(name)") {
            throw .damaged(reason: "the write-ahead log \(path)/\(name) has a record of a wrong type")
        }
    }

    /// Whether a log has a record of a recyclable type (5 to 8). RocksDB treats one as the end of the log before it
    /// verifies the checksum, and continues with the next log.
    private static func hasRecycledRecord(_ path: String) -> Bool {
        guard let file = fopen(path, "re") else { return false }
        defer { fclose(file) }
        var block = [UInt8](repeating: 0, count: 32 << 10)
        while case let size = fread(&block, 1, block.count, file), size > 0 {
            // A header has four bytes of checksum, two of length, and the type.
            var offset = 0
            while offset + 7 <= size {
                if (5...8).contains(block[offset + 6]) { return true }
                offset += 7 + Int(UInt64(littleEndianBytes: block[offset + 4...offset + 5]))
            }
        }
        return false
    }

    /// The names of the write-ahead log files, oldest first.
    private var logNames: [String] {
        Folder.names(in: path).filter { $0.hasSuffix(".log") }.sorted { ($0.count, $0) < ($1.count, $1) }
    }

    private func checkManifest() throws(StorageError) {
        let current = CommitMarker.Manifest(currentIn: path)
        // The manifest may differ from the marker's, because an interrupted open or an earlier release replaced it.
        guard let expected = file.marker?.manifest, expected.number == current.number,
            current.extended(to: expected.size, in: path).prefix != expected
        else { return }
        throw .damaged(reason: "\(current.path(in: path)) is missing, truncated or altered")
    }

    /// Returns the names of all tables, including `default`, which stores the batch number.
    package func tables() throws(StorageError) -> [String] { [Self.ownTable] + (try RocksStore.tables(in: path) ?? []) }

    /// Reads every data and index block of a table, which verifies its checksum.
    ///
    /// - Parameter progress: receives the completed fraction, and returns whether to continue.
    package func checkTable(_ name: String, progress: (Double) -> Bool) throws(StorageError) {
        let columns = name == Self.ownTable ? [] : [Column(name)]
        let store = try open(columns, .pointInTime)
        defer { store.close() }
        try (columns.first.map(store.table) ?? store.ownTable).verify(progress: progress)
    }

    private func logDamage(_ problem: String) -> StorageError {
        let names = logNames.joined(separator: ", ")
        return .damaged(
            reason: names.isEmpty
                ? "the write-ahead log \(path)/*.log is missing" : "the write-ahead log \(names) in \(path) \(problem)")
    }

    private func lastBatch(_ recovery: RocksTuning.Recovery) throws(StorageError) -> UInt64 {
        let store = try open([], recovery)
        defer { store.close() }
        return try store.ownTable.batchNumber()
    }

    private func open(_ columns: [Column], _ recovery: RocksTuning.Recovery) throws(StorageError) -> RocksStore {
        try RocksStore.checkFiles(in: path)
        let tuning = RocksTuning(
            RocksOptions(cacheBytes: 8 << 20), columns: [nil] + columns, creates: false, recovery: recovery)
        return try RocksStore.open(path, [nil] + columns, tuning, isReadOnly: true) { _ in }
    }
}
