import Files
import Foundation
import KeyValue
import RocksStore
import Storage

/// Copies a data directory, whose node may be running, for a backup or a restore.
struct DataDirectoryCopy {
    /// The files beside the database that a node can't get from its peers.
    private static let ownFiles: [String] = ["nodekey", "transactions", "dev.json"]

    let source: String
    let target: String

    /// Copies the database, and those of the node's own files that the target lacks. The database gets its name last, once it
    /// has been opened successfully.
    ///
    /// - Parameter progress: receives the completed share, and returns whether to continue.
    /// - Returns: the number of the copy's head block.
    func run(progress: (Double) -> Bool = { _ in true }) throws -> UInt64 {
        let files = FileManager.default
        guard RocksStore.isPresent(at: source + "/chain") else { throw SetupError("there is no chain in \(source)") }
        guard !files.fileExists(atPath: target + "/chain") else {
            throw SetupError(
                "\(target) already contains a chain; choose another directory, or stop its node and move \(target)/chain away"
            )
        }
        // The journal comes first: a transaction leaves it only when it is in the database.
        let own = try Self.ownFiles.compactMap { try DatabaseImage.Part($0, in: source) }
        let image = try DatabaseImage(of: source + "/chain")
        let partial = "\(target)/chain.\(UInt32.random(in: 0 ... .max)).part"
        try Folder.make(partial)
        defer { try? files.removeItem(atPath: partial) }
        let total = Double(image.parts.map(\.size).reduce(1, +))
        var done = 0
        for part in image.parts {
            try part.copy(to: partial) { count in
                done += count
                return progress(Double(done) / total)
            }
        }
        let head = try head(at: partial)
        // A backup has the marker too, because a node may be started on it directly.
        try AtomicFile.write([], to: partial + SignedHeightFiles.rollbackMarker)
        for part in own where !files.fileExists(atPath: "\(target)/\(part.name)") { try part.copy(to: target) }
        guard rename(partial, target + "/chain") == 0 else { throw FileError(errno, target + "/chain") }
        try AtomicFile.sync(target + "/chain")
        return head
    }

    private func head(at path: String) throws -> UInt64 {
        let store = try RocksStore.openForReading(path: path, columns: DatabaseCommand.Target.columns)
        defer { store.close() }
        guard let head = try ChainStore(store).head() else { throw SetupError("there is no chain in \(source)") }
        return head.number
    }
}
