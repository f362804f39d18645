import StarlingDevP2P
import StarlingKeyValue
import StarlingPrimitives

/// The reason why a torrent's files can't be read or written.
struct DiskFailure: Error {
    let description: String
    /// Whether the write was refused, because it would overwrite other data.
    var isConflict: Bool = false
}

/// The files below a download directory, with errors that name them. For use in jobs.
struct TorrentDirectory: Sendable {
    private let root: String
    private let access: any FileAccess

    init(_ path: String, access: any FileAccess) {
        root = path.isEmpty || path.utf8.last == UInt8(ascii: "/") ? path : path + "/"
        self.access = access
    }

    /// The path for messages. It isn't shortened, because its end matters most.
    func describe(_ path: String) -> String { "\"\((root + path).visible)\"" }

    /// Returns fewer bytes if the file ends earlier.
    func read(_ path: String, at offset: UInt64, count: Int) throws(DiskFailure) -> [UInt8] {
        do { return try access.read(root + path, at: offset, count: count) } catch {
            throw failure("read", path, error)
        }
    }

    func read(_ path: String, exactly range: Range<UInt64>) throws(DiskFailure) -> [UInt8] {
        let bytes = try read(path, at: range.lowerBound, count: range.count)
        guard bytes.count == range.count else {
            let problem = "is missing, or shorter than \(range.upperBound) bytes"
            throw DiskFailure(description: "\(describe(path)) \(problem)")
        }
        return bytes
    }

    func status(of path: String) throws(DiskFailure) -> FileStatus {
        do { return try access.status(of: path, below: root) } catch { throw failure("read", path, error) }
    }

    func list(_ path: String) throws(DiskFailure) -> [String] {
        do { return try access.list(root + path) } catch { throw failure("read", path, error) }
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(DiskFailure) {
        do { try access.write(bytes, to: path, below: root, at: offset) } catch { throw failure("write", path, error) }
    }

    func sync(_ path: String) throws(DiskFailure) {
        do { try access.sync(root + path) } catch { throw failure("write", path, error) }
    }

    func sync(all paths: [String]) throws(DiskFailure) {
        do { try access.sync(all: paths.map { root + $0 }) } catch { throw failure("write to", ".", error) }
    }

    func remove(_ path: String) throws(DiskFailure) {
        do { try access.remove(path, below: root) } catch { throw failure("remove", path, error) }
    }

    /// The refusal to overwrite a file.
    func conflict(at path: String) -> DiskFailure {
        DiskFailure(
            description: "\(describe(path)) exists, and differs from the torrent's file; move it away, choose another "
                + "directory, or allow overwriting (--overwrite)", isConflict: true)
    }

    private func failure(_ verb: String, _ path: String, _ error: StorageError) -> DiskFailure {
        // The descriptions of these cases speak of the database.
        let reason: String =
            switch error {
            case .failed(let reason), .notWritable(_, let reason), .damaged(let reason): reason
            default: error.description
            }
        return DiskFailure(description: "can't \(verb) \(describe(path)): \(reason.visible)")
    }
}
