package import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP
public import StarlingStorage

extension WorldState {
    /// The root of the state with all changes. This ends the current transaction, so its changes can't be rolled back
    /// any more.
    ///
    /// - Throws: `state`, `storage`, `stateNotKept`. The value can't be used after that.
    /// - Complexity: O(accounts and slots changed since the last call).
    public mutating func root() throws(ExecutionError) -> Hash32 {
        do throws(StateError) {
            var tries = if let tries { tries } else { try StateTries(reader, rebuilding: true) }
            // Drop the second reference, so that the tries are mutated without a copy.
            self.tries = nil
            let changed = changedAccounts.sorted { $0.key < $1.key }
            for ((address, old), hash) in zip(changed, Keccak256.hashes(of: changed.map(\.key))) {
                try update(address, at: hash, old, in: &tries)
            }
            updatedAccounts.formUnion(changedAccounts.keys)
            changedAccounts = [:]
            journal = []
            defer { self.tries = tries }
            return tries.rootHash()
        } catch {
            throw ExecutionError(error)
        }
    }

    /// Returns the changes since the last commit: accounts, slots, trie nodes, code and the new root.
    ///
    /// The caller writes it as the state after a block (`ChainStore.put(_:after:parent:isHead:into:)`), or discards this
    /// value.
    ///
    /// - Throws: as `root`.
    public mutating func commit() throws(ExecutionError) -> StateDiff {
        _ = try root()
        guard var diff = tries?.commit() else { preconditionFailure("`root` has made the tries") }
        diff.codes = newCodes.sorted().compactMap { hash in codes[hash].map { (hash, $0.bytes) } }
        releaseReadCodes()
        (newCodes, updatedAccounts) = ([], [])
        return diff
    }

    /// The current values of the accounts that may have changed since the last commit. A deleted account appears as
    /// empty.
    package var uncommittedAccounts: [Address: Account] {
        let addresses = updatedAccounts.union(changedAccounts.keys)
        return Dictionary(uniqueKeysWithValues: addresses.lazy.map { ($0, (accounts[$0] ?? nil) ?? Account()) })
    }

    private mutating func update(_ address: Address, at hash: Hash32, _ old: Account?, in tries: inout StateTries)
        throws(StateError)
    {
        let account = accounts[address] ?? nil
        if account?.storageRoot ?? .emptyTrieRoot == .emptyTrieRoot { emptied.insert(address) }
        var slots: [SlotChange] = []
        if let changed = changedSlots.removeValue(forKey: address), account != nil {
            let values = self.slots[address] ?? [:]
            slots = zip(Keccak256.hashes(of: Array(changed.keys)), changed).map { hash, change in
                SlotChange(hash, from: Self.encoded(change.value), to: Self.encoded(values[change.key] ?? change.value))
            }
            // In the trie's order, neighboring insertions share their paths.
            slots.sort { $0.hash < $1.hash }
        }
        let root = try tries.update(account, replacing: old, at: hash, slots: slots)
        accounts[address]??.storageRoot = root
    }

    /// The value of a slot as in the storage trie.
    private static func encoded(_ value: UInt256) -> [UInt8] {
        guard !value.isZero else { return [] }
        var writer = RLPWriter()
        writer.write(value)
        return writer.bytes
    }
}

extension ExecutionError {
    /// Converts an error from reading or changing a state.
    public init(_ error: StateError) {
        self =
            switch error {
            case .notKept(let block): .stateNotKept(block)
            case .trie(let error): .state(error)
            case .storage(let error): .storage(error)
            }
    }
}
