public import Chain
public import KeyValue
public import Primitives

// Writing the states of blocks. Like `WriteBatch+Chain.swift`, but these changes depend on what is stored.
extension ChainStore {
    /// Adds the state after a block to a batch, which must also have the block.
    ///
    /// The state after the head is in the tables; of each other block, what it changes is in the history. So if the block
    /// becomes the head, the tables move to it, across a reorganization too. Nothing is executed for that.
    ///
    /// - Parameters:
    ///   - diff: what the block changes in the state of its parent.
    ///   - isHead: whether the block becomes the head of the state.
    /// - Throws: `notKept` if the state after the parent isn't.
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

    /// Moves the tables to the state after a block whose state is kept. Nothing is executed for that.
    ///
    /// - Throws: `notKept`.
    /// - Complexity: O(records changed by the blocks between the head and this one).
    public func moveState(to block: BlockID, in batch: inout WriteBatch) throws(StateError) {
        guard let head = try inStorage({ () throws(StorageError) in try stateHead() }) else {
            throw .notKept(block.hash)
        }
        if head.block != block { try move(head, to: block, then: nil, &batch) }
    }

    /// Whether the state after a block is there, or was there until it became too old: then the block is known to lead to the root
    /// in its header.
    public func hasReachedState(after hash: Hash32) throws(StorageError) -> Bool {
        guard let head = try stateHead(), let number = try number(of: hash) else { return false }
        guard number < head.rowsFrom else { return try hasRecord(in: .states, number: number, hash: hash) }
        // After a deep reorganization the state is of another branch, and proves nothing about this one.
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
        move.finish(&batch)
        var head = head
        head.move(
            to: last?.block ?? target, over: path.ancestor.number, keeping: statesKept, upTo: pruningHeight, &batch)
    }
}

/// Moves the tables of the state across blocks. On the way, what the history has for a block and what the tables have change
/// places.
private struct StateMove {
    private var tries: StateTries
    /// The records of the tables that differ now.
    private var values: [StateKey: [UInt8]?] = [:]
    private var history = WriteBatch()
    /// Blocks up to this one have no trie nodes in the history.
    private let triesFrom: UInt64

    /// - Parameter tries: those of the state's head.
    init(tries: StateTries, triesFrom: UInt64) {
        self.tries = tries
        self.triesFrom = triesFrom
    }

    /// - Parameter changes: the accounts and slots as they are on the other side of the block.
    mutating func cross(
        _ block: BlockID, _ changes: [(key: StateKey, value: [UInt8])], isUndone: Bool
    ) throws(StateError) {
        try tries.apply(changes)
        let diff = tries.commit()
        history.put(historyOf: diff.rows, after: block)
        for row in diff.rows { values[row.key] = .some(row.new) }
        // Nodes are only read for the branch of the head.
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

    /// - Parameter parent: zero if its state was never there.
    mutating func put(state root: Hash32, after block: BlockID, parent: Hash32) {
        put(.states, Schema.blockKey(block.number, block.hash), parent.bytes + root.bytes)
    }
}
