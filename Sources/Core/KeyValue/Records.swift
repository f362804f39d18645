/// A small set of named records that belong to one owner, in a shared table. Access touches the disk, so do it in a
/// job.
public struct Records: Sendable {
    private let store: any KeyValueStore
    private let owner: String

    /// - Parameter owner: the name of the capability that keeps them.
    public init(_ store: any KeyValueStore, owner: String) {
        self.store = store
        self.owner = owner
    }

    /// The value of a record; nil if there is none.
    public func get(_ name: String) throws(StorageError) -> [UInt8]? {
        try store.get(key(name), in: .capabilities)
    }

    /// Writes a record. When the call returns it survives a power failure.
    public func put(_ name: String, _ value: [UInt8]) throws(StorageError) {
        var batch = WriteBatch()
        batch.put(.capabilities, key(name), value)
        try store.write(batch, durable: true)
    }

    private func key(_ name: String) -> [UInt8] { Array("\(owner)/\(name)".utf8) }
}

extension Column {
    /// The table in which capabilities store their own records.
    public static let capabilities = Column("capabilities")
}
