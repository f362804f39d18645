import Foundation

/// A temporary directory, which is removed with this object.
final class Scratch {
    private let root = NSTemporaryDirectory() + "starling-archives-\(UUID())"

    init() throws { try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    var names: [String] { ((try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []).sorted() }

    func path(_ name: String) -> String { root + "/" + name }

    @discardableResult
    func write(_ name: String, _ bytes: some Sequence<UInt8>) throws -> String {
        try Data(bytes).write(to: URL(fileURLWithPath: path(name)))
        return path(name)
    }

    func read(_ name: String) throws -> [UInt8] {
        try Data(contentsOf: URL(fileURLWithPath: path(name))).withUnsafeBytes { Array($0) }
    }
}
