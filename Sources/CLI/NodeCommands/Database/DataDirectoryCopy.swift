import Foundation
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingFiles
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage

/// Copies a data directory, whose node may be running, for a backup or a restore.
struct DataDirectoryCopy {
    /// The files beside the database that a node can't get from its peers.
    private static let ownFiles: [String] = ["nodekey", "nodekey.id", "transactions", "dev.json", "history/key"]

    let source: String
    let target: String
    /// Whether the copy gets `BackupChecksums`.
    var isBackup: Bool = false

    /// Refuses a data directory in which a copy has failed, or is still running.
    static func checkComplete(_ directory: String) throws(SetupError) {
        guard !RocksStore.isPresent(at: directory + "/chain"), let partial = partialCopies(in: directory).first else {
            return
        }
        throw SetupError(
            "a restore or backup into \(directory) hasn't finished; restore again from a complete backup, or delete \(partial) to start without it"
        )
    }

    private static func partialCopies(in directory: String) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        return names.filter(isPartialCopy).map { "\(directory)/\($0)" }
    }

    static func isPartialCopy(_ name: String) -> Bool {
        name.hasPrefix("chain.") && name.hasSuffix(".part") && UInt32(name.dropFirst(6).dropLast(5)) != nil
    }

    /// Copies the database, and those of the node's own files that the target lacks.
    ///
    /// The database is copied to a temporary directory, which is renamed to `chain` only after verification.
    ///
    /// - Parameter progress: receives the completed share, and returns whether to continue.
    /// - Returns: the number of the copy's head block.
    func run(progress: (Double) -> Bool = { _ in true }) throws -> UInt64 {
        let files = FileManager.default
        try Self.checkComplete(source)
        guard RocksStore.isPresent(at: source + "/chain") else { throw SetupError("there is no chain in \(source)") }
        guard !files.fileExists(atPath: target + "/chain") else {
            throw SetupError(
                "\(target) already contains a chain; choose another directory, or stop its node and move \(target)/chain away"
            )
        }
        try DatabaseRepair(path: source + "/chain").checkFinished()
        let stale = Self.partialCopies(in: target)
        let partial = "\(target)/chain.\(UInt32.random(in: 0 ... .max)).part"
        try Folder.makePrivate(target)
        try Folder.make(partial)
        defer {
            // After a failed restore, the empty directory keeps a node from starting at block 0.
            if (try? files.removeItem(atPath: partial)) != nil, !isBackup { try? Folder.make(partial) }
        }
        try AtomicFile.sync(partial)
        for path in stale { try files.removeItem(atPath: path) }
        try BackupChecksums(directory: source + "/chain").verify(warn: warn) { progress($0 / 4) }
        for problem in NodeFiles(directory: source).problems { warn(problem) }
        // Open the journal before the database: a transaction leaves the journal only once it is in the database.
        let keepsKey = files.fileExists(atPath: target + "/nodekey") || !files.fileExists(atPath: source + "/nodekey")
        let own = try Self.ownFiles.filter { !keepsKey || !$0.hasPrefix("nodekey") }.compactMap {
            try DatabaseImage.Part($0, in: source)
        }
        var hashes = try copyDatabase(to: partial) { progress(0.25 + $0 / 2) }
        let (head, isValidators): (UInt64, Bool)
        do {
            try DatabaseCheck(path: partial).checkAll { share, _ in progress(0.75 + share / 4) }
            (head, isValidators) = try inspect(partial)
        } catch let error as StorageError {
            throw SetupError("\(error.withRepairHint)".replacing(partial, with: source + "/chain"))
        }
        if !isBackup, !keepsKey, isValidators { try NodeFiles(directory: target).makeTrialKey() }
        for part in own where !files.fileExists(atPath: "\(target)/\(part.name)") {
            try Folder.makePrivate(NSString(string: "\(target)/\(part.name)").deletingLastPathComponent)
            hashes["../" + part.name] = try part.copy(to: target)
        }
        if isBackup { try BackupChecksums(directory: partial).write(hashes) }
        guard rename(partial, target + "/chain") == 0 else { throw FileError(errno, target + "/chain") }
        try AtomicFile.sync(target + "/chain")
        return head
    }

    /// Returns the hashes of the files by name.
    private func copyDatabase(to directory: String, progress: (Double) -> Bool) throws -> [String: Hash32] {
        let image = try DatabaseImage(of: source + "/chain")
        if image.marker.isEmpty, !image.parts.contains(where: { $0.name.hasSuffix(".log") }) {
            warn("\(source)/chain has no *.log file; unless it is a checkpoint, its newest blocks are missing")
        }
        let total = Double(image.parts.map(\.size).reduce(1, +))
        var done = 0
        var hashes: [String: Hash32] = [:]
        for part in image.parts {
            hashes[part.name] = try part.copy(to: directory) { count in
                done += count
                return progress(Double(done) / total)
            }
        }
        // Write the commit marker, and the rollback marker that identifies a restored database. A backup needs the
        // latter too, because a node may be started on it directly.
        for (name, content) in [
            DatabaseCheck.markerName: image.marker, String(SignedHeightFiles.rollbackMarker.dropFirst()): [],
        ] {
            try AtomicFile.write(content, to: "\(directory)/\(name)")
            hashes[name] = SHA256.hash(content)
        }
        return hashes
    }

    private func inspect(_ path: String) throws -> (head: UInt64, isValidators: Bool) {
        let store = try RocksStore.openForReading(path: path, columns: DatabaseCommand.Target.columns)
        defer { store.close() }
        guard let head = try ChainStore(store).head() else { throw SetupError("there is no chain in \(source)") }
        return (head.number, try SigningRecord.read(from: store) != nil)
    }
}
