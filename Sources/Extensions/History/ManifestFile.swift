import StarlingBencode
import StarlingFiles
import StarlingPrimitives
import StarlingTorrent

/// A manifest on disk, with its torrent.
struct ManifestFile: Sendable {
    static let name: String = "starling-history.manifest"

    let manifest: HistoryManifest
    let metainfo: Metainfo
    private let bytes: [UInt8]
    private let directory: String
    private var stamp: FileStamp?

    /// Reads a stored manifest.
    init(_ hash: Hash20, in history: HistoryDirectory) throws {
        directory = history.path(.manifests, hash.hex)
        stamp = FileStamp("\(directory)/\(Self.name)")
        bytes = HistoryDirectory.smallFile("\(directory)/\(Self.name)") ?? []
        manifest = try HistoryManifest(decoding: bytes)
        metainfo = try Metainfo.ofFile(Self.name, in: directory)
        guard metainfo.infoHash == hash else {
            throw HistoryError.invalid("the manifest doesn't have the info hash \(hash): report this to its publisher")
        }
    }

    /// Writes a new manifest.
    init(_ manifest: HistoryManifest, in history: HistoryDirectory) throws {
        let bytes = manifest.encoded
        guard bytes.count <= HistoryManifest.maxBytes else {
            throw HistoryError.local(
                "the manifest has \(bytes.count) bytes, and the limit is \(HistoryManifest.maxBytes): use more blocks per file"
            )
        }
        try history.write(bytes, as: Self.name, in: .scratch)
        let hash = try history.infoHash(of: Self.name, in: .scratch)
        try HistoryDirectory.move(
            history.path(.scratch, Self.name), to: Self.name, in: history.path(.manifests, hash.hex))
        try self.init(hash, in: history)
    }

    /// Returns a stored manifest, or downloads it.
    static func obtain(_ hash: Hash20, _ context: HistoryContext) async throws -> ManifestFile {
        if let stored = try? ManifestFile(hash, in: context.directory) { return stored }
        try SignedManifest.prune(context.directory, except: hash)
        let received = ByteCounts()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                _ = try await context.download(hash, to: .manifests, maxBytes: UInt64(HistoryManifest.maxBytes)) {
                    received.set($0, for: .whole)
                }
            }
            group.addTask {
                var last: (bytes: UInt64, time: ContinuousClock.Instant) = (0, .now)
                while last.time + context.timing.patience > .now {
                    if let bytes = received.all[.whole], bytes > last.bytes { last = (bytes, .now) }
                    context.report(.progress(done: 0, total: 1, "waiting for a peer with the manifest \(hash)"))
                    try await Task.sleep(for: context.timing.poll)
                }
                throw HistoryError.unavailable("no peer has the manifest \(hash); start its publisher or a holder")
            }
            defer { group.cancelAll() }
            try await group.next()
        }
        return try ManifestFile(hash, in: context.directory)
    }

    /// Seeds the manifest, after writing it again if its file has changed.
    mutating func keepSeeded(_ context: HistoryContext) async throws {
        let path = "\(directory)/\(Self.name)"
        if FileStamp(path) != stamp {
            try Folder.make(directory)
            try AtomicFile.write(bytes, to: path)
            stamp = FileStamp(path)
        }
        guard context.network.peerCount(of: metainfo.infoHash) == nil else { return }
        try await context.network.seed(metainfo, from: directory)
    }
}
