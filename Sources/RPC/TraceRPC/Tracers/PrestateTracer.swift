import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// go-ethereum's `prestateTracer`: the prior values of the accounts and slots that a transaction accesses or changes.
final class PrestateTracer: ResultTracer {
    struct Options: Sendable {
        /// Whether to show the changed values before and after the transaction (`diffMode`).
        var showsChanges = false
        var showsCode = true
        var showsStorage = true
        var showsEmptyAccounts = false
        /// Writes the changes as Parity's `stateDiff`.
        var isParity: Bool = false
    }

    struct Entry {
        /// The account before the transaction; nil if it didn't exist.
        var stored: Account?
        /// Shared with the EVM, and copied only for the result.
        var code: ContractCode
        var slots: [UInt256: UInt256] = [:]

        var account: Account { stored ?? Account() }
        var isEmpty: Bool { account.isEmpty }
    }

    /// The state that the current instruction accesses. It is recorded only once the instruction is known to have
    /// executed.
    private struct Use {
        var accounts: [(Address, Entry)] = []
        var slot: (account: Address, key: UInt256, value: UInt256)?
        var destroyed: Address?
    }

    private let options: Options
    private let fork: Fork
    private(set) var entries: [Address: Entry] = [:]
    private var use = Use()
    /// The contracts that this transaction creates.
    private var created: Set<Address> = []
    private var destroyed: Set<Address> = []
    private var journal: Journal?
    let budget: TraceBudget

    init(_ options: Options, _ fork: Fork, budget: TraceBudget) {
        (self.options, self.fork, self.budget) = (options, fork, budget)
    }

    let watchesSteps = true

    func begin(
        _ recovered: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError) {
        let transaction = recovered.transaction
        // The nonce in a call request isn't checked. Like the EVM, derive a new contract's address from the nonce of
        // the sender's account.
        let nonce: UInt64 = try state.account(recovered.sender)?.nonce ?? 0
        let recipient = transaction.to ?? Address(ofContractBy: recovered.sender, nonce: nonce)
        if transaction.to == nil { created.insert(recipient) }
        for address in [recovered.sender, recipient, context.author] { try add(address, from: &state) }
        if fork >= .prague, let target = entries[recipient]?.code.delegation { try add(target, from: &state) }
        for authorization in transaction.authorizations where !isCancelled() {
            if let authority = try? authorization.authority() { try add(authority, from: &state) }
        }
    }

    func step(_ step: TracedStep) {
        guard !budget.isExhausted else { return }
        // The transaction's own authorizations may have delegated its recipient.
        if journal == nil, let target = delegate(of: step.address, step.journal),
            let entry = entry(of: target, step.journal)
        {
            add(entry, at: target)
        }
        (journal, use) = (step.journal, Use())
        if let slot = step.usedSlot {
            if options.showsStorage, entries[step.address]?.slots[slot] == nil {
                use.slot = (
                    step.address, slot, budget.reading { try step.journal.slot(slot, of: step.address) } ?? .zero
                )
            }
        } else if let address = step.usedAccount {
            note(address, step.journal)
            // From Cancun on, SELFDESTRUCT (0xff) deletes only contracts created in this transaction (EIP-6780).
            if step.instruction == 0xff, fork < .cancun || created.contains(step.address) {
                use.destroyed = step.address
            }
            // Only the four call instructions follow a delegation.
            if (0xf1...0xfa).contains(step.instruction), let target = delegate(of: address, step.journal) {
                note(target, step.journal)
            }
        }
    }

    func stepped(cost: StepCost, halt: Halt?) {
        guard halt.map({ !$0.isBeforeExecution }) ?? true else { return }
        for (address, entry) in use.accounts { add(entry, at: address) }
        if let address = use.destroyed { destroyed.insert(address) }
        if let slot = use.slot, budget.reserve(160) { entries[slot.account]?.slots[slot.key] = slot.value }
        use = Use()
    }

    func entered(_ frame: TracedFrame) {
        guard frame.kind == .create || frame.kind == .create2, !budget.isExhausted, let journal else { return }
        created.insert(frame.to)
        guard entries[frame.to] == nil else { return }
        add(entry(of: frame.to, journal) ?? Entry(stored: nil, code: .empty), at: frame.to)
    }

    /// Returns an address's current delegate (EIP-7702). It isn't read from `entries`, because the transaction may have
    /// changed it.
    private func delegate(of address: Address, _ journal: Journal) -> Address? {
        fork >= .prague ? budget.reading { try journal.code(of: address) }?.delegation : nil
    }

    private func note(_ address: Address, _ journal: Journal) {
        guard entries[address] == nil, let entry = entry(of: address, journal) else { return }
        use.accounts.append((address, entry))
    }

