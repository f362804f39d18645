public import Foundation
import StarlingTestIO

/// External test data: the known answers in `Tests/Support/KnownAnswers`, and an optional directory of larger test vectors.
///
/// The optional directory is not part of this repository. Its path is the environment variable `TEST_STARLING_VECTORS`, or
/// `../shared/vectors` beside the package. A test that can't run without it is skipped with a message:
/// `@Test(.enabled(if: TestVectors.isPresent, "no vectors"))`.
public enum TestVectors {
    /// The optional directory, or nil if it is absent.
    public static let root: URL? = locate()

    public static var isPresent: Bool { root != nil }

    /// Returns the cases of a table in `Tests/Support/KnownAnswers/FILE.json`. Throws if the table is empty or names no source.
    public static func knownAnswers(_ file: String, _ table: String) throws -> [JSONValue] {
        let url: URL = repository.appendingPathComponent("Tests/Support/KnownAnswers/\(file).json")
        let entry: JSONValue? = try JSONValue(parsing: [UInt8](try Data(contentsOf: url)))[table]
        guard entry?["source"]?.string != nil, let cases = entry?["cases"]?.array, !cases.isEmpty else {
            throw TestVectorsError.notFound("\(file).json: \(table)")
        }
        return cases
    }

    /// Returns the additional cases that `load` reads from the optional directory, or none if it is absent.
    public static func ifPresent<Case>(_ load: () throws -> [Case]) rethrows -> [Case] {
        isPresent ? try load() : []
    }

    /// The bytes of the file at `path`, relative to `root`; a file named `.gz` is unpacked.
    public static func data(_ path: String) throws -> [UInt8] {
        let file = try url(path)
        return path.hasSuffix(".gz") ? try unpack(file) : [UInt8](try Data(contentsOf: file))
    }

    /// The text of the file at `path`; a file named `.gz` is unpacked.
    public static func text(_ path: String) throws -> String {
        guard let text = String(validating: try data(path), as: UTF8.self) else {
            throw TestVectorsError.notText(path)
        }
        return text
    }

    /// The lines of the text file at `path` that are not empty, without white space at their ends.
    public static func lines(_ path: String) throws -> [String] {
        try text(path).split(whereSeparator: \.isNewline)
            .map { $0.trimmingCharacters(in: .whitespaces) }.filter { !$0.isEmpty }
    }

    /// The parsed JSON of the file at `path`; a file named `.gz` is unpacked.
    public static func json(_ path: String) throws -> JSONValue {
        try JSONValue(parsing: try data(path))
    }

    /// The bytes that the text file at `path` holds as hexadecimal digits, with or without `0x` and line breaks.
    public static func hex(_ path: String) throws -> [UInt8] {
        guard let bytes = JSONValue.string(try text(path).filter { !$0.isWhitespace }).bytes else {
            throw TestVectorsError.notHex(path)
        }
        return bytes
    }

    /// The paths, relative to `root` and sorted, of all files below `folder` whose names end with `suffix`.
    public static func files(in folder: String, suffix: String = "") throws -> [String] {
        let top = try url(folder)
        guard let names = FileManager.default.enumerator(atPath: top.path) else {
            throw TestVectorsError.notFound(folder)
        }
        var paths: [String] = []
        for case let name as String in names where name.hasSuffix(suffix) {
            var isFolder: ObjCBool = false
            let exists = FileManager.default.fileExists(
                atPath: top.appendingPathComponent(name).path, isDirectory: &isFolder)
            if exists && !isFolder.boolValue { paths.append(folder + "/" + name) }
        }
        return paths.sorted()
    }

    /// Where the file or folder at `path`, relative to `root`, is.
    public static func url(_ path: String) throws -> URL {
        guard let root else { throw TestVectorsError.absent }
        let url = root.appendingPathComponent(path)
        guard FileManager.default.fileExists(atPath: url.path) else { throw TestVectorsError.notFound(path) }
        return url
    }

    /// The package's directory. Symbolic links are resolved, so that `..` is the parent of the real directory.
    public static let repository: URL = URL(fileURLWithPath: #filePath).resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    private static func locate() -> URL? {
        let folder: URL
        if let path = ProcessInfo.processInfo.environment["TEST_STARLING_VECTORS"], !path.isEmpty {
            folder = URL(fileURLWithPath: path)
        } else {
            folder = repository.deletingLastPathComponent().appendingPathComponent("shared/vectors")
        }
        var isFolder: ObjCBool = false
        let exists = FileManager.default.fileExists(atPath: folder.path, isDirectory: &isFolder)
        return exists && isFolder.boolValue ? folder : nil
    }

    private static func unpack(_ file: URL) throws -> [UInt8] {
        let (status, bytes) = try TestProcess(["gzip", "-dc", file.path], output: .standardOnly).finish()
        guard status == 0 else { throw TestVectorsError.notUnpacked(file.lastPathComponent) }
        return bytes
    }
}

public enum TestVectorsError: Error, Equatable {
    case absent
    case notFound(String)
    case notText(String)
    case notHex(String)
    case notUnpacked(String)
    /// The offset of the first byte that is not JSON.
    case notJSON(at: Int)
}
