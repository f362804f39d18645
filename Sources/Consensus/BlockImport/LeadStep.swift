import StarlingBlocks
import StarlingKeyValue
import StarlingStorage

/// A move of the state tables to the parent of a payload, ahead of the chain (`StateLead`).
///
/// A consensus client that catches up sends many payloads before it moves the head. If the tables follow them, each one is
/// executed on the tables, and the head change has only the last one's changes to write.
struct LeadStep {
    /// The maximum number of blocks by which one step moves the tables, including those undone to reach another branch.
    private static let maxDistance: Int = 16

    private var chain: ChainStore
    private let tables: BlockID
    private let parent: ChainHead

    /// Moves the tables if the payload's parent is executed, and higher than both the tables and the head.
    ///
    /// - Returns: whether the tables have moved.
    static func perform(before header: Header, _ pending: PendingDiff?, in chain: ChainStore) throws(StateError) -> Bool
    {
        let step: LeadStep?
        do throws(StorageError) { step = try LeadStep(before: header, in: chain) } catch { throw .storage(error) }
        try step?.write(pending)
        return step != nil
    }

    private init?(before header: Header, in chain: ChainStore) throws(StorageError) {
        guard let tables = try chain.stateHead()?.block, header.number > tables.number + 1,
            let head = try chain.head(), let parent = try chain.head(header.parentHash),
            parent.number > max(tables.number, head.number), parent.number - tables.number <= Self.maxDistance,
            parent.number - head.number <= StateLead.maxCount - Self.maxDistance,
            try chain.hasRecord(in: .states, number: head.number, hash: head.hash),
            let distance = try StateReader(after: parent.hash, in: chain.store)?.distance, distance <= Self.maxDistance
        else { return nil }
        self.tables = tables
        self.parent = parent
        self.chain = chain
        self.chain.pruningHeight = head.number
    }

    private func write(_ pending: PendingDiff?) throws(StateError) {
        let target = BlockID(number: parent.number, hash: parent.hash)
        var batch = WriteBatch()
        if let pending, pending.block == target, parent.header.parentHash == tables.hash {
            try chain.put(pending.diff, after: target, parent: tables.hash, isHead: true, into: &batch)
            pending.nodeHistory?.complete(&batch)
        } else {
            try chain.moveState(to: target, in: &batch)
        }
        do throws(StorageError) { try chain.store.write(batch, durable: false) } catch { throw .storage(error) }
    }
}
