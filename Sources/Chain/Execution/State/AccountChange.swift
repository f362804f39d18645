import StarlingBlocks
public import StarlingPrimitives

/// The changes of a block or transaction to one account: the last value of each field and slot, as in a block access
/// list (EIP-7928). Nil fields and absent slots are unchanged.
public struct AccountChange: Hashable, Sendable {
    /// The account.
    public var address: Address
    /// The new balance in wei.
    public var balance: UInt256?
    /// The new nonce.
    public var nonce: UInt64?
    /// The new code.
    public var code: [UInt8]?
    /// The new values of storage slots; 0 removes a slot.
    public var slots: [Hash32: UInt256]

    public init(
        _ address: Address, balance: UInt256? = nil, nonce: UInt64? = nil, code: [UInt8]? = nil,
        slots: [Hash32: UInt256] = [:]
    ) {
        self.address = address
        self.balance = balance
        self.nonce = nonce
        self.code = code
        self.slots = slots
    }

    /// Whether nothing changes: the block has only read the account.
    public var isEmpty: Bool { balance == nil && nonce == nil && code == nil && slots.isEmpty }
}

extension WorldState {
    /// Applies changes without executing anything. `commit` then returns the new root, which the caller compares with
    /// the block's header.
    ///
    /// Accounts that are empty afterwards are removed (EIP-161). Accounts without a change aren't touched, so they stay even if
    /// they are empty.
    ///
    /// - Throws: `storage`, `malformedState`.
    public mutating func apply(_ changes: some Sequence<AccountChange>) throws(ExecutionError) {
        try change(changes)
        finishTransaction(removingEmpty: true)
    }

    /// Applies changes outside of any block, for methods such as `anvil_setBalance`. Empty accounts are kept, because
    /// they may have storage.
    ///
    /// - Throws: as `apply`.
    package mutating func amend(_ changes: [AccountChange]) throws(ExecutionError) {
        try change(changes)
        finishTransaction(removingEmpty: false)
    }

    private mutating func change(_ changes: some Sequence<AccountChange>) throws(ExecutionError) {
        for change in changes where !change.isEmpty {
            var account = try account(change.address) ?? Account()
            if let balance = change.balance { account.balance = balance }
            if let nonce = change.nonce { account.nonce = nonce }
            try setAccount(account, at: change.address)
            if let code = change.code { try setCode(code, of: change.address) }
            for (slot, value) in change.slots.sorted(by: { $0.key < $1.key }) {
                try setSlot(slot, of: change.address, to: value)
            }
        }
    }
}
