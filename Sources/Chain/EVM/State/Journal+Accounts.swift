package import Chain
package import Primitives

// What the executor of a transaction does before and after the messages, by addresses.
extension Journal {
    /// The account as it is now; nil if there is none.
    package func account(_ address: Address) throws(Interruption) -> Account? {
        let place = place(address)
        let account = try interruptible { () throws(Stop) in try load(place) }
        return account.pointee.marks.contains(.exists) ? account.pointee.current : nil
    }

    package func code(of address: Address) throws(Interruption) -> ContractCode {
        let place = place(address)
        return try interruptible { () throws(Stop) in try code(place) }
    }

    package func slot(_ slot: UInt256, of address: Address) throws(Interruption) -> UInt256 {
        let place = place(address)
        return try interruptible { () throws(Stop) in try loadSlot(slotPlace(slot, place)) }.pointee.current
    }

    package func setNonce(_ nonce: UInt64, of address: Address) throws(Interruption) {
        let place = place(address)
        try interruptible { () throws(Stop) in try change(place) }.pointee.current.nonce = nonce
    }

    package func setBalance(_ balance: UInt256, of address: Address) throws(Interruption) {
        let place = place(address)
        try interruptible { () throws(Stop) in try change(place) }.pointee.current.balance = balance
    }

    package func setCode(_ code: ContractCode, of address: Address) throws(Interruption) {
        let place = place(address)
        try interruptible { () throws(Stop) in try setCode(code, place) }
    }

    package func setSlot(_ slot: UInt256, of address: Address, to value: UInt256) throws(Interruption) {
        let place = place(address)
        let found = slotPlace(slot, place)
        _ = try interruptible { () throws(Stop) in try loadSlot(found) }
        setSlot(found, to: value)
    }

    /// Makes an account, or a slot, warm (EIP-2929).
    ///
    /// - Returns: whether it was cold.
    @discardableResult
    package func warm(_ address: Address) -> Bool { warm(place(address)) }
    @discardableResult
    package func warm(_ slot: UInt256, of address: Address) -> Bool { warmSlot(slotPlace(slot, place(address))) }

    /// Outside of the interpreter, nothing can be halted.
    private func interruptible<Result>(_ body: () throws(Stop) -> Result) throws(Interruption) -> Result {
        do { return try body() } catch {
            guard case .interrupted(let reason) = error else { throw .stateUnavailable }
            throw reason
        }
    }
}

extension Journal {
    /// What one account was before the transaction, and is now.
    package struct Record: Sendable {
        package var address: Address
        /// Before the transaction; nil if there was none.
        package var original: Account?
        /// Now; nil if there is none, or if it has destroyed itself. Its storage root is that of `original`.
        package var current: Account?
        /// The new code, if it has changed.
        package var code: ContractCode?
        /// Whether the storage from before the transaction is gone.
        package var isStorageCleared = false
        /// The slots that were read or written: the value before and the value now.
        package var slots: [UInt256: (original: UInt256, current: UInt256)] = [:]
    }

    /// All accounts that were read or changed, ordered by address. Accounts that are empty, and were touched, are gone from Spurious
    /// Dragon on (EIP-161).
    package func finish() -> [Record] {
        let accounts = accounts
        // Most accounts of a transfer are precompiled contracts, which are only warm.
        var places = (0..<accounts.count).filter { accounts[$0].pointee.marks.contains(.isLoaded) }
        places.sort { accounts[$0].pointee.address < accounts[$1].pointee.address }
        var records = places.map { record(accounts[$0].pointee) }
        guard storageSlots.count > 0 else { return records }
        var indices = [Int?](repeating: nil, count: accounts.count)
        for (index, place) in places.enumerated() { indices[place] = index }
        for place in 0..<storageSlots.count {
            let slot = storageSlots[place].pointee
            guard slot.isLoaded, let index = indices[slot.account] else { continue }
            records[index].slots[slot.key] = (slot.original, records[index].isStorageCleared ? .zero : slot.current)
        }
        return records
    }

    private func record(_ account: JournalAccount) -> Record {
        var record = Record(address: account.address, original: account.original)
        if account.marks.contains(.exists) { record.current = account.current }
        if account.marks.contains(.isDestroyed) {
            record.isStorageCleared = true
            // From Amsterdam on, what such an account still has stays (EIP-8246).
            let rest = fork >= .amsterdam ? account.current.balance : .zero
            record.current = rest.isZero ? nil : Account(balance: rest)
        } else if fork >= .spuriousDragon, account.marks.contains(.isTouched), account.current.isEmpty {
            record.isStorageCleared = true
            record.current = nil
        }
        if let code = account.code, let current = record.current, code.hash == current.codeHash,
            code.hash != account.original?.codeHash ?? .emptyCodeHash
        {
            record.code = code
        }
        return record
    }
}
