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
        for record in records { accounts[record.address, default: AccountRecord()].add(record, index) }
    }

    /// Adds a payment from outside of the EVM.
    ///
    /// - Parameter balance: the new balance; nil if it is the same.
    mutating func add(_ address: Address, balance: UInt256?) {
        if let balance {
            accounts[address, default: AccountRecord()].balances.set(balance, index)
        } else {
            _ = accounts[address, default: AccountRecord()]
        }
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

/// The values that something has had after transactions that changed it.
private typealias Changes<Value> = [(index: UInt32, value: Value)]

extension Array {
    /// Sets the value after the present transaction. Only the last one counts.
    fileprivate mutating func set<Value>(_ value: Value, _ index: UInt32)
    where Element == (index: UInt32, value: Value) {
        if last?.index == index { removeLast() }
        append((index, value))
    }
}

private struct AccountRecord: Sendable {
    var slots: [UInt256: Changes<UInt256>] = [:]
    var readSlots: Set<UInt256> = []
    var balances: Changes<UInt256> = []
    var nonces: Changes<UInt64> = []
    var codes: Changes<[UInt8]> = []

    mutating func add(_ record: Journal.Record, _ index: UInt32) {
        let (original, current) = (record.original, record.current)
        if current?.balance ?? .zero != original?.balance ?? .zero { balances.set(current?.balance ?? .zero, index) }
        if current?.nonce ?? 0 != original?.nonce ?? 0 { nonces.set(current?.nonce ?? 0, index) }
        if current?.codeHash ?? .emptyCodeHash != original?.codeHash ?? .emptyCodeHash {
            codes.set(record.code?.bytes ?? [], index)
        }
        // A contract that is gone with its transaction has never written.
        let isGone = record.isStorageCleared
        for (slot, values) in record.slots {
            if !isGone, values.current != values.original {
                slots[slot, default: []].set(values.current, index)
                readSlots.remove(slot)
            } else if slots[slot] == nil {
                readSlots.insert(slot)
            }
        }
    }

    func encodeFields(to fields: inout RLPWriter) {
        fields.list { list in
            for (slot, changes) in slots.sorted(by: { $0.key < $1.key }) {
                list.list { entry in
                    entry.write(slot)
                    Self.write(changes, to: &entry) { $0.write($1) }
                }
            }
        }
        fields.list { list in for slot in readSlots.sorted() { list.write(slot) } }
        Self.write(balances, to: &fields) { $0.write($1) }
        Self.write(nonces, to: &fields) { $0.write($1) }
        Self.write(codes, to: &fields) { $0.write($1) }
    }

    private static func write<Value>(
        _ changes: Changes<Value>, to fields: inout RLPWriter, _ write: (inout RLPWriter, Value) -> Void
    ) {
        fields.list { list in
            for change in changes {
                list.list { entry in
                    entry.write(change.index)
                    write(&entry, change.value)
                }
            }
        }
    }
}
