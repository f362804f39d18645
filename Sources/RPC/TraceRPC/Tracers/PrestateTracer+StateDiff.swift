import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

// Parity's `stateDiff`. Each field is unchanged (`=`), created (`+`), deleted (`-`) or modified (`*`).
extension PrestateTracer {
    func stateDiff(of result: TransactionResult) -> JSON {
        let changes = Dictionary(result.changes.map { ($0.address, $0) }) { $1 }
        var accounts: [JSON.Member] = []
        for address in Set(result.removed).union(changes.keys).sorted() where !budget.isExhausted {
            let entry = entries[address] ?? Entry(stored: nil, code: .empty)
            accounts.append(address.description, diff(from: entry, by: changes[address]))
        }
        return .object(accounts)
    }

    /// - Parameter change: nil if the account was deleted. Of its storage, only the slots that the transaction used are known.
    private func diff(from entry: Entry, by change: AccountChange?) -> JSON {
        func field<Value: Equatable>(_ old: Value, _ new: Value?, _ json: (Value) -> JSON) -> JSON {
            guard change != nil else { return ["-": json(old)] }
            guard entry.stored != nil else { return ["+": json(new ?? old)] }
            guard let new, new != old else { return "=" }
            return ["*": ["from": json(old), "to": json(new)]]
        }
        let keys = change.map { Array($0.slots.keys) } ?? entry.slots.filter { !$0.value.isZero }.map(\.key.bigEndian)
        guard budget.reserve(80 * keys.count) else { return nil }
        let storage = keys.sorted().map { key in
            let old = entry.slots[UInt256(bigEndian: key)] ?? .zero
            return JSON.Member(key.description, field(old, change?.slots[key]) { .data($0.bigEndian) })
        }
        return [
            "balance": field(entry.account.balance, change?.balance) { .quantity($0) },
            "code": field(entry.code.bytes, change?.code) { budget.reserve(2 * $0.count) ? .data($0) : .null },
            "nonce": field(entry.account.nonce, change?.nonce) { .quantity($0) },
            "storage": .object(storage),
        ]
    }
}
