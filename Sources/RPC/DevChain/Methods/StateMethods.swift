import StarlingEthNode
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

// Changes of the state that need no block.
extension RPCMethod {
    static let state: [RPCMethod] = list(
        named(
            "hardhat_setBalance", "anvil_setBalance", "evm_setAccountBalance", parameters: ["address", "wei"],
            "Sets the balance of an account."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await chain.amend(AccountChange(try arguments.address(0), balance: try arguments.amount(1)))
            return true
        },
        named(
            "hardhat_setNonce", "anvil_setNonce", "evm_setAccountNonce", parameters: ["address", "nonce"],
            "Sets the nonce of an account."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await chain.amend(AccountChange(try arguments.address(0), nonce: try arguments.count(1)))
            return true
        },
        named(
            "hardhat_setCode", "anvil_setCode", "evm_setAccountCode", parameters: ["address", "code"],
            "Sets the code of an account."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await chain.amend(AccountChange(try arguments.address(0), code: try arguments.bytes(1)))
            return true
        },
        named(
            "hardhat_setStorageAt", "anvil_setStorageAt", "evm_setAccountStorageAt",
            parameters: ["address", "slot", "value"], "Sets a slot of a contract's storage."
        ) { (chain, arguments, _) async throws(RPCError) in
            let (slot, value) = (try arguments.storageKey(1), UInt256(bigEndian: try arguments.storageKey(2)))
            try await chain.amend(AccountChange(try arguments.address(0), slots: [slot: value]))
            return true
        },
        named(
            "anvil_dumpState", "hardhat_dumpState", parameters: ["withHistory?"],
            "Returns all accounts with their code and storage, as bytes for `anvil_loadState`."
        ) { (_, arguments, context) async throws(RPCError) in
            guard try !arguments.flag(0) else { throw .invalidArgument(0, "a dump can't include historical states") }
            // The dump must fit into a request, as hexadecimal digits.
            let maxBytes: Int = max(0, context.options.maxBodyBytes - 1024) / 2
            return try await context.read(.scan) { (chain) throws(RPCError) in try dump(chain, maxBytes: maxBytes) }
        },
        named(
            "anvil_loadState", "hardhat_loadState", parameters: ["state"],
            "Replaces the accounts that a dump of `anvil_dumpState` contains."
        ) { (chain, arguments, context) async throws(RPCError) in
            let dump: StateDump = try await context.read(.scan) { (_) throws(RPCError) in
                let bytes: [UInt8] = try arguments.bytes(0)
                guard let dump = try? StateDump(decoding: bytes) else {
                    throw .invalidArgument(0, "not a state dump of Starling; anvil's own format isn't supported")
                }
                return dump
            }
            try await chain.load(dump)
            return true
        })

    private static func dump(_ chain: ChainReader, maxBytes: Int) throws(RPCError) -> JSON {
        let head: ChainHead = try chain.head()
        let header = try chain.header(.hash(head.hash, mustBeCanonical: false))
        let bytes: [UInt8]? = try chain.reader(after: header) { (state) throws(StateError) in
            do throws(StorageError) {
                return try StateDump.encode(state, timestamp: head.timestamp, maxBytes: maxBytes)
            } catch {
                throw .storage(error)
            }
        }
        guard let bytes else {
            throw .failed("the state exceeds the limit of \(maxBytes) bytes for a dump: use evm_snapshot or --datadir")
        }
        return .data(bytes)
    }
}
