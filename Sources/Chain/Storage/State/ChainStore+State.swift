public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives

// Writing the states of blocks. Like `WriteBatch+Chain.swift`, but these changes depend on what is stored.
extension ChainStore {
    /// Adds the state after a block to a batch, which must also contain the block.
    ///
    /// The state tables hold only the state head; all other blocks have a diff in the state history. If this block
    /// becomes the head, the tables are moved to it by applying diffs, even across a reorg, without executing anything.
    ///
    /// - Parameters:
    ///   - diff: the block's changes to its parent's state.
    ///   - isHead: whether the block becomes the state head.
    /// - Throws: `notKept` if the parent's state isn't stored.
    /// - Complexity: O(records changed by the blocks between the head and this one).
    public func put(
        _ diff: StateDiff, after block: BlockID, parent: Hash32, isHead: Bool, into batch: inout WriteBatch
    ) throws(StateError) {
        guard var head = try inStorage({ () throws(StorageError) in try stateHead() }) else { throw .notKept(parent) }
        batch.put(state: diff.root, after: block, parent: parent)
        for (hash, code) in diff.codes { batch.put(code: code, hash: hash) }
        guard isHead else {
            for row in diff.rows { batch.put(.stateHistory, Schema.historyKey(row.key, block), row.new ?? []) }
            return
        }
        guard head.block.hash == parent, let nodes = diff.nodes else {
            return try move(head, to: BlockID(number: block.number - 1, hash: parent), then: (block, diff), &batch)
        }
        // One table at a time, so that its index stays in the CPU cache while the store inserts the keys.
        batch.put(historyOf: diff.rows, after: block)
        if !diff.omitsNodeHistory { batch.put(nodeHistoryOf: diff, after: block) }
        for row in [diff.rows, nodes].joined() { batch.set(row.key, to: row.new) }
        head.move(to: block, over: head.block.number, keeping: statesKept, upTo: pruningHeight, &batch)
    }

    /// Moves the state head to a block whose state is kept, by applying diffs from the history.
    ///
    /// - Throws: `notKept`.
    /// - Complexity: O(records changed by the blocks between the head and this one).
    package func moveState(to block: BlockID, in batch: inout WriteBatch) throws(StateError) {
        guard let head = try inStorage({ () throws(StorageError) in try stateHead() }) else {
            throw .notKept(block.hash)
        }
        if head.block != block { try move(head, to: block, then: nil, &batch) }
    }

    /// Whether a block's state is stored, or was until it was pruned. If so, the block is known to produce the state
    /// root in its header.
    package func hasReachedState(after hash: Hash32) throws(StorageError) -> Bool {
        guard let head = try stateHead(), let number = try number(of: hash) else { return false }
        guard number < head.rowsFrom else {
            return try StateRecord(of: BlockID(number: number, hash: hash), in: store) != nil
        }
        // After a deep reorg, the state head may be on another branch, which proves nothing about this one.
        return try isCanonical(hash) ? try isCanonical(head.base(in: store).hash) : false
    }

    /// - Parameter last: a child of `target` that isn't stored yet.
    private func move(
        _ head: StateHead, to target: BlockID, then last: (block: BlockID, diff: StateDiff)?, _ batch: inout WriteBatch
    ) throws(StateError) {
        let reader = try inStorage { () throws(StorageError) in
            try StateReader(after: target.hash, in: store, naming: .max)
        }
        guard let reader else { throw .notKept(target.hash) }
        let path = reader.path
        let changes = try inStorage { () throws(StorageError) in try reader.changes(of: path.blocks) }
        var move = StateMove(tries: try StateTries(reader.atHead), triesFrom: head.triesFrom)
        for block in path.undone { try move.cross(block, changes[block.hash] ?? [], isUndone: true) }
        for block in path.redone { try move.cross(block, changes[block.hash] ?? [], isUndone: false) }
        if let last {
            try move.cross(last.block, last.diff.rows.map { ($0.key, $0.new ?? []) }, isUndone: false)
        }
        let root = try inStorage { () throws(StorageError) in
            if let last { last.diff.root } else { try StateRecord(of: target, in: store)?.root }
        }
        guard move.root() == root else {
            throw .storage(.damaged(reason: "the state history doesn't lead to the state of block \(target.number)"))
        }
        move.finish(&batch)
        var head = head
        head.move(
            to: last?.block ?? target, over: path.ancestor.number, keeping: statesKept, upTo: pruningHeight, &batch)
    }
}

/// Moves the state tables across blocks. For each block crossed, the values in its history diff and in the tables are
/// swapped.
private struct StateMove {
    private var tries: StateTries
    /// The new value of each changed record; nil for a deleted one.
    private var values: [StateKey: [UInt8]?] = [:]
    private var history = WriteBatch()
    /// Blocks up to this one have no trie nodes in the history.
    private let triesFrom: UInt64

    /// - Parameter tries: the tries of the state head.
    init(tries: StateTries, triesFrom: UInt64) {
        self.tries = tries
        self.triesFrom = triesFrom
    }

    /// - Parameter changes: the block's history diff: the values before it if `isUndone`, otherwise those after it.
    mutating func cross(
        _ block: BlockID, _ changes: [(key: StateKey, value: [UInt8])], isUndone: Bool
    ) throws(StateError) {
        try tries.apply(changes)
        let diff = tries.commit()
        history.put(historyOf: diff.rows, after: block)
        for row in diff.rows { values[row.key] = .some(row.new) }
        // The history keeps trie nodes only for the state head's own branch.
        for row in diff.nodes ?? [] {
            let key = Schema.historyKey(row.key, block)
            if !isUndone {
                history.put(.stateHistory, key, row.old ?? [])
            } else if block.number > triesFrom {
                history.delete(.stateHistory, key)
            }
            values[row.key] = .some(row.new)
        }
    }

    mutating func root() -> Hash32 { tries.rootHash() }

    func finish(_ batch: inout WriteBatch) {
        batch.append(history)
        for (key, value) in values.sorted(by: { $0.key < $1.key }) { batch.set(key, to: value) }
    }
}

extension WriteBatch {
    /// Adds the trie nodes that a block replaces to the history.
    package mutating func put(nodeHistoryOf diff: StateDiff, after block: BlockID) {
        put(historyOf: diff.nodes ?? [], after: block)
    }

    fileprivate mutating func put(historyOf rows: [StateDiff.Row], after block: BlockID) {
        for row in rows { put(.stateHistory, Schema.historyKey(row.key, block), row.old ?? []) }
    }

    mutating func set(_ key: StateKey, to value: [UInt8]?) {
        if let value { put(key.table.column, key.key, value) } else { delete(key.table.column, key.key) }
    }

    /// - Parameter parent: the parent's hash; zero if the parent's state was never stored.
    mutating func put(state root: Hash32, after block: BlockID, parent: Hash32) {
        put(.states, Schema.blockKey(block.number, block.hash), parent.bytes + root.bytes)
    }
}
