package import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

/// The database's copy of a key's `SignedHeight`, and the evidence that the validator awaits.
///
/// This copy is written before the `SignedHeightStore`. So it is the lower of the two only after a rollback of the
/// database, and never after a crash. It has all that `SigningGate` needs, so a recording replays without the files.
package struct SigningRecord: Hashable, Sendable {
    /// The evidence that a validator won't sign a second block for a height.
    package enum Evidence: UInt8, Sendable {
        case unneeded
        /// The chain must reach the signed height.
        case signedHeight
        /// The record is incomplete, so the other validators must also seal a block after `since`.
        case newBlock
    }

    /// The records of former keys, and the time of the last restore.
    struct Past: Hashable, Sendable {
        /// A key whose record was dropped has only its files, as on a new database.
        static let maxRecords: Int = 8

        /// The Unix time of the first start after the last restore or rewind; 0 if there was none.
        var restoredAt: UInt64 = 0
        /// The earlier records since then, the most recent first.
        var records: [SigningRecord] = []
    }

    private static let key: [UInt8] = Array("signing".utf8)

    /// The address of the key; nil in a record of release 0.3.0.
    var owner: Address?
    package var height: UInt64 = 0
    package var awaited: Evidence = .unneeded
    /// The Unix time at which the last wait began or ended, or of the first start; 0 in some records of earlier releases.
    var since: UInt64 = 0
    /// Whether another process held a record's lock when the node started.
    package var isLocked: Bool = false
    /// The operator's assurance, at this start, that no node has a block after this one.
    package var resumeAfter: UInt64?
    var past: Past = .init()

    var isWaiting: Bool { isLocked || awaited != .unneeded }

    private var resumesAtPeersHead: Bool { resumeAfter == SigningRule.Override.atPeersHead.block }

    func mayResume(at head: UInt64, hasPeer: Bool) -> Bool { resumeAfter == head || resumesAtPeersHead && hasPeer }

    /// Ends the wait. An override for one block counts once.
    mutating func reopen(at height: UInt64, unixTime: UInt64) {
        let lasting = resumesAtPeersHead ? resumeAfter : nil
        self = SigningRecord(owner: owner, height: height, since: unixTime, resumeAfter: lasting, past: past)
    }

    package var signed: SignedHeight {
        SignedHeight(height: height, incompleteUntil: awaited == .newBlock ? since : nil)
    }

    /// The records of all keys that have run on the database, the most recent first.
    ///
    /// A key's record stays true while another key runs, because an engine continues the votes that it has saved, whichever
    /// key made them. Like the last key's record, it lacks any votes that were made on a plain copy of the database.
    var ofAllKeys: [SigningRecord] {
        var last = self
        last.past = Past()
        return [last] + past.records
    }

    /// The record as it was before `locked(over:)`; nil if there was none.
    var withoutLock: SigningRecord? {
        guard isLocked else { return self }
        var former = past.records.first
        former?.past = Past(restoredAt: past.restoredAt, records: Array(past.records.dropFirst()))
        return former
    }

    /// Returns a locked copy that keeps the stored record whole for the next start.
    func locked(over stored: SigningRecord?) -> SigningRecord {
        var record = self
        record.isLocked = true
        record.past = Past(restoredAt: stored?.past.restoredAt ?? 0, records: stored?.ofAllKeys ?? [])
        return record
    }

    /// Returns nil if no validator has recorded its height in the store.
    package static func read(from store: any KeyValueStore) throws(StorageError) -> SigningRecord? {
        guard let bytes = try store.get(key, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var record = try readOne(from: &reader)
            if !reader.isAtEnd { record.past.restoredAt = try reader.read() }
            while !reader.isAtEnd { record.past.records.append(try readOne(from: &reader)) }
            return record
        } catch {
            throw .malformedRecord(.metadata, key: key, error)
        }
    }

    /// Release 0.3.0 reads the first three fields of the first list, and ignores the rest.
    package func write(to store: any KeyValueStore, and external: (any SignedHeightStore)?) throws(StorageError) {
        var writer = RLPWriter()
        writeOne(to: &writer)
        if past != Past() { writer.write(past.restoredAt) }
        for record in past.records { record.writeOne(to: &writer) }
        var batch = WriteBatch()
        batch.put(.metadata, Self.key, writer.bytes)
        try store.write(batch, durable: true)
        try external?.write(signed)
    }

    private static func readOne(from reader: inout RLPReader) throws(RLPError) -> SigningRecord {
        var list = try reader.readList()
        var record = SigningRecord(
            height: try list.read(), awaited: Evidence(rawValue: try list.read()) ?? .newBlock, since: try list.read())
        guard !list.isAtEnd else { return record }
        record.owner = try list.read() as Address
        record.isLocked = try list.read() as UInt8 != 0
        if !list.isAtEnd { record.resumeAfter = try list.read() as UInt64 }
        return record
    }

    private func writeOne(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(height)
            list.write(awaited.rawValue)
            list.write(since)
            guard let owner else { return }
            list.write(owner)
            list.write(UInt8(isLocked ? 1 : 0))
            if let resumeAfter { list.write(resumeAfter) }
        }
    }
}