    /// Returns nil if the state can't be read.
    private func entry(of address: Address, _ journal: Journal) -> Entry? {
        if let entry = entries[address] { return entry }
        return budget.reading { try Entry(stored: journal.account(address), code: journal.code(of: address)) }
    }

    private func add(_ entry: Entry, at address: Address) {
        guard entries[address] == nil, budget.reserve(512) else { return }
        entries[address] = entry
    }

    private func add(_ address: Address, from state: inout WorldState) throws(ExecutionError) {
        guard entries[address] == nil else { return }
        let account: Account? = try state.account(address)
        add(
            Entry(stored: account, code: ContractCode(try state.code(of: address), hash: account?.codeHash)),
            at: address)
    }

    // MARK: The result

    func text(of result: TransactionResult) -> [UInt8] {
        if options.isParity { return stateDiff(of: result).encoded }
        guard options.showsChanges else {
            let shown = entries.filter { options.showsEmptyAccounts || !$0.value.isEmpty }
            return Self.object(shown.mapValues { members($0.account, code: $0.code, slots: $0.slots) }).encoded
        }
        var (before, after): ([Address: [JSON.Member]], [Address: [JSON.Member]]) = ([:], [:])
        let changes = Dictionary(result.changes.map { ($0.address, $0) }) { $1 }
        let removed = Set(result.removed)
        for (address, entry) in entries {
            guard let change = changes[address] else {
                // A deleted account appears only in `pre`.
                if removed.contains(address), !entry.isEmpty {
                    before[address] = members(entry.account, code: entry.code, slots: entry.slots)
                } else if entry.stored == nil, !destroyed.contains(address) {
                    // As in go-ethereum, where a nonexistent account has a zero code hash, not the hash of empty code.
                    after[address] = [JSON.Member("codeHash", .data(Hash32.zero))]
                }
                continue
            }
            let slots = entry.slots.filter { slot, old in change.slots[slot.bigEndian] ?? old != old }
            let changed = members(change, of: entry, slots: slots)
            // A slot that was cleared counts as a change, although `post` omits it.
            guard !changed.isEmpty || options.showsStorage && !slots.isEmpty else { continue }
            if !entry.isEmpty { before[address] = members(entry.account, code: entry.code, slots: slots) }
            after[address] = changed
        }
        return JSON.object([.init("post", Self.object(after)), .init("pre", Self.object(before))]).encoded
    }

    private func members(_ account: Account, code: ContractCode, slots: [UInt256: UInt256]) -> [JSON.Member] {
        var members = [JSON.Member("balance", .quantity(account.balance))]
        if options.showsCode, code.count > 0, budget.reserve(2 * code.count) {
            members.append("code", .data(code.bytes))
        }
        if account.hasCode { members.append("codeHash", .data(account.codeHash)) }
        if account.nonce > 0 { members.append("nonce", .number("\(account.nonce)")) }
        return members + storage(slots)
    }

    /// Returns the new values of the account fields that the transaction has changed.
    private func members(_ change: AccountChange, of entry: Entry, slots: [UInt256: UInt256]) -> [JSON.Member] {
        var members: [JSON.Member] = []
        if let balance = change.balance, balance != entry.account.balance {
            members.append("balance", .quantity(balance))
        }
        if let code = change.code, code != entry.code.bytes {
            if options.showsCode, budget.reserve(2 * code.count) { members.append("code", .data(code)) }
            members.append("codeHash", .data(ContractCode(code).hash))
        }
        if let nonce = change.nonce, nonce != entry.account.nonce { members.append("nonce", .number("\(nonce)")) }
        return members
            + storage(
                Dictionary(uniqueKeysWithValues: slots.keys.map { ($0, change.slots[$0.bigEndian] ?? .zero) }))
    }

    /// Returns the `storage` member, if any. In diff mode, slots that are zero are omitted.
    private func storage(_ slots: [UInt256: UInt256]) -> [JSON.Member] {
        let shown = slots.filter { !options.showsChanges || !$0.value.isZero }.sorted { $0.key < $1.key }
        guard options.showsStorage, !shown.isEmpty else { return [] }
        let members = shown.map { JSON.Member($0.key.bigEndian.description, .data($0.value.bigEndian)) }
        return [JSON.Member("storage", .object(members))]
    }

    private static func object(_ accounts: [Address: [JSON.Member]]) -> JSON {
        .object(accounts.sorted { $0.key < $1.key }.map { JSON.Member($0.key.description, .object($0.value)) })
    }
}

extension Halt {
    /// Whether go-ethereum detects this error before it reports the opcode, whose accesses its tracer then ignores.
    fileprivate var isBeforeExecution: Bool {
        switch self {
        case .outOfGas, .stackUnderflow, .stackOverflow, .writeProtection: true
        default: false
        }
    }
}
