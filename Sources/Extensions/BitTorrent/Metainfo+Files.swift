import Foundation
import StarlingFiles
import StarlingRuntime
public import StarlingTorrent

extension Metainfo {
    /// Creates the torrent of a file, or of a directory with all regular files below it. It blocks while it hashes them.
    ///
    /// - Parameters:
    ///   - path: its last component is the torrent's name, so seed the torrent from the parent directory.
    ///   - pieceLength: a power of two from 16 KiB to 16 MiB; by default it follows from the size.
    ///   - onProgress: receives the number of bytes of each read.
    /// - Throws: if the files can't be read, or exceed the limits of a torrent.
    public init(
        contentsOf path: String, pieceLength: Int? = nil, onProgress: @escaping @Sendable (Int) -> Void = { _ in }
    ) throws(TorrentError) {
        try self.init(contentsOf: path, pieceLength: pieceLength, onProgress: onProgress, onSkip: { _ in })
    }

    /// Creates the torrent of a file or directory, and passes a warning to `onSkip` for each symbolic link and special file
    /// that it leaves out.
    public init(
        contentsOf path: String, pieceLength: Int? = nil, onProgress: (Int) -> Void, onSkip: (String) -> Void
    ) throws(TorrentError) {
        // An unset shell variable must not share the working directory.
        guard !path.isEmpty else { throw TorrentError("the path is empty; name a file or a directory") }
        let file = UserPath(path)
        do {
            self = try .create(
                name: file.name,
                content: Self.content(at: file.resolvingLinks, onSkip: onSkip),
                in: file.directory, pieceLength: pieceLength,
                files: DiskFiles(), onRead: onProgress)
        } catch let error as MetainfoError {
            throw TorrentError("\(path): \(error)")
        } catch {
            let exists: Bool = FileManager.default.fileExists(atPath: file.absolute)
            throw TorrentError(
                exists ? "\(path) can't be read: \(error.localizedDescription)" : "\(path) doesn't exist")
        }
    }

    private static func content(at path: String, onSkip: (String) -> Void) throws -> Content {
        func inspect(_ path: String) throws -> (type: FileAttributeType, length: UInt64) {
            let attributes = try FileManager.default.attributesOfItem(atPath: path)
            return (attributes[.type] as? FileAttributeType ?? .typeUnknown, attributes[.size] as? UInt64 ?? 0)
        }
        if case (.typeRegular, let length) = try inspect(path) { return .file(length: length) }
        var lengths: [String: UInt64] = [:]
        for name in try FileManager.default.subpathsOfDirectory(atPath: path).sorted() {
            switch try inspect("\(path)/\(name)") {
            case (.typeRegular, let length): lengths[name] = length
            case (.typeDirectory, _): break
            case (.typeSymbolicLink, _):
                onSkip("\(path)/\(name) is left out: it is a symbolic link; to share its target, copy or hard-link it")
            default: onSkip("\(path)/\(name) is left out: it isn't a regular file")
            }
        }
        return .directory(lengths)
    }
}
