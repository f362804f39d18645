import Chain
import EVM
import Primitives
import RLP

/// What a block has read and changed so far, from which its access list follows (EIP-7928), and its gas, whose two kinds are limited
/// separately (EIP-8037). Blocks have one from Amsterdam on.
struct BlockRecord: Sendable {
    /// 0 before the transactions, n in the nth of them, one more after all.
    private(set) var index: UInt32 = 0
    /// The gas of all transactions for their execution, and for the growth of the state.
    private(set) var executionGas: UInt64 = 0
    private(set) var stateGas: UInt64 = 0
    private var accounts: [Address: AccountRecord] = [:]
    /// As `ChainConfig.isAmsterdamDraft(at:)`.
    private let isDraft: Bool

    init(isDraft: Bool) { self.isDraft = isDraft }

    private var position: Position { Position(index: index, cancelsChanges: !isDraft) }

    /// The gas that counts for the block.
    var gasUsed: UInt64 { max(executionGas, stateGas) }

    /// Goes on from what comes before all transactions to the first one.
    mutating func beginTransactions() { index += 1 }

    /// Goes on to the next transaction, or to what comes after all.
    mutating func finishTransaction(executionGas: UInt64, stateGas: UInt64) {
        self.executionGas += executionGas
        self.stateGas += stateGas
        index += 1
    }

    /// Checks whether a transaction fits into the block, whichever kind of gas it uses.
    func checkRoom(for gasLimit: UInt64, in context: BlockContext) throws(ExecutionError) {
        for (used, required) in [(executionGas, min(gasLimit, Transaction.maxGasLimit)), (stateGas, gasLimit)] {
            let available = context.gasLimit - min(used, context.gasLimit)
            guard required <= available else {
                throw .blockGasLimitReached(required: required, available: available)
            }
        }
    }

    /// Adds what a message has read and changed.
    mutating func add(_ records: [Journal.Record]) {
        for record in records { accounts[record.address, default: AccountRecord()].add(record, position) }
    }

    /// Adds a payment from outside of the EVM, with the new balance.
    mutating func add(_ address: Address, paid amount: UInt256, balance: UInt256) {
        guard !amount.isZero else { return add(read: address) }
        accounts[address, default: AccountRecord()].balances.change(from: balance &- amount, to: balance, position)
    }

    /// Adds an account that was read outside of the EVM. Chains that follow the draft were built without these.
    mutating func add(read address: Address) {
        if accounts[address] == nil, !isDraft { accounts[address] = AccountRecord() }
    }

    /// Returns whether there are more addresses and slots than a block with this gas limit may access.
    func isTooLarge(for gasLimit: UInt64) -> Bool {
        let count = accounts.values.reduce(0) { $0 + 1 + $1.slots.count }
        return !isDraft && count > gasLimit / AccessListDecoder.gasPerItem
    }

    /// The access list, as `AccessList` reads it.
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

/// The place of a change in its block.
private struct Position {
    let index: UInt32
    /// Whether changes that share the index, as system calls and withdrawals do, are dropped if they cancel out.
    let cancelsChanges: Bool
}

/// The values that something has had after each index that changed it.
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
            // A contract that is gone with its transaction has never written.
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
