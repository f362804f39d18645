import StarlingBlocks
import StarlingEthCrypto
package import StarlingPrimitives
import StarlingRLP

extension Interpreter {
    /// CREATE and CREATE2.
    func create(_ kind: TracedFrame.Kind, _ frame: FramePointer) throws(Stop) {
        try frame.requireWritable()
        let (value, offset, size) = (frame.pop(), frame.pop(), frame.pop())
        let salt = kind == .create2 ? frame.pop() : .zero
        // EIP-3860
        if fork >= .shanghai, (size.uint64 ?? .max) > 2 * UInt64(maxCodeSize) { throw .halted(.maxInitCodeSize) }
        try frame.charge(words(size) * (costs.initCodeWord + (kind == .create2 ? 6 : 0)))
        let input = try expand(frame, offset, size)

        let (creator, account) = (frame.pointee.call.address, frame.pointee.call.account)
        let nonce = try journal.load(account).pointee.current.nonce
        let address =
            kind == .create
            ? Address(ofContractBy: creator, nonce: nonce)
            : Address(ofContractBy: creator, salt: salt.bigEndian, code: Keccak256.hash(memory[input]))
        var call = Call(
            kind: kind, caller: creator, payer: account, address: address, account: journal.accountIndex(of: address),
            value: value,
            input: input)
        returnData.clear()
        if fork >= .amsterdam {
            // State gas is charged before the 63/64 split (EIP-8037).
            if try precheckCreation(call) != nil {
                traceCost(of: frame)
                return frame.push(.zero)
            }
            if try journal.load(call.account).pointee.current.isEmpty {
                try frame.chargeState(costs.state.account)
                call.hasPaidForAccount = true
            }
        }
        traceCost(of: frame)
        var gas = frame.pointee.registers.gas
        if fork >= .tangerineWhistle { gas -= gas / 64 }  // EIP-150
        frame.pointee.registers.gas -= gas
        try beginCreation(call, gas: gas, StateGas(frame.pointee.stateGas.left))
    }

    private var maxCodeSize: Int { environment.maxCodeSize ?? costs.maxCodeSize }

    private func precheckCreation(_ call: Call) throws(Stop) -> Halt? {
        if let halt = try precheck(call, !call.value.isZero) { return halt }
        let nonce = try journal.load(call.payer).pointee.current.nonce
        return nonce == .max ? .nonceOverflow : nil  // EIP-2681
    }

    /// Starts a contract creation whose gas is already charged.
    func beginCreation(_ call: Call, gas: UInt64, _ stateGas: StateGas) throws(Stop) {
        traceEntry(of: call, gas: gas, stateGas)
        returnData.clear()
        // A transaction sender's nonce is already incremented.
        if depth > 0 {
            if let halt = try precheckCreation(call) {
                return try finish(call, FrameResult(.halted(halt), gas: gas, limit: gas, stateGas))
            }
            try journal.change(call.payer).pointee.current.nonce += 1
        } else if let halt = try precheck(call, !call.value.isZero) {
            return try finish(call, FrameResult(.halted(halt), gas: gas, limit: gas, stateGas))
        }
        let index = call.account
        // The address stays warm even if the creation fails (EIP-2929).
        if fork >= .berlin { journal.warm(index) }
        let existing = try journal.load(index).pointee.current
        // EIP-684 and EIP-7610.
        guard existing.nonce == 0, !existing.hasCode, existing.storageRoot == .emptyTrieRoot else {
            return try finish(call, FrameResult(.halted(.addressCollision), gas: 0, limit: gas, stateGas))
        }
        let checkpoint = journal.checkpoint()
        let account = try journal.change(index)
        account.pointee.flags.insert(.isNew)
        if fork >= .spuriousDragon { account.pointee.current.nonce = 1 }  // EIP-161
        try transfer(call.value, from: call.payer, to: index)

        let code = ContractCode(memory[call.input], hash: .zero)
        var call = call
        call.input = MemoryRange()
        try push(call, code, gas: gas, stateGas, checkpoint: checkpoint)
    }

    /// Validates the code that the init code returned, charges the code deposit, and stores the code.
    func depositCode(_ call: Call, _ result: inout FrameResult) throws(Stop) {
        let size = returnData.count
        if fork >= .london, returnData.bytes.first == 0xef { return result.ending = .halted(.invalidCode) }  // EIP-3541
        if fork >= .amsterdam {
            if size > maxCodeSize { return result.ending = .halted(.maxCodeSize) }
            // Hashing cost first, then state gas (EIP-8037).
            let hashing = UInt64((size + 31) / 32 * 6)
            guard hashing <= result.gas else { return result.ending = .halted(.codeStorageOutOfGas) }
            result.gas -= hashing
            guard result.stateGas.charge(UInt64(size) * costs.state.codeByte, orFrom: &result.gas) else {
                return result.ending = .halted(.codeStorageOutOfGas)
            }
        } else {
            guard UInt64(size) * 200 <= result.gas else {
                // On Frontier, the creation succeeds with empty code (EIP-2).
                if fork >= .homestead { result.ending = .halted(.codeStorageOutOfGas) }
                return returnData.clear()
            }
            result.gas -= UInt64(size) * 200
            if size > maxCodeSize { return result.ending = .halted(.maxCodeSize) }
        }
        if size > 0 { try journal.setCode(ContractCode(returnData.bytes), call.account) }
    }
}

extension Address {
    /// Derives the address of a contract created with CREATE or by a transaction (Yellow Paper, equation 90).
    package init(ofContractBy creator: Address, nonce: UInt64) {
        var writer = RLPWriter()
        writer.list { list in
            list.write(creator)
            list.write(nonce)
        }
        self.init(lastBytesOf: Keccak256.hash(writer.bytes))
    }

    /// Derives the address of a contract created with CREATE2 (EIP-1014).
    ///
    /// - Parameter code: Keccak-256 of the init code.
    package init(ofContractBy creator: Address, salt: Hash32, code: Hash32) {
        var hash = Keccak256()
        hash.update([0xff])
        hash.update(creator)
        hash.update(salt)
        hash.update(code)
        self.init(lastBytesOf: hash.digest())
    }
}
