import StarlingBlocks
import StarlingPrimitives

/// The journal's storage. It is behind a pointer, because Swift checks exclusivity on each access to a class property.
struct JournalTables {
    var accounts: AccountTable
    var storage: SlotTable
    /// EIP-1153.
    var transientStorage: SlotTable
    var changes = UnsafeArray<Change>(capacity: 64)
    /// The earlier account state for each `Change.account`.
    var formerAccounts = UnsafeArray<(account: Account, flags: JournalAccount.Flags)>(capacity: 8)
    var refund: Int64 = 0

    /// An entry of the undo log.
    enum Change {
        case account(Int)
        case slot(Int, UInt256)
        case transientSlot(Int, UInt256)
        case warmedAccount(Int)
        case warmedSlot(Int)
        case refund(Int64)
        case log
    }

    init() {
        let hash = SeededHash()
        accounts = AccountTable(hash)
        storage = SlotTable(hash)
        transientStorage = SlotTable(hash)
    }

    func free() {
        accounts.free()
        storage.free()
        transientStorage.free()
        changes.free()
        formerAccounts.free()
    }
}
