public import StarlingKeyValue
public import StarlingPrimitives
public import StarlingRLP
public import StarlingStorage

/// A typed key for a value that a consensus persists.
///
///     static let lastVote = Record<Vote>("last vote")
///
/// An engine stores one value per key (`Records`). Rules store one per key and block (`VerifiedHeader.put`,
/// `ChainStore.get`).
public struct Record<Value: RLPEncodable & RLPDecodable>: Sendable {
    private let name: String

    public init(_ name: String) { self.name = name }

    fileprivate func key(_ block: Hash32) -> [UInt8] { block.bytes + Array(name.utf8) }

    fileprivate func get(from records: Records) throws(StorageError) -> Value? {
        try decode(records.get(name), .capabilities, key: Array(name.utf8))
    }

    fileprivate func put(_ value: Value, into records: Records) throws(StorageError) {
        try records.put(name, value.rlp)
    }

    fileprivate func decode(_ bytes: [UInt8]?, _ column: Column, key: [UInt8]) throws(StorageError) -> Value? {
        guard let bytes else { return nil }
        do throws(RLPError) { return try Value(rlp: bytes) } catch {
            throw .malformedRecord(column, key: key, error)
        }
    }
}

extension Records {
    /// The value of a record; nil if there is none.
    ///
    /// - Throws: `malformedRecord` if it is of another type.
    public func get<Value>(_ record: Record<Value>) throws(StorageError) -> Value? { try record.get(from: self) }

    /// Writes a record durably: once the call returns, it survives a power failure.
    ///
    /// Jobs run in any order, so start the next write of a record only when the last one has completed.
    public func put<Value>(_ record: Record<Value>, _ value: Value) throws(StorageError) {
        try record.put(value, into: self)
    }
}

extension VerifiedHeader {
    /// Adds a record, which is stored with the block.
    public mutating func put<Value>(_ record: Record<Value>, _ value: Value, of block: Hash32) {
        records.put(.consensus, record.key(block), value.rlp)
    }
}

extension ChainStore {
    /// Returns the value that the rules stored with a block; nil if there is none.
    public func get<Value>(_ record: Record<Value>, of block: Hash32) throws(ConsensusError) -> Value? {
        let key = record.key(block)
        do throws(StorageError) {
            return try record.decode(store.get(key, in: .consensus), .consensus, key: key)
        } catch {
            throw .storage(error)
        }
    }
}
