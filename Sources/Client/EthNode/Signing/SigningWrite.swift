package import KeyValue

/// A chain job's update of the `SigningRecord`. It precedes the engine's signature.
package struct SigningWrite: Sendable {
    let record: SigningRecord
    /// The record on disk.
    let written: SigningRecord?
    /// Whether the job's blocks raise the record.
    let advances: Bool

    /// - Parameter height: the number of the job's built block, validated proposal or new head.
    /// - Returns: the record that was written; nil if it hasn't changed.
    package func perform(
        height: UInt64?, in store: any KeyValueStore, and external: (any SignedHeightStore)?
    ) throws(StorageError) -> SigningRecord? {
        var record = record
        if advances, let height { record.height = max(record.height, height) }
        guard record != written else { return nil }
        try record.write(to: store, and: external)
        return record
    }
}
