import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import StarlingRLP

/// Tracks a block's state accesses and gas during execution, from Amsterdam on.
///
/// The accesses become the block access list (EIP-7928). Execution gas and state gas are counted and limited separately
/// (EIP-8037).
struct BlockRecord: Sendable {
    /// The block access index: 0 before the transactions, n in the nth transaction, and one more after the last.
    private(set) var index: UInt32 = 0
    /// The total execution gas and state gas of the transactions so far.
    private(set) var executionGas: UInt64 = 0
    private(set) var stateGas: UInt64 = 0
    private var accounts: [Address: AccountRecord] = [:]
    /// Whether the block follows the earlier draft of Amsterdam (`ChainConfig.isAmsterdamDraft(at:)`).
    private let isDraft: Bool

    init(isDraft: Bool) { self.isDraft = isDraft }

    private var position: Position { Position(index: index, cancelsChanges: !isDraft) }

    /// The header's `gasUsed`.
    var gasUsed: UInt64 { max(executionGas, stateGas) }

    /// Advances from the pre-execution system calls to the first transaction.
    mutating func beginTransactions() { index += 1 }

    /// Adds a transaction's gas, and advances to the next index.
    mutating func finishTransaction(executionGas: UInt64, stateGas: UInt64) {
        self.executionGas += executionGas
        self.stateGas += stateGas
        index += 1
    }

    /// Checks that the block has enough execution gas and enough state gas left for a transaction's gas limit.
    func checkRoom(for gasLimit: UInt64, in context: BlockContext) throws(ExecutionError) {
        for (used, required) in [(executionGas, min(gasLimit, Transaction.maxGasLimit)), (stateGas, gasLimit)] {
            let available = context.gasLimit - min(used, context.gasLimit)
            guard required <= available else {
                throw .blockGasLimitReached(required: required, available: available)
            }
        }
    }

    /// The highest gas limit that passes `checkRoom`.
    func room(in context: BlockContext) -> UInt64 {
        let execution: UInt64 = context.gasLimit - min(executionGas, context.gasLimit)
        let state: UInt64 = context.gasLimit - min(stateGas, context.gasLimit)
        return execution >= Transaction.maxGasLimit ? state : min(execution, state)
    }

    /// Records the reads and writes of a transaction or system call.
    mutating func add(_ records: [Journal.Record]) {
        for record in records { accounts[record.address, default: AccountRecord()].add(record, position) }
    }

    /// Records a withdrawal or other credit outside the EVM. `balance` is the balance after it.
    mutating func add(_ address: Address, paid amount: UInt256, balance: UInt256) {
        guard !amount.isZero else { return add(read: address) }
        accounts[address, default: AccountRecord()].balances.change(from: balance &- amount, to: balance, position)
    }

    /// Records an account read outside the EVM. Access lists of the Amsterdam draft omit such reads.
    mutating func add(read address: Address) {
        if accounts[address] == nil, !isDraft { accounts[address] = AccountRecord() }
    }

    /// Returns whether there are more addresses and slots than a block with this gas limit may access.
    func isTooLarge(for gasLimit: UInt64) -> Bool {
        let count = accounts.values.reduce(0) { $0 + 1 + $1.slots.count }
        return !isDraft && count > gasLimit / AccessListDecoder.gasPerItem
    }

    /// The RLP of the access list, in the format that `AccessList` decodes.
    var encoded: [UInt8] {
        var writer = RLPWriter()
        writer.list { list in
            for (address, account) in accounts.sorted(by: { $0.key < $1.key }) {
                list.list { fields in
                    fields.write(address)
                    account.encodeFields(to: &fields)
                }
            }
        }
        return writer.bytes
    }
}

/// The position of a change in its block.
private struct Position {
    let index: UInt32
    /// Whether changes that share the index, as system calls and withdrawals do, are dropped if they cancel out.
    let cancelsChanges: Bool
}

/// The changes of one field or slot, at most one for each index.
private struct Changes<Value: Equatable & Sendable>: Sendable {
    private(set) var entries: [(index: UInt32, before: Value, after: Value)] = []

    mutating func change(from old: Value, to new: Value, _ position: Position) {
        guard old != new else { return }
        let before = entries.last?.index == position.index ? entries.removeLast().before : old
        if before != new || !position.cancelsChanges { entries.append((position.index, before, new)) }
    }

    func encode(to fields: inout RLPWriter, _ write: (inout RLPWriter, Value) -> Void) {
        fields.list { list in
            for change in entries {
                list.list { entry in
                    entry.write(change.index)
                    write(&entry, change.after)
                }
            }
        }
    }
}

private struct AccountRecord: Sendable {
    /// A slot without changes was only read.
    var slots: [UInt256: Changes<UInt256>] = [:]
    var balances = Changes<UInt256>()
    var nonces = Changes<UInt64>()
    var codeHashes = Changes<Hash32>()
    var codes: [Hash32: [UInt8]] = [:]

    mutating func add(_ record: Journal.Record, _ position: Position) {
        let original = record.original ?? Account()
        let current = record.current ?? Account()
        balances.change(from: original.balance, to: current.balance, position)
        nonces.change(from: original.nonce, to: current.nonce, position)
        codeHashes.change(from: original.codeHash, to: current.codeHash, position)
        if let code = record.code { codes[current.codeHash] = code.bytes }
        for (slot, values) in record.slots {
            // The slots of a contract that self-destructed in this transaction count as reads, not writes.
            let value = record.isStorageCleared ? values.original : values.current
            slots[slot, default: Changes()].change(from: values.original, to: value, position)
        }
    }

    func encodeFields(to fields: inout RLPWriter) {
        let sorted = slots.sorted { $0.key < $1.key }
        fields.list { list in
            for (slot, changes) in sorted where !changes.entries.isEmpty {
                list.list { entry in
                    entry.write(slot)
                    changes.encode(to: &entry) { $0.write($1) }
                }
            }
        }
        fields.list { list in for (slot, changes) in sorted where changes.entries.isEmpty { list.write(slot) } }
        balances.encode(to: &fields) { $0.write($1) }
        nonces.encode(to: &fields) { $0.write($1) }
        codeHashes.encode(to: &fields) { $0.write(codes[$1] ?? []) }
    }
}
