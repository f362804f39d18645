import Foundation
import KeyValue
import StarlingRuntime
import StarlingSockets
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
        let url: URL = URL(fileURLWithPath: path).standardized
        do {
            self = try .create(
                name: url.lastPathComponent, content: Self.content(at: url.resolvingSymlinksInPath().path),
                in: url.deletingLastPathComponent().path, pieceLength: pieceLength,
                files: CountedFiles(onRead: onProgress))
        } catch let error as MetainfoError {
            throw TorrentError("\(path): \(error)")
        } catch {
            let exists: Bool = FileManager.default.fileExists(atPath: url.path)
            throw TorrentError(
                exists ? "\(path) can't be read: \(error.localizedDescription)" : "\(path) doesn't exist")
        }
    }

    /// Throws if an existing file is too long. Its pieces could all match, and truncating it could destroy other data.
    func checkLengths(in directory: String) throws(TorrentError) {
        for file in files where !file.isPadding {
            let path: String = URL(fileURLWithPath: directory).appendingPathComponent(file.path).path
            guard (try? DiskFiles().read(path, at: file.length, count: 1))?.isEmpty == false else { continue }
            throw TorrentError("\(path) is longer than the torrent's file of \(file.length) bytes; move it away")
        }
    }

    private static func content(at path: String) throws -> Content {
        func length(_ path: String) throws -> UInt64? {
            let attributes: [FileAttributeKey: Any] = try FileManager.default.attributesOfItem(atPath: path)
            return attributes[.type] as? FileAttributeType == .typeRegular ? attributes[.size] as? UInt64 : nil
        }
        if let bytes = try length(path) { return .file(length: bytes) }
        var lengths: [String: UInt64] = [:]
        for name in try FileManager.default.subpathsOfDirectory(atPath: path) {
            lengths[name] = try length("\(path)/\(name)")
        }
        return .directory(lengths)
    }
}

private struct CountedFiles: FileAccess {
    let onRead: @Sendable (Int) -> Void

    func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8] {
        onRead(count)
        return try DiskFiles().read(path, at: offset, count: count)
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(StorageError) {
        try DiskFiles().write(bytes, to: path, at: offset)
    }
}
