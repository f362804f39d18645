import Foundation
public import Logging
package import StarlingBlocks
import StarlingFiles
package import StarlingGossip
package import StarlingPrimitives
import Synchronization

/// The journal of local transactions, which are those submitted over JSON-RPC.
///
/// They are added to the pool again when the node starts, because clients rely on them and peers may have dropped them.
///
/// The file is append-only (`JournalFormat`). A batch is written with one system call, so a killed node leaves complete
/// lines; an incomplete one is ignored. The file is rotated, that is, rewritten without the transactions that the node
/// no longer keeps: at startup, whenever it has both doubled and grown by 8 MiB, and when it is full.
///
/// A client gets a transaction's hash only after the file has been synced to the disk. Concurrent submissions share a
/// sync (`GroupCommit`). A replaced transaction stays in effect until its local replacement is on the disk, so that a
/// restart finds one of the two.
public actor TransactionJournal {
    /// Maps each hash to its *successor*: the transaction itself if the node keeps it, or the replacement that the node
    /// keeps instead. It omits the hashes that have neither.
    package typealias Pooled = @Sendable ([Hash32]) async -> [Hash32: Hash32]

    private let path: String
    private var file: AppendOnlyFile?
    private let maxBytes: Int
    private let logger: Logger
    /// The locations of the transactions, so that a rewrite needn't decode the file; nil if they are unknown.
    private var lines: [JournalFormat.Line]?
    private let outcomes: Mutex<OutcomeHistory> = Mutex(OutcomeHistory())
    /// The reported outcomes that have no line yet, because they wait for the sync of a replacement.
    private var unwritten: OutcomeHistory = .init()
    private let hasUnwritten: Atomic<Bool> = .init(false)
    /// The sync that covers each transaction's latest line.
    private var syncs: [Hash32: SyncRound] = [:]
    private var bytes = 0
    /// The checksum of all written lines. It is nil while the content is uncertain: before the first rewrite, after a
    /// failed sync, and after another process has changed the file.
    private var checksum: JournalChecksum?
    /// The checksum of the prefix that the running sync covers; nil after a rewrite.
    private var syncing: JournalChecksum?
    /// The size after the last rewrite.
    private var bytesKept = 0
    /// Whether the last write or sync has failed.
    private let hasFailed: Atomic<Bool> = .init(false)
    /// Whether a failure was logged since the last update of the checksum file.
    private var hasWarned: Bool = false
    /// The sync of the latest line, if lines were written since the checksum file was.
    private var lastSync: SyncRound?
    private var isUpdatingChecksum: Bool = false
    /// For each call of `Pooled` in progress, the transactions that were appended meanwhile.
    private var arrivals: [UInt64: [Hash32]] = [:]
    private var lastQuery: UInt64 = 0
    /// The number of rewrites in progress.
    private var rotations: Int = 0
    /// Whether the node has yet to get some of the file's transactions, which a rotation would therefore delete.
    private var isRestoring: Bool = false
    private let commit: GroupCommit
    private let pause: @Sendable () async -> Void

    /// Returns the free space of the file's disk in bytes; nil if it is unknown.
    private let freeSpace: @Sendable (_ path: String) -> Int?
    /// The disk space that is left free for the database, which needs some even to open.
    ///
    /// It applies only once the journal is larger than a quarter of this size.
    private static let reserve: Int = 32 << 20

    /// - Parameters:
    ///   - path: the file, which is created when the first transaction is written.
    ///   - maxBytes: maximum size of the file. The default exceeds what a node with the default pool can accept.
    ///   - logger: gets a warning if a transaction can't be written.
    public init(path: String, maxBytes: Int = 1 << 30, logger: Logger) {
        self.init(path: path, maxBytes: maxBytes, logger: logger) { (file) throws(FileError) in try file.sync() }
    }

    /// Creates the journal of a temporary chain, which outlasts its process, but needn't survive a power cut.
    package init(temporary path: String, logger: Logger) { self.init(path: path, logger: logger) { _ in } }

    /// - Parameter pause: waits for the minimum time between two updates of the checksum file.
    init(
        path: String, maxBytes: Int = 1 << 30, logger: Logger, sync: @escaping GroupCommit.Sync,
        freeSpace: @escaping @Sendable (_ path: String) -> Int? = TransactionJournal.freeSpace(at:),
        pause: @escaping @Sendable () async -> Void = { try? await Task.sleep(for: .seconds(1)) }
    ) {
        self.freeSpace = freeSpace
        self.path = path
        self.maxBytes = maxBytes
        self.logger = logger
        commit = GroupCommit(sync)
        self.pause = pause
    }

    static func freeSpace(at path: String) -> Int? {
        var status: statvfs = statvfs()
        return statvfs(path, &status) == 0 ? Int(clamping: UInt64(status.f_bavail) * UInt64(status.f_frsize)) : nil
    }

    /// The transactions in the file that were neither replaced nor dropped, in the order in which they were written.
    package func transactions() -> [PooledTransaction] {
        if let damage = Self.damage(at: path) { logger.warning("\(damage)") }
        do { return try read().map(\.transaction) } catch {
            logger.warning("\(path) can't be read, so its transactions aren't restored: \(error.localizedDescription)")
            return []
        }
    }

    /// Passes the file's transactions to `resubmit`, and then rotates it.
    func restore(
        pooled: @escaping Pooled, _ resubmit: @Sendable ([PooledTransaction]) async throws -> Void
    ) async rethrows {
        isRestoring = true
        let stored: [PooledTransaction] = transactions()
        // Fewer take no noticeable time.
        if stored.count >= 1_000 {
            logger.info("restoring \(stored.count) local transactions; calls that use the pool wait until then")
        }
        try await resubmit(stored)
        isRestoring = false
        await rotate(pooled)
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
        try? await append(report.revived, pooled: pooled)
        for outcome in report.outcomes { unwritten[outcome.hash] = outcome.status }
        await writeOutcomes(pooled)
    }

    /// Writes the outcomes of the transactions that have no successor, or whose successor is on the disk.
    private func writeOutcomes(_ pooled: Pooled) async {
        // Set before any sync is checked, so that the call whose sync ends later comes back here.
        hasUnwritten.store(true, ordering: .sequentiallyConsistent)
        let waiting: [(hash: Hash32, status: TransactionStatus)] = unwritten.all
        let successors: [Hash32: Hash32] = await successors(of: waiting.map(\.hash), pooled)
        var text: [UInt8] = []
        for (hash, status) in waiting where unwritten[hash] == status {
            // A client may have resubmitted the transaction since the report.
            if successors[hash] != hash {
                if let successor = successors[hash], syncs[successor]?.hasSucceeded != true { continue }
                outcomes.withLock { $0[hash] = status }
                text += JournalFormat.line(of: hash, status)
            }
            unwritten[hash] = nil
        }
        hasUnwritten.store(!unwritten.isEmpty, ordering: .sequentiallyConsistent)
        if !text.isEmpty { _ = try? write(text, lines: []) }
    }

    /// Appends transactions to the file, and returns once they are on the disk.
    ///
    /// - Parameter pooled: called if the file has to be rewritten first.
    package nonisolated func append(
        _ transactions: [PooledTransaction], pooled: @escaping Pooled
    ) async throws(JournalError) {
        guard let sync = try await write(transactions, pooled: pooled) else { return }
        try await sync.wait()
        if hasUnwritten.load(ordering: .sequentiallyConsistent) { await writeOutcomes(pooled) }
    }

    /// Appends all of the transactions or none, and returns the sync that covers them; nil if there are none.
    package func write(
        _ transactions: [PooledTransaction], pooled: @escaping Pooled
    ) async throws(JournalError) -> SyncRound? {
        guard !transactions.isEmpty else { return nil }
        await makeRoom(for: Self.size(of: transactions), pooled)
        var text: [UInt8] = []
        var added: [JournalFormat.Line] = []
        for transaction in transactions {
            let start: Int = bytes + text.count
            text += Hex.encode(transaction.encoded).utf8
            added.append(JournalFormat.Line(hash: transaction.hash, range: start..<bytes + text.count))
            text.append(JournalFormat.lineFeed)
            outcomes.withLock { if !$0.isEmpty { $0[transaction.hash] = nil } }
        }
        for query in Array(arrivals.keys) { arrivals[query] = (arrivals[query] ?? []) + added.map(\.hash) }
        return try write(text, lines: added)
    }

    /// Throws if the last write has failed, and there is still no space for the transactions.
    ///
    /// The node then refuses them before it relays them, so that the client knows that they won't be mined.
    nonisolated func checkSpace(
        for transactions: [PooledTransaction], pooled: @escaping Pooled
    ) async throws(JournalError) {
        guard hasFailed.load(ordering: .relaxed) else { return }
        let size: Int = Self.size(of: transactions)
        await makeRoom(for: size, pooled)
        try await checkLimits(for: size)
        if let free = freeSpace(path), free < size { throw JournalError(.diskFull(path: path)) }
    }

    private static func size(of transactions: [PooledTransaction]) -> Int {
        transactions.reduce(0) { $0 + 2 * $1.size + 1 }
    }

    private func checkLimits(for size: Int) throws(JournalError) {
        guard bytes + size <= maxBytes else { throw JournalError(reason: "the journal is full (\(maxBytes) bytes)") }
        guard hasSpace(for: size) else {
            throw JournalError(reason: "the disk has less than \(Self.reserve >> 20) MiB free")
        }
    }

    private func write(_ text: [UInt8], lines added: [JournalFormat.Line]) throws(JournalError) -> SyncRound {
        noteFailedSync()
        // Uncertain content may end in the middle of a line, which would swallow the first new one.
        let text: [UInt8] = checksum == nil ? [JournalFormat.lineFeed] + text : text
        let expected: Int = bytes + text.count
        let sync: SyncRound
        do throws(JournalError) {
            try checkLimits(for: text.count)
            do throws(FileError) { sync = try appendToFile(text) } catch { throw JournalError(error) }
        } catch {
            fail("\(error)")
            throw error
        }
        hasFailed.store(false, ordering: .relaxed)
        if bytes == expected { lines?.append(contentsOf: added) } else { lines = nil }
        if bytes == expected { checksum?.add(text) } else { checksum = nil }
        for line in added { syncs[line.hash] = sync }
        lastSync = sync
        if !exchange(&isUpdatingChecksum, with: true) { Task { await updateChecksum() } }
        return sync
    }

    private func appendToFile(_ text: [UInt8]) throws(FileError) -> SyncRound {
        let current: AppendOnlyFile = if let file, file.checkPath() { file } else { try AppendOnlyFile(path: path) }
        file = current
        bytes = try current.append(text)
        return commit.request(current)
    }

    /// After a failed sync, the disk may lack any of the lines since the last successful one.
    private func noteFailedSync() {
        guard let error = commit.takeFailure() else { return }
        lines = nil
        checksum = nil
        fail("\(JournalError(error))")
    }

    /// Writes the checksum file until it covers all lines. Lines written during a pause wait for the next round.
    private func updateChecksum() async {
        while let sync = lastSync.take() {
            noteFailedSync()
            syncing = checksum
            do throws(JournalError) {
                try await sync.wait()
                syncing?.write(beside: path)
                hasWarned = false
            } catch {
                noteFailedSync()
            }
            await pause()
        }
        isUpdatingChecksum = false
    }

    /// Queries the node. A transaction that is appended meanwhile is its own successor.
    private func successors(of hashes: [Hash32], _ pooled: Pooled) async -> [Hash32: Hash32] {
        lastQuery += 1
        let query: UInt64 = lastQuery
        arrivals[query] = []
        var found: [Hash32: Hash32] = [:]
        // Query in batches, so that the node isn't blocked for long.
        for start in stride(from: 0, to: hashes.count, by: 4_096) {
            let batch: [Hash32] = Array(hashes[start...].prefix(4_096))
            found.merge(await pooled(batch)) { $1 }
        }
        for hash in arrivals.removeValue(forKey: query) ?? [] { found[hash] = hash }
        return found
    }

    private func hasSpace(for size: Int) -> Bool {
        bytes <= Self.reserve / 4 || freeSpace(path).map { $0 - size >= Self.reserve } ?? true
    }

    private func makeRoom(for size: Int, _ pooled: @escaping Pooled) async {
        let isFull: Bool = bytes + size > maxBytes || !hasSpace(for: size)
        guard isFull || bytes + size > bytesKept + min(maxBytes / 2, max(bytesKept, 8 << 20)) else { return }
        // Concurrent requests reach the threshold together, and one rewrite serves them all.
        guard !isRestoring, rotations == 0 || bytes + size > maxBytes else { return }
        if isFull, let lines, !lines.isEmpty {
            // Sample the entries first: if the node keeps them all, a rewrite frees nothing, and every call would
            // repeat it.
            let sample = stride(from: 0, to: lines.count, by: lines.count / 256 + 1).map { lines[$0].hash }
            let successors: [Hash32: Hash32] = await pooled(sample)
            guard sample.contains(where: { successors[$0] != $0 }) else { return }
        }
        // Rotate in a new task, off the caller's event loop. Count it now, so that no second rotation starts meanwhile.
        rotations += 1
        defer { rotations -= 1 }
        await Task { await rotate(pooled) }.value
    }

    /// Rewrites the file without the transactions that the node no longer keeps.
    package func rotate(_ pooled: @escaping Pooled) async {
        rotations += 1
        defer { rotations -= 1 }
        guard let before: [JournalFormat.Line] = currentLines() else { return }
        let successors: [Hash32: Hash32] = await successors(of: before.map(\.hash), pooled)
        let outcomes = outcomes.withLock { $0 }
        // More transactions may have been appended while `pooled` ran.
        guard let current = currentLines() else { return }
        let live: [JournalFormat.Line] = JournalFormat.latest(of: current.lazy.filter { outcomes[$0.hash] == nil })
        let staying = Set(live.lazy.map(\.hash).filter { successors[$0] == $0 })
        var kept: [JournalFormat.Line] = live.filter { line in
            successors[line.hash].map { $0 == line.hash || !staying.contains($0) } ?? false
        }
        let start: [UInt8] = outcomes.all.flatMap { JournalFormat.line(of: $0.hash, $0.status) }
        // Close the old file, which frees its disk space.
        file = nil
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
            syncs = Dictionary(uniqueKeysWithValues: kept.lazy.map { ($0.hash, SyncRound.completed) })
        } catch {
            warn("the journal of local transactions can't be rewritten: \(error)")
        }
        bytesKept = bytes
        if !unwritten.isEmpty { Task { await writeOutcomes(pooled) } }
    }

    /// The lines of transactions. The file is decoded only if it differs from what this journal has written.
    ///
    /// - Returns: nil if the file can't be read. It must not be rewritten then.
    private func currentLines() -> [JournalFormat.Line]? {
        noteFailedSync()
        let size = UInt64(bytes + (file?.spareBytes ?? 0))
        if let lines, (try? FileHandle(forReadingAtPath: path)?.seekToEnd()) == size { return lines }
        do { return try read().map(\.line) } catch {
            warn("\(path) can't be read, so it isn't rewritten: \(error.localizedDescription)")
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
        hasFailed.store(true, ordering: .relaxed)
        warn("transactions from JSON-RPC can't be stored in \(path), so their submission fails: \(why)")
    }

    private func warn(_ text: String) {
        if !exchange(&hasWarned, with: true) { logger.warning("\(text)") }
    }
}
