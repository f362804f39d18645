/// An ordered list of changes that a store applies atomically.
public struct WriteBatch: Sendable {
    /// A single change.
    public enum Change: Hashable, Sendable {
        /// Sets the value of a key, replacing any existing value.
        case put(Column, key: [UInt8], value: [UInt8])
        /// Removes a key, which need not exist.
        case delete(Column, key: [UInt8])
        /// Removes the keys in the range `from..<to`. A nil `to` means the end of the table.
        case deleteRange(Column, from: [UInt8], to: [UInt8]?)
    }

    /// The changes in order.
    public private(set) var changes: [Change] = []
    /// The size of all keys and values, in bytes.
    public private(set) var byteCount = 0

    /// Creates an empty batch.
    public init() {}

    /// Whether the batch has no changes.
    public var isEmpty: Bool { changes.isEmpty }

    /// Sets the value of a key, which may be empty.
    public mutating func put(_ column: Column, _ key: [UInt8], _ value: [UInt8]) {
        changes.append(.put(column, key: key, value: value))
        byteCount += key.count + value.count
    }

    /// Removes a key, which need not exist.
    public mutating func delete(_ column: Column, _ key: [UInt8]) {
        changes.append(.delete(column, key: key))
        byteCount += key.count
    }

    /// Removes the keys in the range `start..<end`. On disk this is one record, regardless of the number of keys.
    ///
    /// - Parameter end: nil for the end of the table.
    public mutating func delete(_ column: Column, from start: [UInt8], to end: [UInt8]?) {
        changes.append(.deleteRange(column, from: start, to: end))
        byteCount += start.count + (end?.count ?? 0)
    }

    /// Appends the changes of another batch.
    public mutating func append(_ other: WriteBatch) {
        changes += other.changes
        byteCount += other.byteCount
    }
}
