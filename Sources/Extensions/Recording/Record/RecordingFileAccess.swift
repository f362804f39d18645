import StarlingDevP2P
import StarlingKeyValue

/// Records the results of a node's file operations. A replay gets them from `ReplayedStore`, and opens no file.
struct RecordingFileAccess: FileAccess {
    let files: any FileAccess
    let entries: EntryWriter

    func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8] {
        try entries.record(.readFile(path, offset: offset, count: count)) { () throws(StorageError) in
            try files.read(path, at: offset, count: count)
        } encoding: {
            $1.bytes($0)
        }
    }

    func status(of path: String, below root: String) throws(StorageError) -> FileStatus {
        try entries.record(.fileStatus(root + path)) { () throws(StorageError) in
            try files.status(of: path, below: root)
        } encoding: {
            $1.put($0)
        }
    }

    func list(_ directory: String) throws(StorageError) -> [String] {
        try entries.record(.listFiles(directory)) { () throws(StorageError) in
            try files.list(directory)
        } encoding: {
            $1.put($0)
        }
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) throws(StorageError)
    {
        try entries.record(.writeFile(root + path, offset: offset, bytes: bytes)) { () throws(StorageError) in
            try files.write(bytes, to: path, below: root, at: offset)
        }
    }

    func sync(_ path: String) throws(StorageError) {
        try entries.record(.syncFile(path)) { () throws(StorageError) in try files.sync(path) }
    }

    func remove(_ path: String, below root: String) throws(StorageError) {
        try entries.record(.removeFile(root + path)) { () throws(StorageError) in try files.remove(path, below: root) }
    }
}
