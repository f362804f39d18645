package import KeyValue
import RLP
import Storage

/// The highest block that a validator may have signed, kept outside its database so that a restore doesn't roll it back.
package protocol SignedHeightStore: Sendable {
    /// Returns 0 if no height is stored.
    func read() throws(StorageError) -> UInt64
    /// Returns once the height is durable.
    func write(_ height: UInt64) throws(StorageError)
}

/// The database's copy of a validator's signed height, and the evidence that the validator awaits.
///
/// This copy is written before the `SignedHeightStore`. So it is the lower of the two only after a rollback of the
/// database, and never after a crash.
package struct SigningRecord: Equatable, Sendable {
    /// The evidence that a validator won't sign a second block for a height.
    package enum Evidence: UInt8, Sendable {
        case unneeded
        /// The chain must reach the signed height.
        case signedHeight
        /// The signed height is unknown, so the other validators must seal a block after the restore.
        case newBlock
    }

    private static let key: [UInt8] = Array("signing".utf8)

    /// The highest block that the validator may have signed. It stays 0 until the validator has had a peer, because
    /// before that no other node can have its blocks.
    package var height: UInt64 = 0
    package var awaited: Evidence = .unneeded
    /// For `newBlock`, the Unix time of the first start after the restore. Further restarts keep it.
    var restoredAt: UInt64 = 0

    /// Returns nil unless `reconcile` has been called for the store.
    static func read(from store: any KeyValueStore) throws(StorageError) -> SigningRecord? {
        guard let bytes = try store.get(key, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            return SigningRecord(
                height: try list.read(), awaited: Evidence(rawValue: try list.read()) ?? .newBlock,
                restoredAt: try list.read())
        } catch {
            throw .malformedRecord(.metadata, key: key, error)
        }
    }

    func write(to store: any KeyValueStore, and external: (any SignedHeightStore)? = nil) throws(StorageError) {
        var writer = RLPWriter()
        writer.list { list in
            list.write(height)
            list.write(awaited.rawValue)
            list.write(restoredAt)
        }
        var batch = WriteBatch()
        batch.put(.metadata, Self.key, writer.bytes)
        try store.write(batch, durable: true)
        try external?.write(height)
    }

    /// Decides before a validator starts whether it must wait, and stores the decision. The store must have its genesis block.
    ///
    /// - Parameters:
    ///   - isRestored: whether the database was restored or rewound since the last call.
    ///   - isAlone: whether the node is the only validator, and has no configured peers.
    ///   - newestBlock: the operator's assurance that no node has a block after this one. It is ignored unless it is
    ///     the head.
    @discardableResult
    package static func reconcile(
        _ store: any KeyValueStore, with external: any SignedHeightStore, isRestored: Bool, isAlone: Bool,
        newestBlock: UInt64?, unixTime: UInt64
    ) throws(StorageError) -> SigningRecord {
        let stored = try read(from: store)
        let signed = try external.read()
        var record = stored ?? SigningRecord()
        if signed > record.height || isRestored && signed > 0 && signed == record.height {
            record = SigningRecord(height: signed, awaited: .signedHeight)
        } else if isRestored, record.height > 0 || !isAlone {
            record.awaited = .newBlock
            record.restoredAt = max(unixTime, try ChainStore(store).head()?.timestamp ?? 0)
        }
        if record.awaited != .unneeded, let newestBlock, try ChainStore(store).head()?.number == newestBlock {
            record = SigningRecord(height: newestBlock)
            try record.write(to: store, and: external)
        } else if record != stored {
            try record.write(to: store)
        }
        return record
    }
}
