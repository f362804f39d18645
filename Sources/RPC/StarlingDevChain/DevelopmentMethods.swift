import Chain
import Execution
import Primitives
import StarlingEthRPC
package import StarlingJSONRPC

// What test suites expect of ganache, hardhat and anvil. Only a development chain has these methods; the others refuse them by name.
extension RPCMethod {
    package static let development: [RPCMethod] = time + blocks + snapshots + state + impersonation

    /// The namespaces of these methods.
    package static let developmentNamespaces = Set(development.map { String($0.namespace) }).sorted()

    /// One method, under each name that it has.
    private static func named(
        _ names: String..., parameters: [String], _ summary: String,
        _ body: @escaping @Sendable (DevelopmentChain, RPCArguments) async throws(RPCError) -> JSON
    ) -> [RPCMethod] {
        names.map { name in
            RPCMethod(name, parameters, summary) { (context, arguments) async throws(RPCError) in
                guard let chain = context.developmentChain else { throw .developmentMethod(name) }
                return try await body(chain, arguments)
            }
        }
    }

    private static let time =
        named("evm_increaseTime", parameters: ["seconds"], "Advances the timestamp of subsequent blocks.") {
            (chain, arguments) async throws(RPCError) in
            .number(String(await chain.advance(by: try arguments.count(0))))
        }
        + named(
            "evm_setNextBlockTimestamp", "anvil_setNextBlockTimestamp", parameters: ["timestamp"],
            "Sets the timestamp of the next block. Later blocks continue from it."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.choose(try arguments.count(0))
            return .null
        }

    private static let blocks =
        named(
            "evm_mine", parameters: ["options?"],
            "Mines a block, optionally at a timestamp, or several blocks (`{blocks, timestamp}`)."
        ) {
            (chain, arguments) async throws(RPCError) in
            let (count, timestamp) = try arguments.blocksToMine(0)
            try await chain.mine(count, at: timestamp)
            return "0x0"
        }
        + named(
            "hardhat_mine", "anvil_mine", parameters: ["count?", "interval?"],
            "Mines `count` blocks, `interval` seconds apart."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.mine(try arguments.optionalCount(0) ?? 1, interval: try arguments.optionalCount(1))
            return true
        }
        + named(
            "evm_setAutomine", "anvil_setAutomine", parameters: ["flag"],
            "Enables or disables automine, which mines a block for each transaction."
        ) { (chain, arguments) async throws(RPCError) in
            let flag = try arguments.flag(0)
            await chain.setMining { $0.isInstant = flag }
            return true
        }
        + named(
            "evm_setIntervalMining", parameters: ["milliseconds"],
            "Mines a block at this interval in milliseconds; 0 disables interval mining."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.setInterval(try arguments.count(0), in: 1)
        }
        + named(
            "anvil_setIntervalMining", parameters: ["seconds"],
            "Mines a block at this interval in seconds; 0 disables interval mining."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.setInterval(try arguments.count(0), in: 1000)
        }
        + named(
            "hardhat_dropTransaction", "anvil_dropTransaction", parameters: ["hash"],
            "Removes a pending transaction from the pool."
        ) { (chain, arguments) async throws(RPCError) in .bool(try await chain.drop(try arguments.hash(0))) }

    private static let snapshots =
        named(
            "evm_snapshot", "anvil_snapshot", parameters: [],
            "Takes a snapshot of the chain, and returns an id for `evm_revert`."
        ) {
            (chain, _) async throws(RPCError) in
            .quantity(try await chain.snapshot())
        }
        + named(
            "evm_revert", "anvil_revert", parameters: ["id"],
            "Reverts the chain to a snapshot, and deletes that snapshot and all later ones."
        ) { (chain, arguments) async throws(RPCError) in .bool(try await chain.revert(to: try arguments.count(0))) }
        + named("hardhat_reset", "anvil_reset", parameters: ["options?"], "Resets the chain to the genesis block.") {
            (chain, arguments) async throws(RPCError) in
            for name in ["forking", "jsonRpcUrl"] where arguments[0]?[name] ?? .null != .null {
                throw .failed("\(name): forking another chain's state isn't supported")
            }
            try await chain.restart()
            return true
        }

