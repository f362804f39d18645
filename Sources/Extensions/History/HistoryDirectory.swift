import Foundation
import StarlingBencode
package import StarlingDHT
import StarlingFiles
import StarlingPrimitives
import StarlingRuntime
import StarlingTorrent

/// The directory `history` in a data directory. The lock on the database protects it too.
package struct HistoryDirectory: Sendable {
    enum Area: String {
        /// The publisher's files, under their own names.
        case files
        /// The publisher's record of each file, so that an interrupted export resumes.
        case entries
        /// The newest signed value of each name.
        case names
        /// An empty file `NAME-HASH` for each manifest that describes a holder's shards.
        case pins
        /// Files that the publisher no longer lists, but that nothing has replaced. Only the operator deletes them.
        case orphaned
        /// The file that is being downloaded from a mirror.
        case imports
        /// Manifests. Like `shards` and `downloads`, this area has one subdirectory for each info hash.
        case manifests
        case shards
        case downloads
        /// Nothing in it is needed after a restart.
        case scratch
    }

    private let root: String

    package init(dataDirectory: String) { root = dataDirectory + "/history" }

    package var filesPath: String { path(.files) }

    func path(_ area: Area, _ name: String? = nil) -> String {
        "\(root)/\(area.rawValue)" + (name.map { "/\($0)" } ?? "")
    }

    func names(in area: Area) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path(area))) ?? []).sorted()
    }

    /// Deletes all entries of an area except `kept`. Never use it for `files` or `shards`, which may have the only copy
    /// of a block.
    func keep(only kept: some Sequence<String>, in area: Area) throws {
        for name in Set(names(in: area)).subtracting(kept) {
            try FileManager.default.removeItem(atPath: path(area, name))
        }
    }

    func remove(_ name: String, in area: Area) throws {
        if FileStamp(path(area, name)) != nil { try FileManager.default.removeItem(atPath: path(area, name)) }
    }

    /// Moves a file over any other of that name, and syncs it to disk.
    static func move(_ source: String, to name: String, in directory: String) throws {
        let target = "\(directory)/\(name)"
        try Folder.make(directory)
        if rename(source, target) != 0 {
            // An area may be a link to another disk.
            guard errno == EXDEV else { throw FileError(errno, target) }
            let copy = "\(directory)/.\(name).part"
            unlink(copy)
            try FileManager.default.copyItem(atPath: source, toPath: copy)
            try move(copy, to: name, in: directory)
            unlink(source)
        }
        try AtomicFile.sync(target)
    }

    func infoHash(of name: String, in area: Area) throws -> Hash20 {
        try Metainfo.ofFile(name, in: path(area)).infoHash
    }

    /// Returns the scratch directory, emptied.
    func scratch() throws -> String {
        try keep(only: [], in: .scratch)
        try Folder.make(path(.scratch))
        return path(.scratch)
    }

    func write(_ bytes: [UInt8], as name: String, in area: Area) throws {
        try Folder.make(path(area))
        try AtomicFile.write(bytes, to: path(area, name))
    }

    /// Returns the publisher's key, which is generated on first use.
    package func signingKey() throws -> DHTSigningKey {
        let path: String = root + "/key"
        let isNew = !FileManager.default.fileExists(atPath: path)
        if isNew {
            try Folder.make(root)
            let seed: [UInt8] = (0..<32).map { _ in UInt8.random(in: 0...255) }
            try AtomicFile.write((Hex.encode(seed) + "\n").utf8, to: path, mode: 0o600, replacing: false)
        }
        let text: String = try InputFile.text(path, .key).trimmingCharacters(in: .whitespacesAndNewlines)
        guard let key = [UInt8](hex: text).flatMap({ DHTSigningKey(seed: $0) }) else {
            throw HistoryError.local(
                "\(path) isn't a key of 64 hexadecimal digits: restore it from a backup, or remove it to publish under a new name"
            )
        }
        if isNew { try AtomicFile.write(key.publicKey.hex.utf8, to: unusedKeyMarker) }
        return key
    }

    /// Whether this directory has generated the name's key, and has published nothing with it.
    func isUnused(_ name: HistoryName) -> Bool { Self.smallFile(unusedKeyMarker) == Array(name.description.utf8) }

    func markKeyUsed() throws {
        guard unlink(unusedKeyMarker) == 0 || errno == ENOENT else { throw FileError(errno, unusedKeyMarker) }
    }

    private var unusedKeyMarker: String { root + "/unpublished" }

    /// Returns nil if the file is missing or larger than a manifest may be.
    static func smallFile(_ path: String) -> [UInt8]? {
        guard let size = size(of: path), size <= HistoryManifest.maxBytes else { return nil }
        return try? InputFile.bytes(path, .blocks)
    }

    static func size(of path: String) -> UInt64? {
        (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? UInt64
    }
}

extension Metainfo {
    /// Hashes one file. The piece length is part of the manifest's format, because holders must arrive at the publisher's hashes.
    static func ofFile(_ name: String, in directory: String) throws -> Metainfo {
        guard let size = HistoryDirectory.size(of: "\(directory)/\(name)") else {
            throw HistoryError.local("\(directory)/\(name) is missing")
        }
        let pieceLength: Int = (16..<24).map { 1 << $0 }.first { size / UInt64($0) < 2_048 } ?? 1 << 24
        return try create(
            name: name, content: .file(length: size), in: directory, pieceLength: pieceLength, files: DiskFiles())
    }
}
