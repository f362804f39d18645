package import StarlingFiles

/// The reason why a file couldn't be encoded, restored or addressed.
package enum ArchiveError: Error, Hashable, Sendable, CustomStringConvertible {
    case unreadable(path: String, reason: String)
    case unwritable(FileError)
    case changed(path: String)
    /// The progress callback returned false.
    case cancelled
    case invalidCode(dataShards: Int, totalShards: Int)
    case invalidIndex(Int, totalShards: Int)
    case notAShard(path: String)
    case wrongShardSize(path: String, size: Int, expected: Int)
    case damagedShard(path: String)
    case duplicateShard(index: Int, path: String, other: String)
    case mismatchedShards(path: String, other: String)
    case tooFewShards(count: Int, needed: Int)
    /// Each shard matches its own checksum, but the restored file doesn't match its hash.
    case inconsistentShards

    package var description: String {
        switch self {
        case .unreadable(let path, let reason): "\(path) can't be read: \(reason)"
        case .unwritable(let error): error.description
        case .changed(let path): "\(path) changed while it was being read; try again when it is complete"
        case .cancelled: "interrupted; no incomplete file was kept"
        case .invalidCode(let data, let total):
            "there is no erasure code with \(data) data shards of \(total): choose 1 ≤ data shards ≤ total ≤ 255"
        case .invalidIndex(let index, let total): "there is no shard \(index): choose from 0 to \(total - 1)"
        case .notAShard(let path): "\(path) is not a shard, or its header is damaged; check the path"
        case .wrongShardSize(let path, let size, let expected):
            "the shard \(path) has \(size) bytes instead of \(expected); download it again, or use another shard"
        case .damagedShard(let path):
            "the shard \(path) doesn't match its checksum; download it again, or use another shard"
        case .duplicateShard(let index, let path, let other):
            "\(other) and \(path) are both shard \(index); pass each shard once"
        case .mismatchedShards(let path, let other):
            "\(other) and \(path) belong to different files or erasure codes; pass the shards of one file"
        case .tooFewShards(let count, let needed):
            "only \(count) of the \(needed) shards needed to restore the file are present; get \(needed - count) more"
        case .inconsistentShards:
            "the restored file doesn't match its hash, so a shard was forged or encoded wrongly; use other shards"
        }
    }

    /// Runs an operation on an output file.
    static func writing<Value>(_ body: () throws(FileError) -> Value) throws(ArchiveError) -> Value {
        do throws(FileError) { return try body() } catch { throw .unwritable(error) }
    }
}

/// Receives the number of bytes processed since its last call, and returns false to cancel the operation.
package typealias ArchiveProgress = (_ bytes: Int) -> Bool
