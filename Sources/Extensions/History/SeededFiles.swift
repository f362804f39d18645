import Foundation
import StarlingBencode
import StarlingTorrent

/// Seeds files that match their info hashes, and detects when one is lost or damaged.
struct SeededFiles {
    private struct Entry {
        let name: String
        let directory: String
        let stamp: FileStamp?
        let verifiedAt: ContinuousClock.Instant = .now
    }

    /// At one call a second, a pass over mainnet's files takes 12 seconds.
    private static let checksPerCall: Int = 256
    /// After hashing a file again, scrubbing (periodic verification) pauses this many times as long as that took.
    private static let scrubPauseFactor: Int = 20

    private let context: HistoryContext
    private var entries: [Hash20: Entry] = [:]
    private var unchecked: [Hash20] = []
    private var nextScrub: ContinuousClock.Instant = .now

    init(_ context: HistoryContext) { self.context = context }

    func contains(_ infoHash: Hash20) -> Bool { entries[infoHash] != nil }

    /// Returns false if the file is missing or has another hash.
    @discardableResult
    mutating func add(_ infoHash: Hash20, name: String, in directory: String) async throws -> Bool {
        let stamp = FileStamp("\(directory)/\(name)")
        guard let metainfo = try? Metainfo.ofFile(name, in: directory), metainfo.infoHash == infoHash else {
            return false
        }
        try await context.network.seed(metainfo, from: directory)
        entries[infoHash] = Entry(name: name, directory: directory, stamp: stamp)
        return true
    }

    mutating func remove(_ infoHash: Hash20) async {
        if entries.removeValue(forKey: infoHash) != nil { await context.network.remove(infoHash) }
    }

    /// Checks the next files in turn, and returns whether any was lost or damaged. Those are no longer seeded.
    mutating func removeDamaged() async throws -> Bool {
        if unchecked.isEmpty { unchecked = Array(entries.keys) }
        let count = entries.count
        for _ in 0..<Self.checksPerCall {
            try Task.checkCancellation()
            guard let infoHash = unchecked.popLast() else { break }
            try await check(infoHash)
        }
        return entries.count < count
    }

    /// Hashes a file again if its metadata has changed, the client has dropped it, or its scrub is due.
    mutating func check(_ infoHash: Hash20) async throws {
        guard let entry = entries[infoHash] else { return }
        let path = "\(entry.directory)/\(entry.name)"
        let start = ContinuousClock.now
        let isScrubDue = max(nextScrub, entry.verifiedAt + context.timing.scrub) <= start
        guard isScrubDue || FileStamp(path) != entry.stamp || context.network.peerCount(of: infoHash) == nil else {
            return
        }
        if try await !add(infoHash, name: entry.name, in: entry.directory) {
            await remove(infoHash)
            context.report(.warning("\(path) is \(FileStamp(path) == nil ? "missing" : "damaged")"))
        }
        nextScrub = .now + start.duration(to: .now) * Self.scrubPauseFactor
    }
}

/// The metadata that changes when a file is written or replaced.
struct FileStamp: Hashable {
    private let fields: [Int]

    /// Returns nil if the file is missing.
    init?(_ path: String) {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        fields = [
            Int(truncatingIfNeeded: status.st_ino), Int(status.st_size), status.st_ctim.tv_sec, status.st_ctim.tv_nsec,
        ]
    }
}
