import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
package import StarlingStorage

extension StateSnapshot {
    private static let bytesPerAdoptionStep: Int = 32 << 20

    /// Verifies a snapshot file against the canonical header of its block, and makes it the database's state.
    ///
    /// The first pass only verifies, so a bad file changes nothing. The second pass verifies again and writes beside the stored state,
    /// which is replaced at the end, as in snap sync. An unfinished snap sync is discarded. No node may be running on `chain`.
    ///
    /// - Returns: nil if the database already has the state of this block or of a later one; then nothing is read or changed.
    package static func `import`(
        _ path: String, into chain: ChainStore, progress: Progress = { _, _, _ in true }
    ) throws(SnapshotError) -> StateSnapshot? {
        var reader: SnapshotReader = try SnapshotReader(path)
        let claimed: StateSnapshot = try reader.readHeader()
        try claimed.checkHeader(in: chain)
        guard try storing({ () throws(StorageError) in try claimed.isNeeded(by: chain) }) else { return nil }
        try checkStateIsReplaceable(in: chain)
        _ = try claimed.read(&reader, into: nil, progress)

        reader = try SnapshotReader(path)
        guard try reader.readHeader() == claimed else {
            throw .damaged(offset: 0, reason: "it changed during the import")
        }
        let incoming: IncomingState = try storing { () throws(StorageError) in try beginIncomingState(in: chain) }
        let snapshot: StateSnapshot
        do throws(SnapshotError) {
            snapshot = try claimed.read(&reader, into: incoming.chain, progress)
        } catch {
            // This only frees the space: nothing reads an incomplete incoming state.
            _ = try? beginIncomingState(in: chain)
            throw error
        }
        try storing { () throws(StorageError) in try snapshot.activate(incoming, in: chain, progress) }
        return snapshot
    }

    /// Refuses to replace the state of an archive node, because its earlier states would go with it.
    private static func checkStateIsReplaceable(in chain: ChainStore) throws(SnapshotError) {
        let (head, kept) = try storing { () throws(StorageError) in
            (try chain.stateHead(), try StateRetention(chain).required(requested: StateHead.rowsKept))
        }
        guard let head, head.rowsFrom < head.block.number, kept > StateHead.rowsKept else { return }
        throw .stateHistoryKept(head.rowsFrom...head.block.number)
    }

    private func checkHeader(in chain: ChainStore) throws(SnapshotError) {
        let (genesis, head, header): (Hash32?, ChainHead?, Header?) = try storing { () throws(StorageError) in
            (try chain.canonicalHash(0), try chain.head(), try chain.header(number: block.number))
        }
        guard genesis == genesisHash else { throw .otherChain(genesis: genesisHash, expected: genesis ?? .zero) }
        guard let header else { throw .unknownBlock(block, head: head?.number ?? 0) }
        guard header.hash == block.hash else { throw .otherBlock(block, canonical: header.hash) }
        guard header.stateRoot == root else { throw .damaged(offset: 0, reason: "the state root isn't the block's") }
    }

    private func isNeeded(by chain: ChainStore) throws(StorageError) -> Bool {
        guard let stored = try chain.stateHead()?.block else { return true }
        return try stored.number < block.number ? true : !chain.isCanonical(stored.hash)
    }

    /// Verifies all records, and writes their contents to `target` if there is one.
    private func read(
        _ reader: inout SnapshotReader, into target: ChainStore?, _ progress: Progress
    ) throws(SnapshotError) -> StateSnapshot {
        var cursor: SnapshotCursor = SnapshotCursor(self, collects: target != nil)
        while cursor.request != nil {
            try cursor.advance(over: try reader.readRecord())
            if let target, let batch = cursor.batch {
                try storing { () throws(StorageError) in try target.store.write(batch, durable: false) }
            }
            guard progress(target == nil ? .verifying : .importing, cursor.share, cursor.snapshot) else {
                throw .interrupted
            }
        }
        try reader.expectEnd()
        return cursor.snapshot
    }

    private static func beginIncomingState(in chain: ChainStore) throws(StorageError) -> IncomingState {
        var batch: WriteBatch = WriteBatch()
        // Without a state, the tables may hold part of a download. Adoption needs them empty.
        if try chain.stateHead() == nil { batch.deleteState() }
        IncomingState.begin(in: &batch)
        try chain.store.write(batch, durable: true)
        guard let incoming = try IncomingState(of: chain) else { throw .damaged(reason: "a write was lost") }
        return incoming
    }

    private func activate(_ incoming: IncomingState, in chain: ChainStore, _ progress: Progress) throws(StorageError) {
        var (finish, marker): (WriteBatch, WriteBatch) = (WriteBatch(), WriteBatch())
        finish.finishState(after: block, root: root)
        try incoming.chain.store.write(finish, durable: true)
        // To a node this is now a complete state download. If this process is killed, the node's next start finishes the adoption.
        marker.put(stateProgress: [0])
        try chain.store.write(marker, durable: true)
        repeat {
            _ = progress(.activating, 1, self)
        } while try incoming.adopt(maxBytes: Self.bytesPerAdoptionStep) == nil
    }
}
