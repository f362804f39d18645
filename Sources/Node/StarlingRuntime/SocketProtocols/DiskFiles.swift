import Files
package import KeyValue
import StarlingSockets

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The file system. Each call opens its file, so that thousands of torrents need no file descriptors while they are idle.
package struct DiskFiles: FileAccess {
    package init() {}

    package func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8] {
        // Without O_NONBLOCK, opening a named pipe would block the worker thread.
        let file: Int32 = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else {
            guard errno == ENOENT else { throw Self.lastError }
            return []
        }
        defer { close(file) }
        var bytes: [UInt8] = [UInt8](repeating: 0, count: count)
        let done: Int? = bytes.withUnsafeMutableBytes { buffer in
            Self.transfer(count, at: offset) { pread(file, buffer.baseAddress?.advanced(by: $0), count - $0, $1) }
        }
        guard let done else { throw Self.lastError }
        bytes.removeLast(count - done)
        return bytes
    }

    package func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(StorageError) {
        // A symbolic link in the target directory must not redirect a stranger's bytes.
        let flags: Int32 = O_WRONLY | O_CREAT | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW
        var file: Int32 = open(path, flags, 0o666)
        if file < 0, errno == ENOENT, let slash = path.lastIndex(of: "/") {
            do throws(FileError) { try Folder.make(String(path[..<slash])) } catch { throw .failed(reason: "\(error)") }
            file = open(path, flags, 0o666)
        }
        guard file >= 0 else { throw Self.lastError }
        defer { close(file) }
        let done: Int? = bytes.withUnsafeBytes { buffer in
            Self.transfer(buffer.count, at: offset) {
                pwrite(file, buffer.baseAddress?.advanced(by: $0), buffer.count - $0, $1)
            }
        }
        guard done == bytes.count else { throw Self.lastError }
    }

    /// Repeats a system call until it has transferred `count` bytes, or the file has ended. Returns nil after an error.
    private static func transfer(_ count: Int, at offset: UInt64, _ call: (_ done: Int, _ position: off_t) -> Int)
        -> Int?
    {
        var done: Int = 0
        while done < count {
            let result: Int = call(done, off_t(truncatingIfNeeded: offset &+ UInt64(done)))
            if result == 0 { break }
            if result > 0 { done += result } else if errno != EINTR { return nil }
        }
        return done
    }

    private static var lastError: StorageError {
        let code: Int32 = errno
        let reason: String = code == ELOOP ? "it is a symbolic link; remove it" : String(cString: strerror(code))
        return code == ENOSPC || code == EDQUOT ? .diskFull(reason: reason) : .failed(reason: reason)
    }
}
