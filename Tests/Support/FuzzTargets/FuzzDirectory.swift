import Foundation

/// A temporary directory for readers that take a path. It is in memory if possible, because writers wait for the disk.
final class FuzzDirectory {
    private let root: String

    init() throws(BrokenProperty) {
        root = (access("/dev/shm", W_OK) == 0 ? "/dev/shm/" : NSTemporaryDirectory()) + "starling-fuzz-\(UUID())"
        try require(mkdir(root, 0o700) == 0, "can't create \(root)")
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    func path(_ name: String) -> String { "\(root)/\(name)" }

    /// Returns the file's path.
    func write(_ bytes: [UInt8], as name: String) throws(BrokenProperty) -> String {
        try require((try? Data(bytes).write(to: URL(fileURLWithPath: path(name)))) != nil, "can't write \(path(name))")
        return path(name)
    }

    func read(_ name: String) -> [UInt8]? { FileManager.default.contents(atPath: path(name)).map { Array($0) } }
}
