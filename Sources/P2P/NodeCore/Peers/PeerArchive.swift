import StarlingDevP2P
import StarlingKeyValue
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

extension Column {
    /// The records of peers (`PeerRecord`).
    static let peers = Column("peers")
}

/// Stores the records of the peer book, and writes only those that have changed.
struct PeerArchive: Sendable {
    /// The maximum number of records to read: more than the peer book ever keeps.
    private static let maxRecords = 32_768
    /// The maximum number of damaged records that are reported one by one.
    private static let maxWarnings = 8

    let store: any KeyValueStore
    /// The time until the next write. It doubles each time, up to `maxInterval`. It is short at first, so that a
    /// node that fails soon after its start still knows its peers after a restart.
    private var interval: Duration = .seconds(5)
    private let maxInterval: Duration = .seconds(60)
    /// The records on disk, once the running write is done. An empty value marks a record whose update or deletion is
    /// unconfirmed.
    private var written: [[UInt8]: [UInt8]] = [:]
    private var warnings: [String] = []
    /// The running write. Its result is the error, if there was one.
    private var jobs = JobTable<StorageError?>()
    private(set) var nextWrite: Instant?
    /// The records at shutdown, while they wait for a running write.
    var lastRecords: [PeerRecord]?

    init(_ store: any KeyValueStore, now: Instant) {
        self.store = store
        nextWrite = now + interval
    }

    /// Reads the records of an earlier run. After an error the node begins without records.
    mutating func load() -> [PeerRecord] {
        var records: [PeerRecord] = []
        do throws(StorageError) {
            try store.scan(.peers, limit: Self.maxRecords) { key, value in
                records.append(PeerRecord(key: key, value: value))
                return true
            }
        } catch {
            warnings.append("the peer database can't be read: \(error)")
        }
        for record in records { written[record.key] = record.value }
        return records
    }

    /// Adds warnings about damaged records.
    mutating func recordDamaged(_ damaged: [(key: [UInt8], error: PeerRecordError)]) {
        warnings += damaged.prefix(Self.maxWarnings).map {
            "entry \(Hex.encode($0.key)) of the peer database is ignored: \($0.error)"
        }
        let rest = damaged.count - Self.maxWarnings
        if rest > 0 { warnings.append("\(rest) more entries of the peer database are ignored") }
    }

    /// Removes and returns the warnings for the operator, one line each.
    mutating func takeWarnings() -> [String] { exchange(&warnings, with: []) }

    var isWriting: Bool { jobs.count > 0 }

    /// A job that writes the changes to the store; nil if there are none, or if another write is running.
    mutating func write(_ records: [PeerRecord], now: Instant) -> Job? {
        interval = min(interval + interval, maxInterval)
        nextWrite = now + (isWriting ? .seconds(1) : interval)
        guard !isWriting else { return nil }
        var batch = WriteBatch()
        var removed = written
        for record in records {
            let old = removed.removeValue(forKey: record.key)
            if old != record.value { batch.put(.peers, record.key, record.value) }
        }
        // Sorted, so that the same seed gives the same trace.
        for key in removed.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) { batch.delete(.peers, key) }
        guard !batch.isEmpty else { return nil }
        written = removed.mapValues { _ in [] }
        for record in records { written[record.key] = record.value }
        let (store, changes) = (store, batch)
        return jobs.add("keep peers", outlivesStop: true) {
            do throws(StorageError) {
                // Durable, because an attacker may wait for nodes that lose their good peers by a power failure.
                try store.write(changes, durable: true)
                return nil
            } catch {
                return error
            }
        }
    }

    /// Handles a completed write. After a failure, the next one writes all records.
    ///
    /// - Returns: the error, if there was one.
    mutating func writeCompleted(_ ticket: UInt64) -> StorageError? {
        guard let error = jobs.takeResult(of: ticket) ?? nil else {
            written = written.filter { !$0.value.isEmpty }
            return nil
        }
        written = written.mapValues { _ in [] }
        return error
    }

    /// Prevents further writes, because the node stops.
    mutating func close() { nextWrite = nil }
}
