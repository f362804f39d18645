import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
import StarlingExecution
package import StarlingJSONRPC
package import StarlingPrimitives

/// A client's state overrides, which are applied before its calls are executed.
package struct StateOverrides: Sendable {
    package struct Account: Sendable {
        package var nonce: UInt64?
        package var code: [UInt8]?
        package var balance: UInt256?
        /// Replaces the account's whole storage.
        package var state: [Slot]?
        /// Overrides individual slots, and keeps the others.
        var stateDiff: [Slot]?
        /// The address to which the account's precompile moves (`movePrecompileToAddress`).
        var precompile: Address?
    }

    package struct Slot: Sendable {
        package var key: Hash32
        package var value: UInt256
    }

    /// The overrides, by ascending address.
    private let accounts: [(address: Address, account: Account)]

    package init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "an object with an account for each address")
        var accounts: [Address: Account] = [:]
        for name in object.names {
            let address: Address = try JSON.string(name).fixedBytes("common.Address")
            accounts[address] = try object.optional(name) { (value) throws(ArgumentError) in try Account(value) }
        }
        self.accounts = accounts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// Applies the overrides as if a preceding transaction had made the changes.
    ///
    /// - Parameter precompiles: the relocated precompiles (`Environment.movedPrecompiles`). An overridden account loses
    ///   its precompile.
    func apply(
        to state: inout WorldState, _ precompiles: inout [Address: Address], at fork: Fork, within limits: CallLimits
    ) throws(RPCError) {
        var destinations: Set<Address> = []
        for (address, account) in accounts {
            // Each account and each slot is a database read.
            try limits.check()
            // The error messages are go-ethereum's.
            guard !destinations.contains(address) else {
                throw .failed("account \(address.checksummed) has already been overridden by a precompile")
            }
            let present = precompiles[address] ?? address
            let hasPrecompile = Precompile.at(present, fork) != nil
            if let destination = account.precompile {
                guard hasPrecompile else { throw .failed("account \(address.checksummed) is not a precompile") }
                guard !accounts.contains(where: { $0.address == destination }) else {
                    throw .failed("account \(destination.checksummed) is already overridden")
                }
                precompiles[destination] = present
                destinations.insert(destination)
            }
            if hasPrecompile { precompiles[address] = .zero }
            guard account.state == nil || account.stateDiff == nil else {
                throw .invalidParameters("account \(address.checksummed) has both 'state' and 'stateDiff'")
            }
            do throws(ExecutionError) {
                try account.apply(to: &state, at: address, until: { limits.isOver })
            } catch {
                throw .internalError("\(error)")
            }
        }
        try limits.check()
        state.finishTransaction(removingEmpty: false)
    }
}

extension StateOverrides.Account {
    fileprivate init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "an object of overrides")
        try object.allow(["nonce", "code", "balance", "state", "stateDiff", "movePrecompileToAddress"])
        nonce = try object.optionalQuantity("nonce")
        code = try object.optionalBytes("code")
        balance = try object.optionalBig("balance")
        state = try object.optional("state", Self.slots)
        stateDiff = try object.optional("stateDiff", Self.slots)
        precompile = try object.optionalAddress("movePrecompileToAddress")
    }

    private static func slots(_ json: JSON) throws(ArgumentError) -> [StateOverrides.Slot] {
        let object = try ObjectReader(json, "an object with a value for each slot")
        var slots: [StateOverrides.Slot] = []
        for name in object.names {
            let value = UInt256(bigEndian: try object.hash(name))
            slots.append(.init(key: try JSON.string(name).fixedBytes("common.Hash"), value: value))
        }
        return slots
    }

    fileprivate func apply(
        to state: inout WorldState, at address: Address, until isCancelled: () -> Bool
    ) throws(ExecutionError) {
        guard nonce != nil || code != nil || balance != nil || self.state != nil || stateDiff != nil else { return }
        var account = try state.account(address) ?? StarlingBlocks.Account()
        if let nonce { account.nonce = nonce }
        if let balance { account.balance = balance }
        if self.state != nil {
            try state.setAccount(nil, at: address)
            account.storageRoot = .emptyTrieRoot
        }
        try state.setAccount(account, at: address)
        if let code { try state.setCode(code, of: address) }
        for slot in self.state ?? stateDiff ?? [] {
            guard !isCancelled() else { return }
            try state.setSlot(slot.key, of: address, to: slot.value)
        }
    }
}