    private static let state =
        named(
            "hardhat_setBalance", "anvil_setBalance", "evm_setAccountBalance", parameters: ["address", "wei"],
            "Sets the balance of an account."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.amend(AccountChange(try arguments.address(0), balance: try arguments.big(1)))
            return true
        }
        + named(
            "hardhat_setNonce", "anvil_setNonce", "evm_setAccountNonce", parameters: ["address", "nonce"],
            "Sets the nonce of an account."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.amend(AccountChange(try arguments.address(0), nonce: try arguments.count(1)))
            return true
        }
        + named(
            "hardhat_setCode", "anvil_setCode", "evm_setAccountCode", parameters: ["address", "code"],
            "Sets the code of an account."
        ) { (chain, arguments) async throws(RPCError) in
            try await chain.amend(AccountChange(try arguments.address(0), code: try arguments.bytes(1)))
            return true
        }
        + named(
            "hardhat_setStorageAt", "anvil_setStorageAt", "evm_setAccountStorageAt",
            parameters: ["address", "slot", "value"], "Sets a slot of a contract's storage."
        ) { (chain, arguments) async throws(RPCError) in
            let (slot, value) = (try arguments.storageKey(1), UInt256(bigEndian: try arguments.storageKey(2)))
            try await chain.amend(AccountChange(try arguments.address(0), slots: [slot: value]))
            return true
        }

    private static let impersonation =
        named(
            "hardhat_impersonateAccount", "anvil_impersonateAccount", parameters: ["address"],
            "Lets `eth_sendTransaction` send from an account or contract without its key."
        ) { (chain, arguments) async throws(RPCError) in
            await chain.impersonate(try arguments.address(0), true)
            return true
        }
        + named(
            "hardhat_stopImpersonatingAccount", "anvil_stopImpersonatingAccount", parameters: ["address"],
            "Ends `hardhat_impersonateAccount`."
        ) { (chain, arguments) async throws(RPCError) in
            await chain.impersonate(try arguments.address(0), false)
            return true
        }
        + named(
            "anvil_autoImpersonateAccount", parameters: ["flag"], "Enables or disables impersonation for all accounts."
        ) {
            (chain, arguments) async throws(RPCError) in
            await chain.impersonateAll(try arguments.flag(0))
            return true
        }
}

extension DevelopmentChain {
    /// - Parameter unit: in milliseconds.
    fileprivate func setInterval(_ count: UInt64, in unit: Int64) throws(RPCError) -> JSON {
        guard count <= 86_400_000 else { throw .failed("the block interval must not exceed one day") }
        setMining { $0.interval = count == 0 ? nil : .milliseconds(Int64(count) * unit) }
        return true
    }
}

extension RPCArguments {
    /// An amount, as a JSON number too.
    fileprivate func big(_ index: Int) throws(RPCError) -> UInt256 {
        try value(index) { (value) throws(ArgumentError) in try value.looseBigQuantity() }
    }

    /// A timestamp, or an object with `blocks` and `timestamp`, as in ganache.
    fileprivate func blocksToMine(_ index: Int) throws(RPCError) -> (count: UInt64, timestamp: UInt64?) {
        guard case .object? = self[index] else { return (1, try optionalCount(index)) }
        return try value(index) { (value) throws(ArgumentError) in
            let object = try ObjectReader(value, "an object")
            try object.allow(["blocks", "timestamp"])
            let read = { (value: JSON) throws(ArgumentError) in try value.looseQuantity() }
            return (try object.optional("blocks", read) ?? 1, try object.optional("timestamp", read))
        }
    }
}
