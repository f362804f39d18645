/// Read access to tables of byte strings, ordered by key: a store, or a snapshot of one.
///
/// Calls are synchronous and may come from any thread.
public protocol KeyValueReader: Sendable {
    /// The value of `key`; nil if there is none.
    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]?

    /// Calls `body` with each entry from `start` on, in the order of the keys, until it returns false.
    ///
    /// - Parameters:
    ///   - start: the first key, which need not exist; nil for the end at which the scan begins.
    ///   - reverse: whether to scan in descending order.
    ///   - limit: the maximum number of entries.
    ///
    /// The scan sees the table as it was at the start. `body` may use the store.
    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) throws(StorageError)

    /// Scans in ascending order without allocating arrays. The buffers are valid only during the call to `body`.
    func scanInPlace(
        _ column: Column, from start: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError)

    /// Like `scanInPlace(_:from:limit:_:)`, but ends after the last key that starts with `prefix`.
    ///
    /// Prefer this to checking the prefix in `body`: to find the first key after the prefix, an on-disk store may have to
    /// skip any number of deleted entries.
    ///
    /// - Parameter start: the first key, which need not exist. It must start with `prefix`.
    func scanInPlace(
        _ column: Column, from start: [UInt8], within prefix: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError)

    /// Decoded values by the hash of their encoding, which a store shares with its snapshots. The default is nil.
    var objectCache: HashCache<any AnyObject & Sendable>? { get }

    /// The count of the store's failed reads. The default is nil.
    var readFailures: ReadFailures? { get }
}

extension KeyValueReader {
    public var objectCache: HashCache<any AnyObject & Sendable>? { nil }

    public var readFailures: ReadFailures? { nil }

    /// The default implementation compares each key with the prefix.
    public func scanInPlace(
        _ column: Column, from start: [UInt8], within prefix: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try scanInPlace(column, from: start, limit: limit) { key, value in key.starts(with: prefix) && body(key, value)
        }
    }

    /// The default implementation calls `scan`, which suits an in-memory store: its entries are already arrays.
    public func scanInPlace(
        _ column: Column, from start: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try scan(column, from: start, reverse: false, limit: limit) { key, value in
            key.withUnsafeBytes { key in value.withUnsafeBytes { body(key, $0) } }
        }
    }

    /// The entries from `start` upwards.
    public func scan(
        _ column: Column, from start: [UInt8]? = nil, limit: Int = .max,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) throws(StorageError) {
        try scan(column, from: start, reverse: false, limit: limit, body)
    }
}
