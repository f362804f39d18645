/// A table in a key-value store. Each module declares its own columns in an extension of this type.
///
/// Columns are compared by name. The other properties are hints from which an on-disk store chooses its options.
public struct Column: Sendable {
    /// The table's name on disk.
    public let name: String
    /// Whether the values benefit from compression. Hashes and numbers don't.
    public let isCompressible: Bool
    /// Whether the table is read only by scans, so that a filter for point lookups would be useless.
    public let isOnlyScanned: Bool
    /// Zero, or the length of a key prefix within which batches write mostly ascending keys.
    package private(set) var sortedPrefixLength: UInt8 = 0
    /// Whether the same keys are read again and again, so that the store should cache their values.
    package private(set) var isCached: Bool = false
    /// A hash of `name`, which tells most columns apart without reading their names.
    private let fingerprint: UInt32

    /// Creates a column. Columns with the same name refer to the same table.
    public init(_ name: String, isCompressible: Bool = false, isOnlyScanned: Bool = false) {
        self.name = name
        fingerprint = name.utf8.reduce(0) { $0 &* 31 &+ UInt32($1) }
        self.isCompressible = isCompressible
        self.isOnlyScanned = isOnlyScanned
    }

    /// Returns the column with a `sortedPrefixLength`. Its range deletions should start with shorter keys, because others cost
    /// as much as deleting each key.
    package func sorted(withinPrefixOf length: UInt8) -> Column {
        var column: Column = self
        column.sortedPrefixLength = length
        return column
    }

    /// Returns the column with `isCached` set.
    package func cached() -> Column {
        var column = self
        column.isCached = true
        return column
    }
}

extension Column: Hashable {
    public static func == (left: Column, right: Column) -> Bool {
        left.fingerprint == right.fingerprint && left.name == right.name
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(fingerprint) }
}
