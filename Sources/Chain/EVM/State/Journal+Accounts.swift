package import StarlingBlocks
package import StarlingPrimitives

// State access by address, for use before and after a message runs.
extension Journal {
    /// Returns the current state of an account; nil if it doesn't exist.
    package func account(_ address: Address) throws(Interruption) -> Account? {
        let index = accountIndex(of: address)
        let account = try interruptible { () throws(Stop) in try load(index) }
        return account.pointee.flags.contains(.exists) ? account.pointee.current : nil
    }

    package func code(of address: Address) throws(Interruption) -> ContractCode {
        let index = accountIndex(of: address)
        return try interruptible { () throws(Stop) in try code(index) }
    }

    package func slot(_ slot: UInt256, of address: Address) throws(Interruption) -> UInt256 {
        let index = accountIndex(of: address)
        return try interruptible { () throws(Stop) in try loadSlot(slotIndex(slot, index)) }.pointee.current
    }

    package func setNonce(_ nonce: UInt64, of address: Address) throws(Interruption) {
        let index = accountIndex(of: address)
        try interruptible { () throws(Stop) in try change(index) }.pointee.current.nonce = nonce
    }

    package func setBalance(_ balance: UInt256, of address: Address) throws(Interruption) {
        let index = accountIndex(of: address)
        try interruptible { () throws(Stop) in try change(index) }.pointee.current.balance = balance
    }

    package func setCode(_ code: ContractCode, of address: Address) throws(Interruption) {
        let index = accountIndex(of: address)
        try interruptible { () throws(Stop) in try setCode(code, index) }
    }

    /// Makes an account, or a slot, warm (EIP-2929).
    ///
    /// - Returns: whether it was cold.
    @discardableResult
    package func warm(_ address: Address) -> Bool { warm(accountIndex(of: address)) }
    @discardableResult
    package func warm(_ slot: UInt256, of address: Address) -> Bool {
        warmSlot(slotIndex(slot, accountIndex(of: address)))
    }

    /// Converts `Stop` to `Interruption`. Exceptional halts can't occur outside the interpreter.
    private func interruptible<Result>(_ body: () throws(Stop) -> Result) throws(Interruption) -> Result {
        do { return try body() } catch {
            guard case .interrupted(let reason) = error else { throw .stateUnavailable }
            throw reason
        }
    }
}

extension Journal {
    /// An account's state before and after the transaction.
    package struct Record: Sendable {
        package var address: Address
        /// nil if the account didn't exist before the transaction.
        package var original: Account?
        /// nil if the account doesn't exist or has self-destructed. Its storage root is that of `original`.
        package var current: Account?
        /// The new code, if it has changed.
        package var code: ContractCode?
        /// Whether the account's earlier storage was deleted.
        package var isStorageCleared = false
        /// The slots that were read or written.
        package var slots: [UInt256: (original: UInt256, current: UInt256)] = [:]
    }

    /// Returns all accounts that were read or changed, ordered by address. From Spurious Dragon on, touched empty
    /// accounts are deleted (EIP-161).
    package func finish() -> [Record] {
        let accounts = accounts
        // In a plain transfer, most entries are precompiles that were warmed but never loaded.
        var loaded = (0..<accounts.count).filter { accounts[$0].pointee.flags.contains(.isLoaded) }
        loaded.sort { accounts[$0].pointee.address < accounts[$1].pointee.address }
        var records = loaded.map { record(accounts[$0].pointee) }
        guard storageSlots.count > 0 else { return records }
        var recordIndices = [Int?](repeating: nil, count: accounts.count)
        for (recordIndex, index) in loaded.enumerated() { recordIndices[index] = recordIndex }
        for index in 0..<storageSlots.count {
            let slot = storageSlots[index].pointee
            guard slot.isLoaded, let recordIndex = recordIndices[slot.account] else { continue }
            records[recordIndex].slots[slot.key] = (
                slot.original, records[recordIndex].isStorageCleared ? .zero : slot.current
            )
        }
        return records
    }

    private func record(_ account: JournalAccount) -> Record {
        var record = Record(address: account.address, original: account.original)
        if account.flags.contains(.exists) { record.current = account.current }
        if account.flags.contains(.isDestroyed) {
            record.isStorageCleared = true
            // From Amsterdam on, a self-destructed account keeps its remaining balance (EIP-8246).
            let rest = fork >= .amsterdam ? account.current.balance : .zero
            record.current = rest.isZero ? nil : Account(balance: rest)
        } else if fork >= .spuriousDragon, account.flags.contains(.isTouched), account.current.isEmpty {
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
