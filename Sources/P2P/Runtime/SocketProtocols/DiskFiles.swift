package import StarlingDevP2P
import StarlingFiles
package import StarlingKeyValue
import StarlingLibC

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
        guard let bytes = DescriptorIO.readFully(file, count: count, at: Int(truncatingIfNeeded: offset)) else {
            throw Self.lastError
        }
        return bytes
    }

    package func status(of path: String, below root: String) throws(StorageError) -> FileStatus {
        var status = FileStatus()
        var info = stat()
        var prefix = ""
        for name in Self.components(of: path) where status.link == nil {
            if lstat(root + prefix + name, &info) == 0, info.st_mode & S_IFMT == S_IFLNK { status.link = prefix + name }
            prefix += name + "/"
        }
        guard stat(root + path, &info) == 0 else {
            guard errno == ENOENT else { throw Self.lastError }
            return status
        }
        guard info.st_mode & S_IFMT == S_IFREG else { throw .failed(reason: "it isn't a regular file; move it away") }
        #if canImport(Darwin)
            let times = [info.st_mtimespec, info.st_ctimespec]
        #else
            let times = [info.st_mtim, info.st_ctim]
        #endif
        let fields: [Int] = [Int(info.st_size)] + times.flatMap { [$0.tv_sec, $0.tv_nsec] }
        status.length = UInt64(info.st_size)
        status.revision = fields.reduce(UInt64(info.st_ino)) { digest, field in
            digest &* 0x9e37_79b9_7f4a_7c15 &+ UInt64(truncatingIfNeeded: field)
        }
        return status
    }

    package func list(_ directory: String) throws(StorageError) -> [String] {
        guard let stream = opendir(directory) else {
            guard errno == ENOENT else { throw Self.lastError }
            return []
        }
        defer { closedir(stream) }
        var names: [String] = []
        while let name = readdir(stream)?.pointer(to: \.d_name) {
            names.append(String(cString: UnsafeRawPointer(name).assumingMemoryBound(to: CChar.self)))
        }
        return names.filter { $0 != "." && $0 != ".." }.sorted()
    }

    package func sync(_ path: String) throws(StorageError) {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw Self.lastError }
        defer { close(file) }
        // Read-only file systems don't support it.
        guard fsync(file) == 0 || errno == EINVAL || errno == EROFS else { throw Self.lastError }
    }

    package func sync(all paths: [String]) throws(StorageError) {
        // Only Linux has syncfs. It also waits for other programs' writes, so a few files are faster without it.
        guard paths.count > 64, let symbol = dlsym(nil, "syncfs") else {
            for path in paths { try sync(path) }
            return
        }
        let syncFileSystem = unsafeBitCast(symbol, to: (@convention(c) (Int32) -> Int32).self)
        var devices: Set<dev_t> = []
        for path in paths {
            var info = stat()
            guard stat(path, &info) == 0 else { throw Self.lastError }
            guard devices.insert(info.st_dev).inserted else { continue }
            let file: Int32 = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
            guard file >= 0 else { throw Self.lastError }
            defer { close(file) }
            guard syncFileSystem(file) == 0 else { throw Self.lastError }
        }
    }

    package func remove(_ path: String, below root: String) throws(StorageError) {
        var info = stat()
        guard lstat(root + path, &info) == 0 else { return }
        let (parent, name) = try Self.openParent(of: path, below: root)
        defer { close(parent) }
        let flags = info.st_mode & S_IFMT == S_IFDIR ? AT_REMOVEDIR : 0
        guard unlinkat(parent, name, flags) == 0 || errno == ENOENT || errno == ENOTEMPTY else { throw Self.lastError }
    }

    /// Writes to a path whose directories are trusted.
    package func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(StorageError) {
        let name = Self.components(of: path).last ?? ""
        let root = String(decoding: path.utf8.dropLast(name.utf8.count), as: UTF8.self)
        try write(bytes, to: name, below: root, at: offset)
    }

    package func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64)
        throws(StorageError)
    {
        let (parent, name) = try Self.openParent(of: path, below: root)
        defer { close(parent) }
        let file = openat(parent, name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW, 0o666)
        guard file >= 0 else { throw Self.lastError }
        defer { close(file) }
        guard DescriptorIO.writeFully(file, bytes, at: Int(truncatingIfNeeded: offset)) else { throw Self.lastError }
    }

    /// Opens or creates each directory relative to the one before, so that no symbolic link can lead out of `root`.
    private static func openParent(of path: String, below root: String) throws(StorageError) -> (Int32, name: String) {
        let flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC
        var directory = open(root + ".", flags)
        if directory < 0, errno == ENOENT {
            do throws(FileError) { try Folder.make(root) } catch { throw .failed(reason: "\(error)") }
            directory = open(root, flags)
        }
        guard directory >= 0 else { throw lastError }
        let names = components(of: path)
        for name in names.dropLast() {
            let parent = directory
            defer { close(parent) }
            directory = openat(parent, name, flags | O_NOFOLLOW)
            if directory < 0, errno == ENOENT, mkdirat(parent, name, 0o777) == 0 || errno == EEXIST {
                directory = openat(parent, name, flags | O_NOFOLLOW)
            }
            guard directory < 0 else { continue }
            guard errno == ENOTDIR || errno == ELOOP else { throw lastError }
            throw .failed(reason: "\(name) is a symbolic link or a file, not a directory; move it away")
        }
        return (directory, names.last ?? "")
    }

    /// Splits bytes, because a combining mark after a slash would hide it from a search for characters.
    private static func components(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    private static var lastError: StorageError {
        let code: Int32 = errno
        let reason: String = code == ELOOP ? "it is a symbolic link; remove it" : String(cString: strerror(code))
        return code == ENOSPC || code == EDQUOT ? .diskFull(reason: reason) : .failed(reason: reason)
    }
}
