package import StarlingBlocks
package import StarlingFiles
package import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

/// Why a state snapshot can't be exported or imported.
package enum SnapshotError: Error, Sendable {
    /// `available` are the blocks that can be exported.
    case stateUnavailable(block: UInt64?, available: ClosedRange<UInt64>?)
    case oversizedCode(recordBytes: Int)
    case notRereadable
    case notSnapshot
    case unsupportedVersion(UInt8)
    case otherChain(genesis: Hash32, expected: Hash32)
    case unknownBlock(BlockID, head: UInt64)
    case otherBlock(BlockID, canonical: Hash32)
    case truncated(offset: Int)
    /// `offset` is the position of the record in the uncompressed file.
    case damaged(offset: Int, reason: String)
    /// The database keeps more states than the default, and the import would delete them.
    case stateHistoryKept(ClosedRange<UInt64>)
    case interrupted
    case input(InputError)
    case output(FileError)
    case storage(StorageError)
}

extension SnapshotError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .stateUnavailable(_, nil): "the database has no complete state to export: let the node finish syncing"
        case .stateUnavailable(let block, let available?):
            "the state of \(block.map { "block \($0)" } ?? "the finalized block") can't be exported: choose a block from "
                + "\(available.lowerBound) to \(available.upperBound)"
        case .oversizedCode(let bytes):
            "a contract's bytecode needs a record of \(bytes) bytes, and the limit is \(SnapshotFormat.maxRecordBytes): "
                + "use snap sync for this chain"
        case .notRereadable: "a snapshot is read twice, so it can't come from a pipe: save it to a file first"
        case .notSnapshot: "the file isn't a state snapshot: check the path"
        case .unsupportedVersion(let version):
            "the snapshot has format \(version), and this release reads format \(SnapshotFormat.version): upgrade Starling"
        case .otherChain(let genesis, let expected):
            "the snapshot belongs to the chain with genesis \(genesis), not \(expected): check the network and the file"
        case .unknownBlock(let block, let head):
            "the snapshot is of block \(block.number), but the local chain ends at block \(head): run the node "
                + "with --sync snap until it has that header"
        case .otherBlock(let block, let canonical):
            "the snapshot is of block \(block.number) \(block.hash), but the canonical block is \(canonical): use a "
                + "snapshot of a finalized block"
        case .truncated(let offset): "the snapshot is truncated after \(offset) bytes: download or export it again"
        case .damaged(let offset, let reason):
            "the snapshot is damaged at byte \(offset) (\(reason)): download or export it again"
        case .stateHistoryKept(let blocks):
            "importing a state would delete the states of blocks \(blocks.lowerBound) to \(blocks.upperBound), which "
                + "--state-history keeps: let the node execute the blocks, or start it once with --state-history "
                + "\(StateHead.rowsKept) --shrink-state-history"
        case .interrupted: "interrupted; run the same command to start again"
        case .input(let error): "\(error)"
        case .output(let error): "\(error)"
        case .storage(let error): "\(error)"
        }
    }
}

/// Runs `body`, which accesses the database.
func storing<Value>(_ body: () throws(StorageError) -> Value) throws(SnapshotError) -> Value {
    do throws(StorageError) { return try body() } catch { throw .storage(error) }
}
