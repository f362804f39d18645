import StarlingBlocks
import StarlingEthWire
import StarlingFiles
import StarlingKeyValue
import StarlingPrimitives
package import StarlingStorage
import StarlingSync

extension StateSnapshot {
    /// Writes the state of a canonical block to a new file. The same block always gives the same bytes.
    ///
    /// It reads from a snapshot of the database, so a node in this process may import blocks meanwhile. No file remains if it throws.
    ///
    /// - Parameters:
    ///   - block: nil for the newest finalized block that has been executed, or for the newest state on a chain without finality.
    ///   - path: a file that doesn't exist; `-` for standard output.
    package static func export(
        from chain: ChainStore, block: UInt64? = nil, to path: String, rangeBytes: Int = SnapshotFormat.rangeBytes,
        progress: Progress
    ) throws(SnapshotError) -> StateSnapshot {
        let frozen: ChainStore = ChainStore(
            FrozenStore(try storing { () throws(StorageError) in try chain.store.snapshot() }))
        var cursor: SnapshotCursor = SnapshotCursor(try select(block, in: frozen))
        let file: OutputFile = try writing { () throws(FileError) in try OutputFile(path) }
        try writing { () throws(FileError) in try file.write(SnapshotFormat.header(of: cursor.snapshot)) }
        while let request = cursor.request {
            // The server answers with an empty response if it can't read the state, so the response is verified here too.
            guard
                case .response(_, _, let record) = try? StateServer(frozen).response(
                    to: request, id: 0, maxBytes: rangeBytes),
                (try? cursor.advance(over: record)) != nil
            else {
                throw .storage(
                    .damaged(reason: "the state of block \(cursor.snapshot.block.number) doesn't match its root"))
            }
            guard record.count <= SnapshotFormat.maxRecordBytes else {
                throw .oversizedCode(recordBytes: record.count)
            }
            try writing { () throws(FileError) in
                try file.write(SnapshotFormat.bytes(of: UInt32(record.count)) + record)
            }
            guard progress(.exporting, cursor.share, cursor.snapshot) else { throw .interrupted }
        }
        try writing { () throws(FileError) in try file.finish() }
        return cursor.snapshot
    }

    private static func select(_ block: UInt64?, in chain: ChainStore) throws(SnapshotError) -> StateSnapshot {
        let (available, finalized): (ClosedRange<UInt64>?, UInt64?) = try storing { () throws(StorageError) in
            (try provableBlocks(in: chain), try chain.newest(.finalized)?.number)
        }
        guard let available else { throw .stateUnavailable(block: block, available: nil) }
        let number: UInt64 = block ?? min(finalized ?? .max, available.upperBound)
        let (genesis, header): (Hash32?, Header?) = try storing { () throws(StorageError) in
            (try chain.canonicalHash(0), try chain.header(number: number))
        }
        guard available.contains(number), let genesis, let header else {
            throw .stateUnavailable(block: block, available: available)
        }
        return StateSnapshot(
            genesisHash: genesis, block: BlockID(number: number, hash: header.hash), root: header.stateRoot)
    }

    /// The canonical blocks whose tries are kept, which range proofs need.
    private static func provableBlocks(in chain: ChainStore) throws(StorageError) -> ClosedRange<UInt64>? {
        guard let head = try chain.stateHead(), head.triesFrom <= head.block.number else { return nil }
        // The state's own block isn't canonical during a repair, or just after a reorganization.
        for number in (head.triesFrom...head.block.number).reversed() {
            guard let hash = try chain.canonicalHash(number) else { continue }
            if try StateReader(after: hash, in: chain.store) != nil { return head.triesFrom...number }
        }
        return nil
    }

    private static func writing<Value>(_ body: () throws(FileError) -> Value) throws(SnapshotError) -> Value {
        do throws(FileError) { return try body() } catch { throw .output(error) }
    }
}

/// A database snapshot as a read-only store. `StateServer` would otherwise take a new snapshot for each response, and lose the
/// state when the node prunes it.
private final class FrozenStore: KeyValueStore {
    private let reader: any KeyValueReader

    init(_ reader: any KeyValueReader) { self.reader = reader }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? { try reader.get(key, in: column) }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StorageError) {
        try reader.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func snapshot() -> any KeyValueReader { reader }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        throw .failed(reason: "a snapshot is read-only")
    }
}
