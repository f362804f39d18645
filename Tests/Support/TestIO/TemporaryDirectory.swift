import Foundation

/// A new, empty directory that is removed with this object.
///
/// Keep the object in a variable or property while its paths are in use: a path alone doesn't keep the directory.
public final class TemporaryDirectory: Sendable {
    /// The absolute path, without symbolic links. It is short, to leave space for the name of a Unix socket.
    public let path: String

    /// - Parameter inMemory: whether to prefer a RAM disk, for tests that sync files very often.
    public init(inMemory: Bool = false) {
        let parent = inMemory && access("/dev/shm", W_OK) == 0 ? "/dev/shm" : NSTemporaryDirectory()
        var template = Array("\(parent)/starling-test-XXXXXX".utf8CString)
        // Some tests read the directory as another user.
        guard mkdtemp(&template) != nil, chmod(template, 0o755) == 0, let resolved = realpath(template, nil) else {
            fatalError("can't create a directory in \(parent): \(String(cString: strerror(errno)))")
        }
        path = String(cString: resolved)
        free(resolved)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// Returns the path of an entry, without creating it.
    public func path(_ name: String) -> String { "\(path)/\(name)" }

    /// The sorted names of the entries.
    public var names: [String] { (try? FileManager.default.contentsOfDirectory(atPath: path).sorted()) ?? [] }

    /// Writes a file, and returns its path.
    @discardableResult
    public func write(_ name: String, _ bytes: some Sequence<UInt8>) throws -> String {
        try Data(bytes).write(to: URL(fileURLWithPath: path(name)))
        return path(name)
    }

    /// Returns the contents of a file.
    public func read(_ name: String) throws -> [UInt8] {
        try Data(contentsOf: URL(fileURLWithPath: path(name))).withUnsafeBytes { Array($0) }
    }
}
