import Foundation
import StarlingArchives
import StarlingFiles

/// The block files behind one command-line argument: a file, a directory, or the URL of a mirror.
package struct ArchiveSource: Sendable {
    struct File: Sendable {
        let name: String
        /// A range that includes all of the file's blocks; nil if it is unknown until the file is read.
        let blocks: Range<UInt64>?
    }

    /// The start of the files' paths or URLs; empty for a single file, whose name is its path.
    private(set) var base: String = ""
    /// In ascending block order.
    private(set) var files: [File] = []
    private(set) var index: MirrorIndex?
    private(set) var mirror: Mirror?
    /// The number of files that have a checksum, but aren't in the directory.
    private(set) var absentCount: Int = 0
    /// The file, if `list` has opened it already. It is kept, because a pipe can be opened only once.
    var opened: BlockFile?

    package var isSingleFile: Bool { base.isEmpty }

    package static func isURL(_ text: String) -> Bool {
        ["http://", "https://"].contains(where: text.lowercased().hasPrefix)
    }

    /// Lists the files of each argument. It needs no database, so a wrong argument creates none.
    package static func list(_ arguments: [String]) async throws -> [ArchiveSource] {
        var sources: [ArchiveSource] = []
        for argument in arguments { sources.append(try await ArchiveSource(argument)) }
        // Sort by block number, because a shell orders the files of one epoch by the hash in their names.
        if sources.allSatisfy({ $0.isSingleFile && $0.files[0].blocks != nil }) {
            sources.sort { $0.files[0].blocks?.lowerBound ?? 0 < $1.files[0].blocks?.lowerBound ?? 0 }
        }
        if let first = sources.first, first.isSingleFile { sources[0].opened = try BlockFile(first.files[0].name) }
        return sources
    }

    private init(_ argument: String) async throws {
        var isDirectory: ObjCBool = false
        if Self.isURL(argument) {
            try await listMirror(argument)
        } else if argument != "-", FileManager.default.fileExists(atPath: argument, isDirectory: &isDirectory),
            isDirectory.boolValue
        {
            try listDirectory(argument)
        } else {
            try FileReader.check(argument, .blocks)
            files = [File(name: argument, blocks: BlockFile.blocks(ofArchive: argument))]
        }
        guard !files.isEmpty else {
            throw HistoryError.local("\(argument) is a directory without .era1, .ere or .erae files: check its name")
        }
        if let index, !argument.hasSuffix(files[0].name) {
            absentCount = max(
                0, index.unnamed.count + index.named.keys.count(where: MirrorIndex.isArchive) - files.count)
        }
        files.sort { ($0.blocks?.lowerBound ?? .max, $0.name) < ($1.blocks?.lowerBound ?? .max, $1.name) }
    }

    private mutating func listDirectory(_ path: String) throws {
        base = path.hasSuffix("/") ? path : path + "/"
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: base) else {
            throw HistoryError.local("can't list the directory \(path): check its permissions")
        }
        files = names.filter(MirrorIndex.isArchive).map {
            File(name: $0, blocks: BlockFile.blocks(ofArchive: base + $0) ?? MirrorIndex.epoch(of: $0))
        }
        guard names.contains(MirrorIndex.checksumsName) else { return }
        let checksums = base + MirrorIndex.checksumsName
        guard let bytes = HistoryDirectory.smallFile(checksums) else {
            throw HistoryError.local("\(checksums) is unreadable, or larger than \(MirrorIndex.maxBytes) bytes")
        }
        index = try MirrorIndex(checksums: bytes, at: checksums)
    }

    private mutating func listMirror(_ url: String) async throws {
        let last = url.split(separator: "/", omittingEmptySubsequences: false).dropFirst(3).last.map(String.init) ?? ""
        let archive = last.removingPercentEncoding.flatMap { MirrorIndex.isArchive($0) ? $0 : nil }
        let namesFile = archive != nil || ["", MirrorIndex.pageName, MirrorIndex.checksumsName].contains(last)
        base = namesFile ? String(url.dropLast(last.count)) : url
        if !base.hasSuffix("/") { base += "/" }
        let mirror = Mirror(base: base)
        let index = try MirrorIndex(
            checksums: await mirror.read(MirrorIndex.checksumsName), at: base + MirrorIndex.checksumsName)
        self.mirror = mirror
        self.index = index
        if let archive { return files = [File(name: archive, blocks: nil)] }
        var archives = MirrorIndex.archives(onPage: (try? await mirror.read("")) ?? [])
        for name in index.named.keys where MirrorIndex.isArchive(name) && !archives.keys.contains(name) {
            archives.updateValue(nil, forKey: name)
        }
        // Object stores don't serve the index page under the directory's URL.
        if archives.isEmpty { archives = MirrorIndex.archives(onPage: try await mirror.read(MirrorIndex.pageName)) }
        files = archives.map { File(name: $0, blocks: $1 ?? MirrorIndex.epoch(of: $0)) }
    }
}
