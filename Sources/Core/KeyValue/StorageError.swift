import StarlingPrimitives

/// An error from opening, reading or writing a store.
public indirect enum StorageError: Error, Hashable, Sendable {
    /// Another process has the database open.
    case locked(path: String)
    /// The disk is full. The store remains readable, and accepts writes again once space is available.
    case diskFull(reason: String)
    /// The store was closed; the node has stopped.
    case closed
    /// Files of the database are damaged or missing.
    case damaged(reason: String)
    /// The user may not write to the database, or its file system is read-only.
    case notWritable(path: String, reason: String)
    /// Another error of the file system or the database, with its own message.
    case failed(reason: String)
    /// A record that doesn't have its owner's format, with the reason.
    case malformedRecord(Column, key: [UInt8], reason: String)
    /// The database has a table that this version of the program doesn't know: a newer or an older one has written it.
    case unknownColumn(String)
}

extension StorageError {
    /// Whether the store can recover and accept writes again without a restart.
    public var isTemporary: Bool { if case .diskFull = self { true } else { false } }
}

extension StorageError: CustomStringConvertible {
    /// A one-sentence message for the user, including the remedy.
    public var description: String {
        switch self {
        case .locked(let path):
            "datadir is in use by another process (\(path)): stop that process, or choose another datadir"
        case .diskFull(let reason): "the disk is full; free some space (\(reason))"
        case .closed: "the database is closed"
        case .damaged(let reason): "\(Self.damage) (\(reason))"
        case .notWritable(let path, let reason):
            "this user can't write to the database in \(path); change the owner of the files, or choose another datadir "
                + "(\(reason))"
        case .failed(let reason): "the database failed: \(reason)"
        case .malformedRecord(let column, let key, let reason):
            "\(Self.damage) (record \(Hex.encode(key)) of \(column.name) is malformed: \(reason))"
        case .unknownColumn(let name):
            "datadir was written by another version of Starling, "
                + "and has the unknown table \(name): run that version or a later one"
        }
    }

    private static let damage =
        "the database is damaged; unless 'starling db repair' fixes it, restore DATADIR/chain from a backup or, "
        + "if other nodes have the full chain, move it away and sync again"
}
