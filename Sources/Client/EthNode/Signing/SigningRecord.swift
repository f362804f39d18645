package import KeyValue
import Primitives
import RLP
import Storage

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

    private static let key: [UInt8] = Array("signing".utf8)

    /// The address of the key; nil in a record of release 0.3.0.
    var owner: Address?
    package var height: UInt64 = 0
    package var awaited: Evidence = .unneeded
    /// The Unix time at which the wait began. Restarts keep it.
    var since: UInt64 = 0
    /// Whether another process held a record's lock when the node started.
    package var isLocked: Bool = false
    /// The operator's assurance, at this start, that no node has a block after this one.
    var resumeAfter: UInt64?

    package var signed: SignedHeight {
        SignedHeight(height: height, incompleteUntil: awaited == .newBlock ? since : nil)
    }

    /// Returns nil if no validator has recorded its height in the store.
    package static func read(from store: any KeyValueStore) throws(StorageError) -> SigningRecord? {
        guard let bytes = try store.get(key, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            var record = SigningRecord(
                height: try list.read(), awaited: Evidence(rawValue: try list.read()) ?? .newBlock,
                since: try list.read())
            guard !list.isAtEnd else { return record }
            record.owner = try list.read() as Address
            record.isLocked = try list.read() as UInt8 != 0
            if !list.isAtEnd { record.resumeAfter = try list.read() as UInt64 }
            return record
        } catch {
            throw .malformedRecord(.metadata, key: key, error)
        }
    }

    /// Release 0.3.0 reads the first three fields, and ignores the others.
    package func write(to store: any KeyValueStore, and external: (any SignedHeightStore)?) throws(StorageError) {
        var writer = RLPWriter()
        writer.list { list in
            list.write(height)
            list.write(awaited.rawValue)
            list.write(since)
            guard let owner else { return }
            list.write(owner)
            list.write(UInt8(isLocked ? 1 : 0))
            if let resumeAfter { list.write(resumeAfter) }
        }
        var batch = WriteBatch()
        batch.put(.metadata, Self.key, writer.bytes)
        try store.write(batch, durable: true)
        try external?.write(signed)
    }
}
