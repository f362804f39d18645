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

    func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(StorageError) {
        try entries.ask(.writeFile(path, offset: offset, bytes: bytes)) { () throws(StorageError) in
            try files.write(bytes, to: path, at: offset)
        }
    }
}
