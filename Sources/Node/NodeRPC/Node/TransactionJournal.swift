package import Chain
import Files
import Foundation
public import Logging
import NIOPosix
package import Primitives

/// A file with the transactions that clients of JSON-RPC have sent. Those that aren't in a block when the node stops
/// are added to the pool again when it starts: peers may have dropped them, and the client relies on them.
///
/// Each line is a transaction in hexadecimal. The lines of a batch are written with one system call, so a node that is
/// killed leaves complete lines; an incomplete one is ignored. The file is rewritten without the transactions that have left the
/// pool: after the start, and each time that it has grown by half of its maximum size.
///
/// The file is synced to the disk once a second at most, and clients don't wait for that. So a power cut loses the
/// transactions of about the last second.
public actor TransactionJournal {
    /// Returns those of the hashes whose transactions are in the pool.
    package typealias Pooled = @Sendable ([Hash32]) async -> Set<Hash32>

    private let path: String
    private let maxBytes: Int
    private let logger: Logger
    /// The lines of the file, so that a rewrite needn't decode them; nil until the file was read.
    private var lines: [Line]?
    private var bytes = 0
    /// The size after the last rewrite.
    private var bytesKept = 0
    /// Whether the last write or sync has failed, so that it is logged only once.
    private var hasFailed = false
    /// Whether lines were written since the last sync.
    private var isUnsynced = false
    private var isSyncing = false
    private let sync: Sync
    private let pause: @Sendable () async -> Void

    private struct Line {
        let hash: Hash32
        /// Its place in the file, without the line feed.
        let range: Range<Int>
    }

    /// Syncs a file to the disk.
    typealias Sync = @Sendable (_ path: String) async throws -> Void

    /// - Parameters:
    ///   - path: the file, which is created when the first transaction is written.
    ///   - maxBytes: maximum size of the file.
    ///   - logger: gets a warning if a transaction can't be written.
    public init(path: String, maxBytes: Int = 16 << 20, logger: Logger) {
        self.init(path: path, maxBytes: maxBytes, logger: logger, sync: Self.syncOnThread) {
            try? await Task.sleep(for: .seconds(1))
        }
    }

    /// - Parameter pause: waits for the minimum time between two syncs.
    init(
        path: String, maxBytes: Int = 16 << 20, logger: Logger, sync: @escaping Sync,
        pause: @escaping @Sendable () async -> Void
    ) {
        self.path = path
        self.maxBytes = maxBytes
        self.logger = logger
        self.sync = sync
        self.pause = pause
    }

    /// On a thread of its own, which a slow disk may block.
    private static func syncOnThread(_ path: String) async throws {
        try await NIOThreadPool.singleton.runIfActive { try AtomicFile.sync(path) }
    }

    /// The transactions in the file, in the order in which they were written.
    package func transactions() -> [PooledTransaction] { Self.decode(content()).map(\.transaction) }

    /// Writes transactions to the file. If that fails, or as far as the file is full, a warning is logged; the transactions stay
    /// in the pool.
    ///
    /// - Parameter pooled: called if the file has to be rewritten first.
    package func append(_ transactions: [PooledTransaction], pooled: Pooled) async {
        guard !transactions.isEmpty else { return }
        await makeRoom(for: transactions.reduce(0) { $0 + 2 * $1.size + 1 }, pooled)
        var (text, added) = ([UInt8](), [Line]())
        for transaction in transactions {
            let start = bytes + text.count
            guard start + 2 * transaction.size < maxBytes else {
                fail("\(path) is full (\(maxBytes) bytes)")
                continue
            }
            text += Hex.encode(transaction.encoded).utf8
            added.append(Line(hash: transaction.hash, range: start..<bytes + text.count))
            text.append(Self.lineFeed)
        }
        guard !text.isEmpty else { return }
        do {
            let expected = bytes + text.count
            try write(Data(text))
            if bytes == expected { lines?.append(contentsOf: added) } else { lines = nil }
        } catch {
            return fail("\(path) can't be written: \(error.localizedDescription)")
        }
        isUnsynced = true
        guard !isSyncing else { return }
        isSyncing = true
        Task { await syncWhileNeeded() }
    }

    /// Lines that are written during a sync or a pause are synced in the next round.
    private func syncWhileNeeded() async {
        while isUnsynced {
            isUnsynced = false
            do {
                try await sync(path)
                hasFailed = false
            } catch {
                fail("\(error)")
            }
            await pause()
        }
        isSyncing = false
    }

    private func makeRoom(for size: Int, _ pooled: Pooled) async {
        guard bytes + size > min(maxBytes, bytesKept + maxBytes / 2) else { return }
        if bytes + size > maxBytes, let lines, !lines.isEmpty {
            // While the pool has more than the file holds, a rewrite gains nothing, and each call would ask for one.
            let sample = stride(from: 0, to: lines.count, by: lines.count / 256 + 1).map { lines[$0].hash }
            guard await !pooled(sample).isSuperset(of: sample) else { return }
        }
        await rotate(pooled)
    }

    /// Rewrites the file without the transactions that have left the pool.
    package func rotate(_ pooled: Pooled) async {
        let before = (lines ?? Self.decode(content()).map(\.line)).map(\.hash)
        let gone = Set(before).subtracting(await pooled(before))
        // Others may have been written while `pooled` ran.
        let old = content()
        var (text, kept) = ([UInt8](), [Line]())
        for line in (old.count == bytes ? lines : nil) ?? Self.decode(old).map(\.line) where !gone.contains(line.hash) {
            kept.append(Line(hash: line.hash, range: text.count..<text.count + line.range.count))
            text += old[line.range]
            text.append(Self.lineFeed)
        }
        do throws(FileError) {
            if !text.isEmpty || FileManager.default.fileExists(atPath: path) {
                try AtomicFile.write(text, to: path, mode: 0o600)
            }
            (lines, bytes) = (kept, text.count)
        } catch {
            fail("\(error)")
        }
        bytesKept = bytes
    }

    private static let lineFeed = UInt8(ascii: "\n")

    private func content() -> [UInt8] {
        (try? FileHandle(forReadingAtPath: path)?.read(upToCount: maxBytes)).map { [UInt8]($0) } ?? []
    }

    private static func decode(_ text: [UInt8]) -> [(line: Line, transaction: PooledTransaction)] {
        text.split(separator: lineFeed).compactMap { line in
            guard let bytes = line.withUnsafeBufferPointer(Hex.decode),
                let transaction = try? PooledTransaction(encoded: bytes[...])
            else { return nil }
            return (Line(hash: transaction.hash, range: line.indices), transaction)
        }
    }

    /// Appends all of the text, or nothing.
    private func write(_ text: Data) throws {
        let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        guard descriptor >= 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        let end = try file.seekToEnd()
        do {
            try file.write(contentsOf: text)
            bytes = Int(end) + text.count
        } catch {
            try? file.truncate(atOffset: end)
            throw error
        }
    }

    private func fail(_ why: String) {
        if !hasFailed { logger.warning("transactions from JSON-RPC won't survive a restart: \(why)") }
        hasFailed = true
    }
}
