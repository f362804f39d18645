import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

extension WorldState {
    /// Applies the changes of a transaction that the EVM has executed. They can't be rolled back.
    mutating func apply(_ records: [Journal.Record]) {
        record?.add(records)
        for record in records { apply(record) }
    }

    private mutating func apply(_ record: Journal.Record) {
        let address = record.address
        let isCleared = record.isStorageCleared || record.current == nil
        if record.current == record.original, !isCleared || record.original == nil,
            record.slots.allSatisfy({ $0.value.original == $0.value.current })
        {
            return
        }
        if changedAccounts[address] == nil { changedAccounts[address] = .some(record.original) }
        if isCleared {
            slots[address] = nil
            changedSlots[address] = nil
        }
        accounts[address] = .some(record.current)
        guard record.current != nil else { return }
        if isCleared { accounts[address]??.storageRoot = .emptyTrieRoot }
        if let code = record.code { add(code) }
        for (slot, values) in record.slots {
            let original = isCleared ? .zero : values.original
            guard values.current != original else { continue }
            let key = slot.bigEndian
            if changedSlots[address]?[key] == nil { changedSlots[address, default: [:]][key] = original }
            slots[address, default: [:]][key] = values.current
        }
    }
}
