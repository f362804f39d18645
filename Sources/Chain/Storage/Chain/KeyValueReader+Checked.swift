import StarlingKeyValue
import StarlingPrimitives

// Reads that tell damage from data that may be absent.
extension KeyValueReader {
    /// Returns a record; nil if it is absent, and no other record implies it.
    ///
    /// - Parameter isRequired: reads the records that are written in the same batch as this one, or after it.
    /// - Throws: `damaged` if the record is required and absent.
    func get(
        _ key: [UInt8], in column: Column, requiredIf isRequired: (any KeyValueReader) throws(StorageError) -> Bool
    ) throws(StorageError) -> [UInt8]? {
        if let value = try get(key, in: column) { return value }
        guard try isRequired(self) else { return nil }
        // A batch may have been written between those reads, so only a snapshot proves the damage.
        let snapshot: any KeyValueReader = try (self as? any KeyValueStore)?.snapshot() ?? self
        if let value = try snapshot.get(key, in: column) { return value }
        guard try isRequired(snapshot) else { return nil }
        let error = StorageError.damaged(reason: "record \(Hex.encode(key)) of \(column.name) is missing")
        readFailures?.record(error)
        throw error
    }

    /// Like `scanInPlace`, with a `body` that may throw.
    func visit(
        _ column: Column, from start: [UInt8], within prefix: [UInt8] = [], limit: Int = .max,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws(StorageError) -> Bool
    ) throws(StorageError) {
        var failure: StorageError?
        try scanInPlace(column, from: start, within: prefix, limit: limit) { key, value in
            do throws(StorageError) { return try body(key, value) } catch {
                failure = error
                return false
            }
        }
        if let failure { throw failure }
    }
}

extension StorageError {
    /// Creates the error for a record whose key or value has the wrong length.
    static func malformedRecord(_ column: Column, key: some Sequence<UInt8>) -> StorageError {
        .malformedRecord(column, key: Array(key), reason: "its length is wrong")
    }
}
