import Foundation
import StarlingTestIO

/// Temporary directories, in memory if possible, because the tests sync files about a million times.
final class Scratch {
    private let root = TemporaryDirectory(inMemory: true)
    private var directories: [String] = []

    /// Runs `body` with the file permissions of an ordinary user. Root could write to a read-only file.
    static func asOrdinaryUser<Value>(_ body: () throws -> Value) rethrows -> Value {
        guard geteuid() == 0 else { return try body() }
        // It affects only the calling thread. Glibc's Swift module omits the declaration.
        let setfsuid = unsafeBitCast(dlsym(nil, "setfsuid"), to: (@convention(c) (uid_t) -> Int32).self)
        _ = setfsuid(65_534)
        defer { _ = setfsuid(0) }
        return try body()
    }

    /// A read-only directory can't be emptied.
    deinit { for directory in directories { chmod(directory, 0o755) } }

    func newDirectory() -> String {
        directories.append(root.path("\(directories.count)"))
        mkdir(directories[directories.count - 1], 0o755)
        return directories[directories.count - 1]
    }
}
