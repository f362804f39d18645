package import StarlingBlocks
package import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

/// The block whose state the state tables hold, and how far back the state history reaches.
package struct StateHead: Hashable, Sendable {
    /// The block.
    package internal(set) var block: BlockID
    /// The number of the oldest block whose tries are kept, so that its state can be proved.
    package internal(set) var triesFrom: UInt64
    /// The number of the oldest block whose accounts and slots (*rows*, as opposed to trie nodes) are kept.
    package internal(set) var rowsFrom: UInt64

    /// The number of blocks before the head whose states are kept with their tries. go-ethereum serves as many to snap
    /// sync.
    package static let triesKept: UInt64 = 128
    /// The default number of blocks before the head whose accounts and slots are kept. It is also the maximum reorg
    /// depth, and so limits how long a network partition can last and still heal: 11 hours with 5-second blocks.
    package static let rowsKept: UInt64 = 8_192

    /// Creates a state head without history.
    init(from block: BlockID) {
        self.block = block
        (triesFrom, rowsFrom) = (block.number, block.number)
    }

    /// - Throws: `malformedRecord`.
    init?(_ reader: any KeyValueReader) throws(StorageError) {
        guard let bytes = try reader.get(Schema.stateKey, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            block = BlockID(number: try list.read(UInt64.self), hash: try list.read(Hash32.self))
            triesFrom = try list.read()
            rowsFrom = try list.read()
        } catch {
            throw .malformedRecord(.metadata, key: Schema.stateKey, error)
        }
    }

    /// Moves the state head to another block, and prunes the history that is then too old.
    ///
    /// - Parameters:
    ///   - ancestor: the number of the common ancestor of the old and the new head.
    ///   - rows: the number of blocks before the head whose accounts and slots are kept.
    ///   - height: as `ChainStore.pruningHeight`.
    mutating func move(
        to block: BlockID, over ancestor: UInt64, keeping rows: UInt64, upTo height: UInt64 = .max,
        _ batch: inout WriteBatch
    ) {
        self.block = block
        triesFrom = min(triesFrom, ancestor)
        prune(tries: Self.triesKept, rows: rows, before: min(block.number, height), &batch)
        write(&batch)
    }

    /// Returns the canonical block that a `StateLead` builds on, or `block` if the state head isn't ahead of the chain.
    func base(in store: any KeyValueReader) throws(StorageError) -> BlockID {
        try StateLead(self, in: store)?.base ?? block
    }

    fileprivate func write(_ batch: inout WriteBatch) {
        var writer = RLPWriter()
        writer.list { list in
            list.write(block.number)
            list.write(block.hash)
            list.write(triesFrom)
            list.write(rowsFrom)
        }
        batch.put(.metadata, Schema.stateKey, writer.bytes)
    }

    fileprivate mutating func prune(tries: UInt64, rows: UInt64, before head: UInt64, _ batch: inout WriteBatch) {
        Self.prune([.nodes], &triesFrom, keeping: tries, before: head, &batch)
        let before = rowsFrom
        Self.prune([.accounts, .slots], &rowsFrom, keeping: rows, before: head, &batch)
        guard rowsFrom > before else { return }
        batch.delete(.states, from: Schema.numberKey(before), to: Schema.numberKey(rowsFrom))
    }

    // Removes whole windows. The state after block n needs the changes of block n + 1 and later ones.
    private static func prune(
        _ tables: [StateTable], _ oldest: inout UInt64, keeping count: UInt64, before head: UInt64,
        _ batch: inout WriteBatch
    ) {
        let window = (head - min(head, count) + 1) / Schema.historyWindow
        guard window > 0, window * Schema.historyWindow - 1 > oldest else { return }
        for table in tables {
            batch.delete(
                .stateHistory, from: Schema.historyPrefix(table, window: (oldest + 1) / Schema.historyWindow),
                to: Schema.historyPrefix(table, window: window))
        }
        oldest = window * Schema.historyWindow - 1
    }
}

extension ChainStore {
    /// Reads the state head; nil if there is no state.
    package func stateHead() throws(StorageError) -> StateHead? { try StateHead(store) }

    /// Removes the states of old blocks. Up to 63 more are kept, since whole windows are removed.
    ///
    /// - Parameter count: the number of blocks before the state head whose states are kept.
    package func pruneStates(keeping count: UInt64) throws(StorageError) {
        guard var head = try stateHead() else { return }
        var batch = WriteBatch()
        head.prune(tries: min(count, StateHead.triesKept), rows: count, before: try head.base(in: store).number, &batch)
        head.write(&batch)
        try store.write(batch, durable: true)
    }
}
