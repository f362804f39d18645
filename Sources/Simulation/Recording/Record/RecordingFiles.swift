import KeyValue
import StarlingSockets

/// Files whose responses to a node's jobs are recorded. A replay gets them from `ReplayedStore`, and opens no file.
struct RecordingFiles: FileAccess {
    let files: any FileAccess
    let entries: EntryWriter

    func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8] {
        try entries.ask(.readFile(path, offset: offset, count: count)) { () throws(StorageError) in
            try files.read(path, at: offset, count: count)
        } keeping: {
            $1.bytes($0)
        }
    }

    func status(of path: String, below root: String) throws(StorageError) -> FileStatus {
        try entries.ask(.fileStatus(root + path)) { () throws(StorageError) in
            try files.status(of: path, below: root)
        } keeping: {
            $1.put($0)
        }
    }

    func list(_ directory: String) throws(StorageError) -> [String] {
        try entries.ask(.listFiles(directory)) { () throws(StorageError) in
            try files.list(directory)
        } keeping: {
            $1.put($0)
        }
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) throws(StorageError)
    {
        try entries.ask(.writeFile(root + path, offset: offset, bytes: bytes)) { () throws(StorageError) in
            try files.write(bytes, to: path, below: root, at: offset)
        }
    }

    func sync(_ path: String) throws(StorageError) {
        try entries.ask(.syncFile(path)) { () throws(StorageError) in try files.sync(path) }
    }

    func remove(_ path: String, below root: String) throws(StorageError) {
        try entries.ask(.removeFile(root + path)) { () throws(StorageError) in try files.remove(path, below: root) }
    }
}
