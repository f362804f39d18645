package import StarlingBlocks
import StarlingPrimitives

/// A cache of the accounts and slots that a transaction has accessed, with an undo log.
///
/// Within this module, accounts and slots are identified by table indices, which are stable for the whole transaction.
package final class Journal {
    let source: any StateSource
    let fork: Fork
    private let tables: UnsafeMutablePointer<JournalTables>
    package private(set) var logs: [Log] = []

    /// The refund counter, which is capped at the end of the transaction. It can be negative within a call.
    package var refund: Int64 {
        get { tables.pointee.refund }
        set { tables.pointee.refund = newValue }
    }

    package init(_ source: any StateSource, at fork: Fork) {
        self.source = source
        self.fork = fork
        tables = .allocate(capacity: 1)
        tables.initialize(to: JournalTables())
    }

    deinit {
        tables.pointee.free()
        tables.deinitialize(count: 1)
        tables.deallocate()
    }

    /// A point to which the journal can be rolled back.
    package func checkpoint() -> Int { tables.pointee.changes.count }

    package func roll(backTo checkpoint: Int) {
        while tables.pointee.changes.count > checkpoint {
            switch tables.pointee.changes.removeLast() {
            case .account(let index):
                let former = tables.pointee.formerAccounts.removeLast()
                let account = self[index]
                if account.pointee.current.codeHash != former.account.codeHash { account.pointee.code = nil }
                // On Mainnet, a touch in a failed call deleted account 3, in transaction
                // 0x1237f737031e40bcde4a8b7e717b2d15e3ecadfe49bb1bbc71ee9deb09c6fcf2.
                let kept =
                    account.pointee.address == Self.ripemd160 ? account.pointee.flags.intersection(.isTouched) : []
                account.pointee.current = former.account
                account.pointee.flags = former.flags.union(kept)
            case .slot(let index, let value): storageSlots[index].pointee.current = value
            case .transientSlot(let index, let value):
                tables.pointee.transientStorage.slots[index].pointee.current = value
            case .warmedAccount(let index): self[index].pointee.flags.remove(.isWarm)
            case .warmedSlot(let index): storageSlots[index].pointee.isWarm = false
            case .refund(let amount): refund = amount
            case .log: logs.removeLast()
            }
        }
    }

    private static let ripemd160 = Address(UInt256(3))

    // MARK: Accounts

    var accounts: UnsafeArray<JournalAccount> { tables.pointee.accounts.accounts }

    @inline(__always)
    subscript(index: Int) -> UnsafeMutablePointer<JournalAccount> { accounts[index] }

    /// Returns the index of an account without loading it.
    func accountIndex(of address: Address) -> Int { tables.pointee.accounts.index(of: address) }

    /// Returns an account, loading it on first use. The pointer is valid until another account is accessed.
    func load(_ index: Int) throws(Stop) -> UnsafeMutablePointer<JournalAccount> {
        let account = self[index]
        if account.pointee.flags.contains(.isLoaded) { return account }
        let original: Account?
        do { original = try source.account(account.pointee.address) } catch { throw .interrupted(error) }
        account.pointee.original = original
        account.pointee.flags.insert(.isLoaded)
        if let original {
            account.pointee.current = original
            account.pointee.flags.insert(.exists)
        }
        return account
    }

    func code(_ index: Int) throws(Stop) -> ContractCode {
        let account = try load(index)
        if let code = account.pointee.code { return code }
        let hash = account.pointee.current.codeHash
        var code = ContractCode.empty
        if account.pointee.current.hasCode {
            do { code = try source.code(hash, of: account.pointee.address) } catch { throw .interrupted(error) }
        }
        account.pointee.code = code
        return code
    }

    /// Returns an account for modification, and marks it as existing and touched.
    func change(_ index: Int) throws(Stop) -> UnsafeMutablePointer<JournalAccount> {
        let account = try load(index)
        saveForUndo(index)
        account.pointee.flags.formUnion([.exists, .isTouched])
        return account
    }

    /// Touches an account: it exists, and is deleted at the end of the transaction if it is empty (EIP-161).
    func touch(_ index: Int) throws(Stop) {
        if try !load(index).pointee.flags.isSuperset(of: [.exists, .isTouched]) { _ = try change(index) }
    }

    /// Saves an account in the undo log. It must be loaded already, so that it still counts as read after a revert
    /// (EIP-7928).
    private func saveForUndo(_ index: Int) {
        let account = self[index]
        tables.pointee.formerAccounts.append((account.pointee.current, account.pointee.flags))
        tables.pointee.changes.append(.account(index))
    }

    /// Marks an account for deletion at the end of the transaction.
    func destroy(_ index: Int) {
        if self[index].pointee.flags.contains(.isDestroyed) { return }
        saveForUndo(index)
        self[index].pointee.flags.insert(.isDestroyed)
    }

    /// Makes an account warm (EIP-2929).
    ///
    /// - Returns: whether it was cold.
    @discardableResult
    func warm(_ index: Int) -> Bool {
        if self[index].pointee.flags.contains(.isWarm) { return false }
        self[index].pointee.flags.insert(.isWarm)
        tables.pointee.changes.append(.warmedAccount(index))
        return true
    }

    func setCode(_ code: ContractCode, _ index: Int) throws(Stop) {
        let account = try change(index)
        account.pointee.current.codeHash = code.hash
        account.pointee.code = code
    }

    // MARK: Storage

    var storageSlots: UnsafeArray<Slot> { tables.pointee.storage.slots }

    /// Returns the index of a slot without loading it.
    func slotIndex(_ key: UInt256, _ account: Int) -> Int { tables.pointee.storage.index(key, of: account) }

    /// Returns a slot, loading it on first use. The pointer is valid until another slot is accessed.
    func loadSlot(_ index: Int) throws(Stop) -> UnsafeMutablePointer<Slot> {
        let slot = storageSlots[index]
        if !slot.pointee.isLoaded { try read(slot) }
        return slot
    }

    private func read(_ slot: UnsafeMutablePointer<Slot>) throws(Stop) {
        let account = try load(slot.pointee.account)
        if account.pointee.original != nil {
            let value: UInt256
            do { value = try source.slot(slot.pointee.key, of: account.pointee.address) } catch {
                throw .interrupted(error)
            }
            slot.pointee.original = value
            slot.pointee.current = value
        }
        slot.pointee.isLoaded = true
    }

    /// Makes a slot warm.
    ///
    /// - Returns: whether it was cold.
    func warmSlot(_ index: Int) -> Bool {
        let slot = storageSlots[index]
        if slot.pointee.isWarm { return false }
        slot.pointee.isWarm = true
        tables.pointee.changes.append(.warmedSlot(index))
        return true
    }

    func setSlot(_ index: Int, to value: UInt256) {
        let slot = storageSlots[index]
        tables.pointee.changes.append(.slot(index, slot.pointee.current))
        slot.pointee.current = value
    }

    func transientSlot(_ key: UInt256, _ account: Int) -> UInt256 {
        guard let index = tables.pointee.transientStorage.find(key, of: account) else { return .zero }
        return tables.pointee.transientStorage.slots[index].pointee.current
    }

    func setTransientSlot(_ key: UInt256, _ account: Int, to value: UInt256) {
        let index = tables.pointee.transientStorage.index(key, of: account)
        let slot = tables.pointee.transientStorage.slots[index]
        tables.pointee.changes.append(.transientSlot(index, slot.pointee.current))
        slot.pointee.current = value
    }

    // MARK: Logs and refunds

    package func add(_ log: Log) {
        tables.pointee.changes.append(.log)
        logs.append(log)
    }

    func changeRefund(by amount: Int64) {
        tables.pointee.changes.append(.refund(refund))
        refund &+= amount
    }
}
