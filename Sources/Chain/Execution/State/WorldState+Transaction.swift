import StarlingBlocks

extension WorldState {
    /// A point in a transaction to which it can be rolled back.
    public struct Snapshot: Sendable {
        fileprivate let replaced: Int
    }

    /// The current point of the current transaction.
    public func snapshot() -> Snapshot { Snapshot(replaced: journal.count) }

    /// Undoes all changes since a snapshot. Traps if the snapshot belongs to another transaction.
    ///
    /// - Complexity: O(undone changes).
    public mutating func roll(backTo snapshot: Snapshot) {
        precondition(snapshot.replaced <= journal.count, "the snapshot is of another transaction")
        while journal.count > snapshot.replaced, let last = journal.popLast() {
            switch last {
            case .account(let address, let account): accounts[address] = .some(account)
            case .slot(let address, let key, let value): slots[address, default: [:]][key] = value
            case .slots(let address, let old, let changed):
                slots[address] = old
                changedSlots[address] = changed
            }
        }
    }

    /// Ends the current transaction, so its changes can't be rolled back any more.
    ///
    /// - Parameter removingEmpty: whether to remove changed accounts that are empty now (EIP-161).
    public mutating func finishTransaction(removingEmpty: Bool) {
        defer { journal.removeAll(keepingCapacity: true) }
        guard removingEmpty else { return }
        for case .account(let address, _) in journal {
            guard case .some(.some(let account)) = accounts[address], account.isEmpty else { continue }
            accounts[address] = .some(nil)
            slots[address] = nil
            changedSlots[address] = nil
        }
    }
}
