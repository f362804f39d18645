public import StarlingBlocks
import StarlingEthCrypto
public import StarlingKeyValue
public import StarlingPrimitives

// Loading a whole state from a genesis file, a state dump or peers. It is written in any number of batches:
//
//     batch.deleteState()
//     batch.put(account: account, at: hash); batch.put(slot: value, at: slot, of: hash); batch.put(code: code, hash: hash)
//     batch.put(stateProgress: progress)
//     batch.put(nodes)             from `StateTrieBuilder`; or call `ChainStore.buildTries` at the end
//     batch.finishState(after: block, root: root)
//
// Until `finishState`, `ChainStore.stateHead()` is nil, so an interrupted load is never mistaken for a complete state.
// Snap sync can keep an old state meanwhile: see `IncomingState` and `applyRepairStep`.
extension WriteBatch {
    /// Removes the state, its history, and the progress of loading. Contract code is kept.
    package mutating func deleteState() {
        for column in ChainStore.stateColumns { delete(column, from: [], to: nil) }
        delete(.metadata, Schema.stateKey)
        endLoading()
    }

    private mutating func endLoading() {
        for key in Schema.stateLoadingKeys { delete(.metadata, key) }
    }

    /// Adds an account, or removes it.
    ///
    /// - Parameter hash: the Keccak-256 hash of its address.
    public mutating func put(account: Account?, at hash: Hash32) {
        if let account { put(.accounts, hash.bytes, account.slim) } else { delete(.accounts, hash.bytes) }
    }

    /// Adds a slot, or removes it.
    ///
    /// - Parameters:
    ///   - value: the RLP of a number, as in the storage trie; empty for 0.
    ///   - slot: the Keccak-256 hash of the slot's 32 bytes.
    ///   - account: the Keccak-256 hash of the account's address.
    public mutating func put(slot value: [UInt8], at slot: Hash32, of account: Hash32) {
        let key = Schema.slotKey(account, slot)
        if value.isEmpty { delete(.slots, key) } else { put(.slots, key, value) }
    }

    /// Adds branches and extensions of the tries.
    package mutating func put(_ nodes: [StateNode]) {
        for node in nodes { put(.trieNodes, Schema.nodeKey(node.owner, node.path), node.encoding) }
    }

    /// Stores the progress of loading a state, in an encoding that the caller defines.
    public mutating func put(stateProgress: [UInt8]) { put(.metadata, Schema.stateProgressKey, stateProgress) }

    /// Marks the tables as holding the complete state after a block, without any history.
    ///
    /// - Parameter root: the root of the state, which the caller has checked against the block's header.
    package mutating func finishState(after block: BlockID, root: Hash32) {
        endLoading()
        put(state: root, after: block, parent: .zero)
        var head = StateHead(from: block)
        head.move(to: block, over: block.number, keeping: .max, &self)
    }
}

extension ChainStore {
    /// Applies a diff to the state, and discards the state history.
    ///
    /// - Parameters:
    ///   - diff: the changes, committed by the `StateTries` of the state head.
    ///   - block: the block whose state results.
    package func replaceState(by diff: StateDiff, after block: BlockID, in batch: inout WriteBatch) {
        for column in [Column.states, .stateHistory] { batch.delete(column, from: [], to: nil) }
        for (hash, code) in diff.codes { batch.put(code: code, hash: hash) }
        for row in diff.rows + (diff.nodes ?? []) { batch.set(row.key, to: row.new) }
        batch.finishState(after: block, root: diff.root)
    }

    /// Applies a step of state healing (a *repair*) whose result is not yet the state of any block.
    ///
    /// If the repair began at a block's state, the step is stored as a descendant of that block. The old state then stays readable
    /// through the state history, until `replaceState` ends the repair.
    ///
    /// - Parameter number: the block number to store the result under, if the repair didn't begin at a block's state.
    package func applyRepairStep(_ diff: StateDiff, number: UInt64, in batch: inout WriteBatch) throws(StateError) {
        let parent: BlockID? = try inStorage { () throws(StorageError) in
            guard let head = try stateHead()?.block else { return nil }
            let hasParent: Bool = try StateRecord(of: head, in: store)?.parent.isZero == false
            let isBlock: Bool = try self.number(of: head.hash) != nil
            return hasParent || isBlock ? head : nil
        }
        guard let parent else {
            return replaceState(by: diff, after: BlockID(number: number, hash: diff.root), in: &batch)
        }
        let step: BlockID = BlockID(
            number: parent.number + 1, hash: Keccak256.hash(parent.hash.bytes + diff.root.bytes))
        try put(diff, after: step, parent: parent.hash, isHead: true, into: &batch)
    }

    /// The value of `WriteBatch.put(stateProgress:)`; nil if no state is being loaded.
    package func stateProgress() throws(StorageError) -> [UInt8]? {
        try store.get(Schema.stateProgressKey, in: .metadata)
    }
}
