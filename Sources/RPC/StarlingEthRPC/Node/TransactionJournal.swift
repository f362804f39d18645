package import Chain
import Files
import Foundation
package import Gossip
public import Logging
import NIOPosix
package import Primitives
import Synchronization

/// The journal of local transactions, which are those submitted over JSON-RPC.
///
/// They are added to the pool again when the node starts, because clients rely on them and peers may have dropped them.
///
/// The file is append-only (`JournalFormat`). A batch is written with one system call, so a killed node leaves complete
/// lines; an incomplete one is ignored. The file is rotated, that is, rewritten without the transactions that the node
/// no longer keeps: at startup, whenever it has both doubled and grown by 8 MiB, and when it is full.
///
/// The file is synced to the disk once a second at most, and clients don't wait for that. So a power cut loses the
/// transactions of about the last second.
public actor TransactionJournal {
    /// Returns the subset of the hashes whose transactions the node still keeps.
    package typealias Pooled = @Sendable ([Hash32]) async -> Set<Hash32>

    private let path: String
    private var file: AppendOnlyFile
    private let maxBytes: Int
    private let logger: Logger
    /// The locations of the transactions, so that a rewrite needn't decode the file; nil if they are unknown.
    private var lines: [JournalFormat.Line]?
    private let outcomes: Mutex<OutcomeHistory> = Mutex(OutcomeHistory())
    private var bytes = 0
    /// The checksum of the whole file; nil before the first rewrite, and after another process has changed the file.
    private var checksum: JournalChecksum?
    /// The checksum of the prefix that the running sync covers; nil after a rewrite.
    private var syncing: JournalChecksum?
    /// The size after the last rewrite.
    private var bytesKept = 0
    /// Whether the last write or sync has failed, so that it is logged only once.
    private var hasFailed = false
    /// Whether lines were written since the last sync.
    private var isUnsynced = false
    private var isSyncing = false
    /// The number of rewrites in progress.
    private var rotations: Int = 0
    private let sync: Sync
    private let pause: @Sendable () async -> Void

    /// Returns the free space of the file's disk in bytes; nil if it is unknown.
    private let freeSpace: @Sendable (_ path: String) -> Int?
    /// The disk space that is left free for the database, which needs some even to open.
    ///
    /// It applies only once the journal is larger than a quarter of this size.
    private static let reserve: Int = 32 << 20

    /// Syncs a file to the disk.
    typealias Sync = @Sendable (_ path: String) async throws -> Void

    /// - Parameters:
    ///   - path: the file, which is created when the first transaction is written.
    ///   - maxBytes: maximum size of the file. The default exceeds what a node with the default pool can accept.
    ///   - logger: gets a warning if a transaction can't be written.
    public init(path: String, maxBytes: Int = 1 << 30, logger: Logger) {
        self.init(path: path, maxBytes: maxBytes, logger: logger, sync: Self.syncOnThread) {
            try? await Task.sleep(for: .seconds(1))
        }
    }

    /// - Parameter pause: waits for the minimum time between two syncs.
    init(
        path: String, maxBytes: Int = 1 << 30, logger: Logger, sync: @escaping Sync,
        freeSpace: @escaping @Sendable (_ path: String) -> Int? = TransactionJournal.freeSpace(at:),
        pause: @escaping @Sendable () async -> Void
    ) {
        self.freeSpace = freeSpace
        self.path = path
        file = AppendOnlyFile(path: path)
        self.maxBytes = maxBytes
        self.logger = logger
        self.sync = sync
        self.pause = pause
    }

    static func freeSpace(at path: String) -> Int? {
        var status: statvfs = statvfs()
        return statvfs(path, &status) == 0 ? Int(clamping: UInt64(status.f_bavail) * UInt64(status.f_frsize)) : nil
    }

    /// Syncs the file on a thread pool, because a slow disk can block for a long time.
    private static func syncOnThread(_ path: String) async throws {
        try await NIOThreadPool.singleton.runIfActive { try AtomicFile.sync(path) }
    }

    /// The transactions in the file that were neither replaced nor dropped, in the order in which they were written.
    package func transactions() -> [PooledTransaction] {
        if let damage = Self.damage(at: path) { logger.warning("\(damage)") }
        do { return try read().map(\.transaction) } catch {
            logger.warning("\(path) can't be read, so its transactions aren't restored: \(error.localizedDescription)")
            return []
        }
    }

    /// The status of a transaction that was replaced or dropped, even before the last restart.
    package nonisolated func outcome(of hash: Hash32) -> TransactionStatus? { outcomes.withLock { $0[hash] } }

    /// Returns a warning if a journal has lost or altered lines that were synced.
    package static func damage(at path: String) -> String? {
        JournalChecksum.matches(path)
            ? nil : "\(path) is damaged or missing; once the node runs, send its pending transactions again"
    }

    /// Records transactions that were replaced or dropped, so that a restart doesn't revive them.
    package func append(_ report: LocalTransactionReport, pooled: @escaping Pooled) async {
        await append(report.revived, pooled: pooled)
        // Skip the transactions that a client has resubmitted since the report.
        let kept: Set<Hash32> = await pooled(report.outcomes.map(\.hash))
        var text: [UInt8] = []
        for outcome in report.outcomes where !kept.contains(outcome.hash) {
            outcomes.withLock { $0[outcome.hash] = outcome.status }
            text += JournalFormat.line(of: outcome.hash, outcome.status)
        }
        if bytes + text.count <= maxBytes { append(text, lines: []) }
    }

    /// Appends transactions to the file. If the write fails or the file is full, a warning is logged, and the
    /// transactions stay in the pool.
    ///
    /// - Parameter pooled: called if the file has to be rewritten first.
    package func append(_ transactions: [PooledTransaction], pooled: @escaping Pooled) async {
        guard !transactions.isEmpty else { return }
        await makeRoom(for: transactions.reduce(0) { $0 + 2 * $1.size + 1 }, pooled)
        var (text, added): ([UInt8], [JournalFormat.Line]) = ([], [])
        for transaction in transactions {
            let start = bytes + text.count
            guard start + 2 * transaction.size < maxBytes else {
                fail("\(path) is full (\(maxBytes) bytes)")
                continue
            }
            text += Hex.encode(transaction.encoded).utf8
            added.append(JournalFormat.Line(hash: transaction.hash, range: start..<bytes + text.count))
            text.append(JournalFormat.lineFeed)
            outcomes.withLock { if !$0.isEmpty { $0[transaction.hash] = nil } }
        }
        append(text, lines: added)
    }

    private func append(_ text: [UInt8], lines added: [JournalFormat.Line]) {
        guard !text.isEmpty else { return }
        guard hasSpace(for: text.count) else {
            return fail("the disk of \(path) has less than \(Self.reserve >> 20) MiB free; free some space")
        }
        do {
            let expected = bytes + text.count
            bytes = try file.append(text)
            if bytes == expected { lines?.append(contentsOf: added) } else { lines = nil }
            if bytes == expected { checksum?.add(text) } else { checksum = nil }
        } catch {
            return fail("\(path) can't be written: \(error.localizedDescription)")
        }
        isUnsynced = true
        guard !isSyncing else { return }
        isSyncing = true
        Task { await syncWhileNeeded() }
    }

    /// Syncs the file until no unsynced lines remain. Lines written during a sync or a pause wait for the next round.
    private func syncWhileNeeded() async {
        while isUnsynced {
            isUnsynced = false
            // The sync opens the file by path. Reopen for appends too, in case someone has renamed the journal.
            file.close()
            do {
                syncing = checksum
                try await sync(path)
                syncing?.write(beside: path)
                hasFailed = false
            } catch {
                fail("\(error)")
            }
            await pause()
        }
        isSyncing = false
    }

    private func hasSpace(for size: Int) -> Bool {
        bytes <= Self.reserve / 4 || freeSpace(path).map { $0 - size >= Self.reserve } ?? true
    }

    private func makeRoom(for size: Int, _ pooled: @escaping Pooled) async {
        let isFull: Bool = bytes + size > maxBytes || !hasSpace(for: size)
        guard isFull || bytes + size > bytesKept + min(maxBytes / 2, max(bytesKept, 8 << 20)) else { return }
        // Concurrent requests reach the threshold together, and one rewrite serves them all.
        guard rotations == 0 || bytes + size > maxBytes else { return }
        if isFull, let lines, !lines.isEmpty {
            // Sample the entries first: if the node keeps them all, a rewrite frees nothing, and every call would
            // repeat it.
            let sample = stride(from: 0, to: lines.count, by: lines.count / 256 + 1).map { lines[$0].hash }
            guard await !pooled(sample).isSuperset(of: sample) else { return }
        }
        // Rotate in a new task, off the caller's event loop. Count it now, so that no second rotation starts meanwhile.
        rotations += 1
        defer { rotations -= 1 }
        await Task { await rotate(pooled) }.value
    }

    /// Rewrites the file without the transactions that the node no longer keeps.
    package func rotate(_ pooled: Pooled) async {
        rotations += 1
        defer { rotations -= 1 }
        guard let before: [JournalFormat.Line] = currentLines() else { return }
        var omitted: Set<Hash32> = []
        // Query in batches, so that the node isn't blocked for long.
        for start in stride(from: 0, to: before.count, by: 4_096) {
            let hashes: [Hash32] = before[start...].prefix(4_096).map(\.hash)
            omitted.formUnion(Set(hashes).subtracting(await pooled(hashes)))
        }
        let outcomes = outcomes.withLock { $0 }
        // More transactions may have been appended while `pooled` ran.
        guard let current = currentLines() else { return }
        var kept: [JournalFormat.Line] = JournalFormat.latest(
            of: current.lazy.filter { !omitted.contains($0.hash) && outcomes[$0.hash] == nil })
        let start: [UInt8] = outcomes.all.flatMap { JournalFormat.line(of: $0.hash, $0.status) }
        // Close the file before replacing it. If it has another hard link, the next append wouldn't notice the change.
        file.close()
        JournalChecksum.remove(beside: path)
        syncing = nil
        do throws(FileError) {
            var written = JournalChecksum()
            if !start.isEmpty || FileManager.default.fileExists(atPath: path) {
                written = try JournalFormat.rewrite(path, start: start, lines: &kept)
                written.write(beside: path)
            }
            (lines, bytes) = (kept, written.size)
            checksum = written
        } catch {
            fail("\(error)")
        }
        bytesKept = bytes
    }

    /// The lines of transactions. The file is decoded only if it differs from what this journal has written.
    ///
    /// - Returns: nil if the file can't be read. It must not be rewritten then.
    private func currentLines() -> [JournalFormat.Line]? {
        if let lines, (try? FileHandle(forReadingAtPath: path)?.seekToEnd()) == UInt64(bytes) { return lines }
        do { return try read().map(\.line) } catch {
            fail("\(path) can't be read: \(error.localizedDescription)")
            return nil
        }
    }

    private func content() throws -> [UInt8] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: path))
        let size = try file.seekToEnd()
        try file.seek(toOffset: 0)
        return try file.read(upToCount: min(Int(clamping: size), maxBytes)).map { [UInt8]($0) } ?? []
    }

    /// Reads the transactions of the file, and adds its outcomes to `outcomes`.
    private func read() throws -> [(line: JournalFormat.Line, transaction: PooledTransaction)] {
        var all = outcomes.withLock { $0 }
        defer { outcomes.withLock { [all] in $0 = all } }
        return JournalFormat.decode(try content(), outcomes: &all)
    }

    private func fail(_ why: String) {
        if !hasFailed { logger.warning("transactions from JSON-RPC won't survive a restart: \(why)") }
        hasFailed = true
    }
}
