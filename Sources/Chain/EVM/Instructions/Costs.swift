import StarlingBlocks

/// A fork's dynamic gas costs. The constant costs are in `InstructionSet`.
struct Costs {
    /// For each byte of EXP's exponent.
    var exponentByte: UInt64 = 10

    /// For the first access to an account in a transaction (EIP-2929: COLD_ACCOUNT_ACCESS_COST, without the constant part).
    var coldAccount: UInt64 = 0
    /// For the first SLOAD of a slot in a transaction (EIP-2929: COLD_SLOAD_COST, without the constant part).
    var coldSlot: UInt64 = 0
    /// For a warm access to the callee's delegation target (EIP-7702).
    var warmDelegation: UInt64 = 0

    /// For a call that transfers value.
    var callValue: UInt64 = 9000
    /// For a call or SELFDESTRUCT that creates an account.
    var newAccount: UInt64 = 25000
    /// For each word of init code (EIP-3860).
    var initCodeWord: UInt64 = 0
    /// The maximum size of a contract's code (EIP-170).
    var maxCodeSize = Int.max

    var store = Store()

    /// The costs that are paid in state gas (EIP-8037).
    var state = State()

    /// The costs of SSTORE, named as in EIP-2200.
    struct Store {
        /// Whether net gas metering applies (EIP-1283, EIP-2200).
        var isNet = false
        /// For a no-op write, or a write to a dirty slot.
        var sload: UInt64 = 5000
        var set: UInt64 = 20000
        var reset: UInt64 = 5000
        var clearsRefund: Int64 = 15000
        /// The surcharge for a cold slot (EIP-2929).
        var cold: UInt64 = 0
    }

    /// Zero before Amsterdam.
    struct State {
        /// For each byte of new code.
        var codeByte: UInt64 = 0
        var account: UInt64 = 0
        var slot: UInt64 = 0
    }

    /// - Parameter hasFirstNetStores: as in `Environment`.
    init(at fork: Fork, hasFirstNetStores: Bool = false) {
        if fork >= .spuriousDragon {
            exponentByte = 50  // EIP-160
            maxCodeSize = 24576
        }
        if hasFirstNetStores { store = Store(isNet: true, sload: 200) }  // EIP-1283
        if fork >= .istanbul { store = Store(isNet: true, sload: 800) }  // EIP-2200
        if fork >= .berlin {  // EIP-2929
            coldAccount = 2500
            coldSlot = 2000
            warmDelegation = 100
            store = Store(isNet: true, sload: 100, reset: 2900, cold: 2100)
        }
        if fork >= .london { store.clearsRefund = 4800 }  // EIP-3529
        if fork >= .shanghai { initCodeWord = 2 }
        if fork >= .amsterdam {  // EIP-8037 and EIP-8038
            coldAccount = 2900
            callValue = 11300
            newAccount = 9000
            maxCodeSize = 65536
            store = Store(isNet: true, sload: 100, set: 10100, reset: 10100, clearsRefund: 11616, cold: 2000)
            state = State(codeByte: 1530, account: 120 * 1530, slot: 64 * 1530)
        }
    }
}
